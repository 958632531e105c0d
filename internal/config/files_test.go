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
	"time"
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
	writeFiles(t, dir, map[string]string{"etcdops.yml": "cluster_files: ['*.yml', 'c/*']"})
	loader := NewLoader(filepath.Join(dir, "etcdops.yml"))
	c, err := loader.Load()
	if err != nil || len(c.Warnings) != 1 {
		t.Fatalf("got %+v, %v without cluster files; want one warning", c, err)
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
		{
			name:  "a list",
			write: map[string]string{"c/n.yml": "[" + clusterText("n", 1, "") + "]"},
			want:  "m:1 n:1",
		},
		{
			name:  "a changed file",
			write: map[string]string{"c/n.yml": "clusters: [" + clusterText("n", 2, "") + "]"},
			want:  "m:1 n:2",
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
			name:    "remediation settings in a cluster file",
			write:   map[string]string{"c/x y.yml": "clusters: []\nremediation: {}"},
			want:    "m:1 failed:x_y",
			wantErr: "cannot have other fields",
		},
		{
			name:  "a file without clusters",
			write: map[string]string{"c/x y.yml": "clusters: []"},
			want:  "m:1",
		},
		{
			name:    "a missing password, next to a valid cluster",
			write:   map[string]string{"c/p.yml": "[" + clusterText("p", 1, password) + "," + clusterText("q", 1, "") + "]"},
			want:    "m:1 q:1 failed:p",
			wantErr: "p.yml:1: clusters[0].auth.password_file: cannot read the file: no such file or directory (cluster p)",
		},
		{name: "the password is still missing"},
		{
			name:  "the password file is created",
			write: map[string]string{"password": "secret"},
			want:  "m:1 p:1 q:1",
		},
		{
			name:    "a label that the metrics use",
			write:   map[string]string{"c/p.yml": clusterText("p", 2, "labels: {role: x}")},
			want:    "m:1 p:1 failed:p",
			wantErr: "the role label is used",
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

// TestUnreadableFiles verifies that a stalled password file or a dangling symlink fails only the affected
// cluster, and that the cluster recovers once its password can be read.
func TestUnreadableFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"etcdops.yml": "cluster_files: [c/*]",
		"c/a":         clusterText("a", 1, "auth: {username: u, password_file: ../pipe}"),
		"c/b":         clusterText("b", 1, ""),
	})
	pipe := filepath.Join(dir, "pipe") // reading the pipe blocks, as on an unresponsive file system
	must(t, errors.Join(syscall.Mkfifo(pipe, 0o600), os.Symlink("nowhere", filepath.Join(dir, "c/link"))))

	loader := NewLoader(filepath.Join(dir, "etcdops.yml"))
	c, err := loader.Load()
	if err != nil || summary(c) != "b:1 failed:a failed:link" {
		t.Fatalf("got %+v with error %v, want only cluster b to be valid", c, err)
	}

	writeFiles(t, dir, map[string]string{"pipe": "secret"})
	for changed := false; !changed; time.Sleep(time.Millisecond) {
		c, changed = loader.Refresh()
	}
	if summary(c) != "a:1 b:1 failed:link" {
		t.Errorf("got %q after the file system recovered, want clusters a and b to be valid", summary(c))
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

// TestSelect checks which cluster a manual run gets, and that another cluster's error does not matter.
func TestSelect(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"etcdops.yml": "cluster_files: [c/*]",
		"c/a":         clusterText("a", 1, ""),
		"c/broken":    "a: [",
	})
	c, err := NewLoader(filepath.Join(dir, "etcdops.yml")).Load()
	must(t, err)

	if cluster, err := c.Select("a"); err != nil || cluster.Name != "a" {
		t.Errorf("got cluster %q, %v", cluster.Name, err)
	}
	for name, want := range map[string]string{"": "choose one with --cluster", "broken": "invalid YAML", "b": "no cluster"} {
		_, err := c.Select(name)
		checkError(t, err, want)
	}
}
