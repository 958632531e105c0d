// SPDX-License-Identifier: Apache-2.0

package workdir

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func fileNames(t *testing.T, directory string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(directory)
	must(t, err)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func newDir(t *testing.T, parent string) *Dir {
	t.Helper()
	d, err := New(parent, slog.New(slog.DiscardHandler))
	must(t, err)
	return d
}

// writeData puts fake cluster data into a directory.
func writeData(t *testing.T, path string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Join(path, "member"), 0o700),
		os.WriteFile(filepath.Join(path, "member", "db"), []byte("secret"), 0o600))
}

// TestLeftovers checks that a drill removes the directory of a killed drill, but not one that is in use.
func TestLeftovers(t *testing.T) {
	parent := t.TempDir()
	used := newDir(t, parent)
	killed := newDir(t, parent)
	writeData(t, used.Path)
	writeData(t, killed.Path)
	must(t, killed.Lock.Close())

	d := newDir(t, parent)
	want := []string{filepath.Base(used.Path), filepath.Base(d.Path)}
	slices.Sort(want)
	if got := fileNames(t, parent); !slices.Equal(got, want) {
		t.Errorf("%v are left, want %v", got, want)
	}

	must(t, used.Remove(), d.Remove())
	if all := fileNames(t, parent); len(all) > 0 {
		t.Errorf("%v are left", all)
	}
}

// TestForeign checks that a drill only removes directories that were created by the same user's drills.
func TestForeign(t *testing.T) {
	parent := t.TempDir()
	outside := t.TempDir()
	path := func(name string) string { return filepath.Join(parent, name) }

	writeData(t, outside)
	writeData(t, path("etcd"))
	writeData(t, path("etcd_restore_drill-5"))
	writeData(t, path(prefix+"7"))
	must(t,
		os.WriteFile(path(prefix+"1"), nil, 0o600),
		os.Symlink(outside, path(prefix+"2")),
		os.Symlink(outside, path(prefix+"7/link")))

	want := fileNames(t, parent)
	if os.Geteuid() == 0 {
		writeData(t, path(prefix+"8"))
		must(t, os.Chown(path(prefix+"8"), 1, 1))
		want = fileNames(t, parent)
	}
	want = slices.DeleteFunc(want, func(name string) bool { return name == prefix+"7" })

	must(t, newDir(t, parent).Remove())
	if after := fileNames(t, parent); !slices.Equal(after, want) || len(fileNames(t, outside)) != 1 {
		t.Errorf("%v are left, want %v", after, want)
	}
}
