// SPDX-License-Identifier: Apache-2.0

package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// writeFiles writes files under dir, creating subdirectories as needed.
func writeFiles(t testing.TB, dir string, files map[string]string) {
	t.Helper()

	for name, text := range files {
		path := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, []byte(text), 0o600))
	}
}

// summary lists the clusters in use as NAME:PORT, followed by the failed clusters as failed:NAME.
func summary(c *Config) string {
	var words []string
	for _, cluster := range c.Clusters {
		endpoint := cluster.Endpoints[0]
		words = append(words, cluster.Name+endpoint[strings.LastIndex(endpoint, ":"):])
	}

	for _, f := range c.FailedClusters {
		words = append(words, "failed:"+f.Name)
	}
	return strings.Join(words, " ")
}

// clusterText returns the YAML for a cluster with one endpoint and any additional fields.
func clusterText(name string, port int, extraFields string) string {
	return fmt.Sprintf("{name: %s, endpoints: ['https://10.0.0.1:%d'], %s}", name, port, extraFields)
}

// TestClustersComeAndGo edits the cluster files step by step and checks the result of each Refresh. Each step
// builds on the previous steps.
func TestClustersComeAndGo(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"etcdops.yml": "cluster_files: ['*.yml', 'c/*']", "c/.keep": ""})
	loader := NewLoader(filepath.Join(dir, "etcdops.yml"))
	c, err := loader.Load()
	if err != nil || summary(c) != "failed:cluster_files" {
		t.Fatalf("got %+v, %v without cluster files; want a failure", c, err)
	}

	const password = "auth: {username: u, password_file: ../password}"
	steps := []struct {
		name    string
		write   map[string]string
		remove  string
		want    string // summary of the result; empty if Refresh must report no change
		wantErr string
	}{
		{name: "one cluster", write: map[string]string{"c/m.yml": clusterText("m", 1, "")}, want: "m:1"},
		{name: "no file changes"},
		{
			name:  "an editor's file and a directory",
			write: map[string]string{"c/.m.yml.swp": "\x00", "c/old/m.yml": "x"},
		},
		{name: "a second cluster", write: map[string]string{"c/n.yml": clusterText("n", 1, "")}, want: "m:1 n:1"},
		{name: "a changed file", write: map[string]string{"c/n.yml": clusterText("n", 2, "")}, want: "m:1 n:2"},
		{
			name:    "a list",
			write:   map[string]string{"c/n.yml": "[" + clusterText("n", 3, "") + "]"},
			want:    "m:1 n:2 failed:n",
			wantErr: "n.yml:1: a cluster file holds exactly one cluster: write its fields at the top level",
		},
		{
			name:    "a half-written file",
			write:   map[string]string{"c/n.yml": ""},
			want:    "m:1 n:2 failed:n",
			wantErr: "n.yml: the file is empty (cluster n)",
		},
		{
			name:    "a misspelled name",
			write:   map[string]string{"c/n.yml": "title: n"},
			want:    "m:1 n:2 failed:n",
			wantErr: "title: unknown field",
		},
		{name: "a removed file", remove: "c/n.yml", want: "m:1"},
		{
			name:    "a file that was never valid",
			write:   map[string]string{"c/x y.yml": "a: ["},
			want:    "m:1 failed:x_y",
			wantErr: "x y.yml:1: invalid YAML",
		},
		{
			name:    "a clusters field",
			write:   map[string]string{"c/x y.yml": "clusters: []"},
			want:    "m:1 failed:x_y",
			wantErr: "holds exactly one cluster",
		},
		{
			name:    "a missing password",
			remove:  "c/x y.yml",
			write:   map[string]string{"c/p.yml": clusterText("p", 1, password)},
			want:    "m:1 failed:p",
			wantErr: "p.yml:1: auth.password_file: cannot read the file: no such file or directory (cluster p)",
		},
		{name: "the password is still missing"},
		{
			name:  "the password file is created",
			write: map[string]string{"password": "secret"},
			want:  "m:1 p:1",
		},
		{
			name:    "a label that the metrics use",
			write:   map[string]string{"c/p.yml": clusterText("p", 2, "labels: {role: x}")},
			want:    "m:1 p:1 failed:p",
			wantErr: "the role label is used",
		},
		{
			name:    "a label that the targets use",
			write:   map[string]string{"c/p.yml": clusterText("p", 2, "labels: {member: x}")},
			want:    "m:1 p:1 failed:p",
			wantErr: "the member label is used",
		},
		{
			name:    "a label that the alerts use",
			write:   map[string]string{"c/p.yml": clusterText("p", 2, "labels: {source: x}")},
			want:    "m:1 p:1 failed:p",
			wantErr: "the source label is used",
		},
		{
			name:    "an internal label",
			write:   map[string]string{"c/p.yml": clusterText("p", 2, "labels: {__address__: x}")},
			want:    "m:1 p:1 failed:p",
			wantErr: "invalid label name",
		},
		{
			name:    "a name that is in use",
			remove:  "c/p.yml",
			write:   map[string]string{"c/a.yml": clusterText("m", 9, "")},
			want:    "m:1 failed:m",
			wantErr: "already used in",
		},
		{name: "the name becomes free", remove: "c/m.yml", want: "m:9"},
		{
			name:    "two new clusters with the same name",
			write:   map[string]string{"c/y.yml": clusterText("z", 1, ""), "c/z.yml": clusterText("z", 2, "")},
			want:    "m:9 failed:z",
			wantErr: "already used in",
		},
		{name: "one of the duplicates is removed", remove: "c/y.yml", want: "m:9 z:2"},
	}

	for _, step := range steps {
		writeFiles(t, dir, step.write)
		if step.remove != "" {
			must(t, os.Remove(filepath.Join(dir, step.remove)))
		}

		c, changed := loader.Refresh()
		if wantChanged := step.want != ""; changed != wantChanged {
			t.Fatalf("%s: Refresh reported changed = %t, want %t", step.name, changed, wantChanged)
		}
		if !changed {
			continue
		}

		if summary(c) != step.want || !strings.Contains(fmt.Sprint(c.Err()), step.wantErr) {
			t.Fatalf("%s: got %q with error %v, want %q with %q", step.name, summary(c), c.Err(), step.want, step.wantErr)
		}
	}
}

