// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	f := newFlags(&bytes.Buffer{}, &bytes.Buffer{})
	o, err := f.parse([]string{
		"--etcd.endpoints=https://a:2379,https://b:2379",
		"--etcd.endpoints=https://c:2379",
		"--no-collector.clock",
		"--scrape.timeout=3s",
		"--web.external-url=https://exporter.example/etcd",
	})
	if err != nil {
		t.Fatal(err)
	}

	if len(o.Cluster.Endpoints) != 3 {
		t.Errorf("got endpoints %v, want three", o.Cluster.Endpoints)
	}
	if slices.Contains(o.Collectors, "clock") || !slices.Contains(o.Collectors, "status") {
		t.Errorf("got collectors %v, want status but not clock", o.Collectors)
	}
	if o.ScrapeTimeout != 3*time.Second || o.TimeoutOffset != 250*time.Millisecond {
		t.Errorf("got timeout %v and offset %v, want 3s and 250ms", o.ScrapeTimeout, o.TimeoutOffset)
	}
	if o.ExternalURL.Host != "exporter.example" {
		t.Errorf("got external URL %v, want the host exporter.example", o.ExternalURL)
	}
}

// TestBadCommandLines checks that each mistake causes exit status 1 and a short error that names the flag or
// value at fault.
func TestBadCommandLines(t *testing.T) {
	tests := map[string]string{
		"--nope":                                 "--nope",
		"--scrape.timeout=5":                     "--scrape.timeout",
		"--scrape.timeout=-1s":                   "--scrape.timeout",
		"--scrape.timeout=0s":                    "--scrape.timeout",
		"--scrape.timeout-offset=-1s":            "--scrape.timeout-offset",
		"--log.level=loud":                       "--log.level",
		"--web.external-url=exporter:1":          "--web.external-url",
		"--web.external-url=ftp://exporter":      "--web.external-url",
		"--config.file=a --etcd.discover":        "--etcd.discover",
		"--config.file=a --backup.path=b":        "--backup.path",
		"--config.file=":                         "--config.file",
		"--web.config.file=testdata/web.yml":     "line 1: field bogus not found",
		"--etcd.probe-key=":                      "--etcd.probe-key",
		"--backup.interval=0s":                   "--backup.interval",
		"argument":                               "argument",
		"--config.file=/nonexistent/etcdops.yml": "/nonexistent/etcdops.yml",
		"--etcd.endpoints=10.0.0.1":              "--etcd.endpoints",
		"--etcd.endpoints=http://u:p@10.0.0.1:1": "--etcd.endpoints",

		"--etcd.endpoints=https://a:1 --etcd.cert-file=/nonexistent": "set --etcd.key-file",

		"check-installation --exporter=exporter:10379": "--exporter",
		"check-installation":                           "nothing to check",
	}

	for args, want := range tests {
		var stdout, stderr bytes.Buffer
		if code := run(append(strings.Fields(args), "--config.check"), &stdout, &stderr); code != 1 {
			t.Errorf("%s: exit status %d, want 1", args, code)
		}

		text := strings.TrimSpace(stderr.String())
		isTooLong := strings.Count(text, "\n") > 1 // YAML errors take two lines
		if !strings.Contains(text, want) || isTooLong {
			t.Errorf("%s: want %q in at most two lines, got:\n%s", args, want, text)
		}
	}
}

// TestCommandHelp checks that the help for a command lists only the flags that apply to it.
func TestCommandHelp(t *testing.T) {
	ownFlags := map[string]string{
		"status":          "--etcd.endpoints",
		"top":             "--prefix",
		"verify-snapshot": "--output",
		"serve":           "--web.listen-address",
	}

	for command, want := range ownFlags {
		var stdout, stderr bytes.Buffer
		if code := run([]string{command, "--help"}, &stdout, &stderr); code != 0 || stderr.Len() > 0 {
			t.Errorf("%s: exit status %d, %s", command, code, stderr.String())
		}

		_, listed, _ := strings.Cut(stdout.String(), "Flags:")
		hasForeignFlags := command != "serve" && strings.Contains(listed, "--web.")
		if !strings.Contains(listed, want) || hasForeignFlags {
			t.Errorf("%s --help lists the wrong flags:%s", command, listed)
		}
	}
}

func TestHelpListsCommandsFirst(t *testing.T) {
	var stdout bytes.Buffer
	run([]string{"--help"}, &stdout, &bytes.Buffer{})

	beforeFlags, _, _ := strings.Cut(stdout.String(), "Flags:")
	for _, command := range []string{"serve", "status", "top", "report", "verify-snapshot", "check-installation"} {
		if !strings.Contains(beforeFlags, "\n  "+command+" ") {
			t.Errorf("%s is not listed before the flags:\n%s", command, beforeFlags)
		}
	}
}
