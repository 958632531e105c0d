// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"strings"
	"testing"
	"time"
)

func TestNewRejectsInvalidOptions(t *testing.T) {
	endpoints := []string{"https://127.0.0.1:2379"}
	tests := map[string]struct {
		opts Options
		want string
	}{
		"no endpoints": {
			want: "Options.Endpoints: ",
		},
		"missing CA file": {
			opts: Options{Endpoints: endpoints, CAFile: "missing.crt"},
			want: "Options.CAFile: cannot read the file",
		},
		"user without password": {
			opts: Options{Endpoints: endpoints, Username: "monitor"},
			want: "Options.Username: a username requires a password: set Options.PasswordFile",
		},
		"password without user": {
			opts: Options{Endpoints: endpoints, PasswordFile: "password"},
			want: "Options.PasswordFile: a password requires a username: set Options.Username",
		},
		"certificate without key": {
			opts: Options{Endpoints: endpoints, CertFile: "client.crt"},
			want: "Options.CertFile: a client certificate requires a key: set Options.KeyFile",
		},
		"key without certificate": {
			opts: Options{Endpoints: endpoints, KeyFile: "client.key"},
			want: "Options.KeyFile: a key requires a client certificate: set Options.CertFile",
		},
		"port out of range": {
			opts: Options{Endpoints: []string{"http://127.0.0.1:99999"}},
			want: "Options.Endpoints: invalid port",
		},
		"unknown collector": {
			opts: Options{Endpoints: endpoints, Collectors: []string{"state"}},
			want: `unknown collector "state"`,
		},
		"negative timeout": {
			opts: Options{Endpoints: endpoints, Timeout: -time.Second},
			want: "must not be negative",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := New(t.Context(), test.opts)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got error %v, want %q", err, test.want)
			}
		})
	}
}
