// SPDX-License-Identifier: Apache-2.0

package drill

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

func mustWorkDir(t *testing.T, parent string) *workDir {
	t.Helper()
	d, err := newWorkDir(parent, slog.New(slog.DiscardHandler))
	must(t, err)
	return d
}

// writeData puts fake cluster data into a directory.
func writeData(t *testing.T, path string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Join(path, "member"), 0o700),
		os.WriteFile(filepath.Join(path, "member", "db"), []byte("secret"), 0o600))
}

// TestLeftovers checks that a drill removes a killed drill's directory but not a directory that is in use.
func TestLeftovers(t *testing.T) {
	parent := t.TempDir()
	used := mustWorkDir(t, parent)
	killed := mustWorkDir(t, parent)
	writeData(t, used.path)
	writeData(t, killed.path)
	must(t, killed.lock.Close()) // killing a drill releases its lock

	d := mustWorkDir(t, parent)
	want := []string{filepath.Base(used.path), filepath.Base(d.path)}
	slices.Sort(want)
	if got := fileNames(t, parent); !slices.Equal(got, want) {
		t.Errorf("%v are left, want %v", got, want)
	}

	must(t, used.remove(), d.remove())
	if all := fileNames(t, parent); len(all) > 0 {
		t.Errorf("%v are left", all)
	}
}

// TestForeignDirectoriesAreKept checks that a drill removes only directories created by the same user's drills.
func TestForeignDirectoriesAreKept(t *testing.T) {
	parent := t.TempDir()
	outside := t.TempDir()
	path := func(name string) string { return filepath.Join(parent, name) }

	// The leftover must be removed without following the link that it contains.
	const leftover = workDirPrefix + "7"
	writeData(t, outside)
	writeData(t, path(leftover))
	must(t, os.Symlink(outside, path(leftover+"/link")))

	// Everything else must be kept.
	writeData(t, path("etcd"))                                 // unrelated name
	writeData(t, path("etcd_restore_drill-5"))                 // similar name
	must(t, os.WriteFile(path(workDirPrefix+"1"), nil, 0o600)) // regular file
	must(t, os.Symlink(outside, path(workDirPrefix+"2")))      // symbolic link
	if os.Geteuid() == 0 {                                     // only root can create another user's directory
		writeData(t, path(workDirPrefix+"8"))
		must(t, os.Chown(path(workDirPrefix+"8"), 1, 1))
	}
	want := slices.DeleteFunc(fileNames(t, parent), func(name string) bool { return name == leftover })

	must(t, mustWorkDir(t, parent).remove())
	if after := fileNames(t, parent); !slices.Equal(after, want) || len(fileNames(t, outside)) != 1 {
		t.Errorf("%v are left, want %v", after, want)
	}
}
