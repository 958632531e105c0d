// SPDX-License-Identifier: Apache-2.0

package config

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestFindSuggestsSudo(t *testing.T) {
	tests := map[string]struct {
		file       string
		unreadable string
	}{
		"manifest":    {file: kubeadmFile, unreadable: kubeadmFile},
		"directory":   {file: k3sFile, unreadable: "var/lib/rancher/k3s/server"},
		"certificate": {file: rke2File, unreadable: "ca.crt"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			chdirToFakeHost(t, test.file)
			must(t, errors.Join(os.Chmod(".", 0o755), os.Chmod(test.unreadable, 0)))
			defer os.Chmod(test.unreadable, 0o700)

			// Root can read every file, so switch to the nobody user. The switch fails unless the test runs as root.
			const nobodyUID = 65534
			defer syscall.Seteuid(os.Geteuid())
			_ = syscall.Seteuid(nobodyUID)
			if _, err := os.ReadFile(test.unreadable); !errors.Is(err, os.ErrPermission) {
				t.Skip("this process cannot drop its permission to read all files")
			}

			_, _, err := findUnder(".", Cluster{}, etcdctlEnv(""))
			want := test.file + ": cannot read the file: permission denied: run the command with sudo"
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("got %v, want one line with %q", err, want)
			}
		})
	}
}