// TestUnsuitableFiles checks that a file that is huge, or that would block its reader, fails only its own cluster.
func TestUnsuitableFiles(t *testing.T) {
	for _, fields := range []string{
		"auth: {username: u, password_file: FILE}",
		"tls: {ca_file: FILE}",
		"tls: {cert_file: FILE, key_file: b}",
		"tls: {cert_file: b, key_file: FILE}",
		"kubeadm_manifest: FILE",
	} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{
			"etcdops.yml": "cluster_files: [c/*]",
			"huge":        "",
			"c/a":         clusterText("a", 1, strings.ReplaceAll(fields, "FILE", "../huge")),
			"c/b":         clusterText("b", 1, ""),
			"c/c":         clusterText("c", 1, strings.ReplaceAll(fields, "FILE", "pipe")),
		})
		must(t, errors.Join(os.Truncate(filepath.Join(dir, "huge"), 5<<20), syscall.Mkfifo(filepath.Join(dir, "c/pipe"), 0o600)))

		c, err := NewLoader(filepath.Join(dir, "etcdops.yml")).Load()
		must(t, err)
		rejected := strings.Count(fmt.Sprint(c.Err()), "must be a regular file of at most 4 MiB")
		if summary(c) != "b:1 failed:a failed:c failed:pipe" || rejected != 3 {
			t.Errorf("%s: got %q with the errors %v", fields, summary(c), c.Err())
		}
	}
}

// TestDirectoryGone checks that clusters keep their settings and fail, both in a refresh and in a reload, until
// their directory is back. Only a directory that matches a glob may be removed.
func TestDirectoryGone(t *testing.T) {
	for name, test := range map[string]struct {
		pattern   string
		directory string
		unmounted bool // whether an empty directory is left behind
		want      string
	}{
		"missing":                 {pattern: "teams/a/*.yml", directory: "teams/a", want: "a:1 failed:a"},
		"unmounted":               {pattern: "teams/a/*.yml", directory: "teams/a", unmounted: true, want: "a:1 failed:a"},
		"named file":              {pattern: "teams/a/c.yml", directory: "teams/a", want: "a:1 failed:a"},
		"missing above a glob":    {pattern: "teams/*/*.yml", directory: "teams", want: "a:1 b:1 failed:a failed:b"},
		"unmounted above a glob":  {pattern: "teams/*/c.yml", directory: "teams", unmounted: true, want: "a:1 b:1 failed:a failed:b"},
		"unmounted match of glob": {pattern: "teams/*/*.yml", directory: "teams/a", unmounted: true, want: "a:1 b:1 failed:a"},
		"removed match of glob":   {pattern: "teams/*/*.yml", directory: "teams/a", want: "b:1"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			writeFiles(t, dir, map[string]string{
				"etcdops.yml":   "cluster_files: [" + test.pattern + "]",
				"teams/README":  "",
				"teams/a/c.yml": clusterText("a", 1, ""),
				"teams/b/c.yml": clusterText("b", 1, ""),
			})
			loader := NewLoader(filepath.Join(dir, "etcdops.yml"))
			before, err := loader.Load()
			must(t, err)
			must(t, before.Err())

			directory, elsewhere := filepath.Join(dir, test.directory), filepath.Join(dir, "elsewhere")
			must(t, os.Rename(directory, elsewhere))
			if test.unmounted {
				must(t, os.Mkdir(directory, 0o700))
			}
			if c, changed := loader.Refresh(); !changed || summary(c) != test.want {
				t.Fatalf("Refresh returned %+v, want %q", c, test.want)
			}
			if c, err := loader.Load(); err != nil || summary(c) != test.want {
				t.Fatalf("Load returned %+v (%v), want %q", c, err, test.want)
			}

			must(t, errors.Join(os.RemoveAll(directory), os.Rename(elsewhere, directory)))
			if c, changed := loader.Refresh(); !changed || summary(c) != summary(before) {
				t.Errorf("got %+v when the directory was back, want %q", c, summary(before))
			}
		})
	}
}

func TestMissingCredentialsFailOneCluster(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "etcdops.yml")
	configureSecondCluster := func(extraFields string) {
		text := "clusters: [" + clusterText("a", 1, "") + "," + clusterText("b", 1, extraFields) + "]"
		writeFiles(t, dir, map[string]string{"etcdops.yml": text})
	}

	configureSecondCluster("auth: {username: u, password_file: password}")
	loader := NewLoader(file)
	if c, err := loader.Load(); err != nil || summary(c) != "a:1 failed:b" {
		t.Fatalf("Loader.Load returned %+v, %v; want only cluster b to fail", c, err)
	}
	if _, err := Load(file); !strings.Contains(fmt.Sprint(err), "(cluster b)") {
		t.Errorf("Load: %v, want an error that names the cluster", err)
	}

	configureSecondCluster("auth: {username: u}")
	if _, err := loader.Load(); err == nil {
		t.Error("a mistake in the configuration file itself was accepted")
	}

	writeFiles(t, dir, map[string]string{"password": "secret"})
	if c, changed := loader.Refresh(); !changed || summary(c) != "a:1 b:1" {
		t.Errorf("got %+v after the password file was created, want both clusters to be valid", c)
	}
}
