// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/disk"
)

// TestHungFiles checks that files that hang fail only their own clusters, cost one timeout together, and recover.
func TestHungFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"etcdops.yml": "cluster_files: [c/*]",
		"a":           "secret",
		"b":           "secret",
		"store":       "type: S3",
		"c/a":         clusterText("a", 1, "auth: {username: u, password_file: ../a}"),
		"c/b":         clusterText("b", 1, "auth: {username: u, password_file: ../b}"),
		"c/c":         clusterText("c", 1, "backups: [{name: s, objstore: {config_file: ../store}}]"),
		"c/d":         clusterText("d", 1, ""),
		"c/e":         clusterText("e", 1, ""),
	})

	// Opening a file blocks while someone else holds a lease on it.
	var leased []*os.File
	for _, name := range []string{"a", "b", "store", "c/d"} {
		file, err := os.Open(filepath.Join(dir, name))
		must(t, err)
		if _, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
			t.Skipf("the file system has no leases: %v", err)
		}
		leased = append(leased, file)
	}

	start := time.Now()
	loader := NewLoader(filepath.Join(dir, "etcdops.yml"))
	for range 2 {
		c, err := loader.Load()
		must(t, err)
		if summary(c) != "e:1 failed:a failed:b failed:c failed:d" || strings.Count(fmt.Sprint(c.Err()), "not responding") != 4 {
			t.Fatalf("got %q with the errors %v", summary(c), c.Err())
		}
	}
	if took := time.Since(start); took >= 4*disk.Timeout {
		t.Errorf("the loads took %s, so they waited for one file after another", took)
	}

	for _, file := range leased {
		must(t, file.Close())
	}
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if c, changed := loader.Refresh(); changed && summary(c) == "a:1 b:1 c:1 d:1 e:1" {
			return
		}
	}
	t.Error("the clusters did not recover")
}
