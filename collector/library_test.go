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
			want: "Options.Username: ",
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
