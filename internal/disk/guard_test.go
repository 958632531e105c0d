// SPDX-License-Identifier: Apache-2.0

package disk

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

func TestHungOperationCostsOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Guard
		mounted := make(chan struct{})
		read := func() (string, error) {
			<-mounted
			return "data", nil
		}

		start := time.Now()
		for range 3 {
			if _, err := Do(t.Context(), &g, "/nfs/a", read); !errors.Is(err, ErrNotResponding) {
				t.Errorf("got error %v, want %v", err, ErrNotResponding)
			}
		}
		if took := time.Since(start); took != Timeout {
			t.Errorf("three attempts took %s, want %s", took, Timeout)
		}
		if _, err := Do(t.Context(), &g, "/local/b", func() (int, error) { return 1, nil }); err != nil {
			t.Errorf("another path failed: %v", err)
		}

		close(mounted)
		synctest.Wait()
		if data, err := Do(t.Context(), &g, "/nfs/a", read); data != "data" || err != nil {
			t.Errorf("after the file system recovered, got %q and error %v", data, err)
		}
	})
}

func TestReadFileRejectsUnsuitableFiles(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	huge := filepath.Join(t.TempDir(), "huge")
	if err := errors.Join(unix.Mkfifo(pipe, 0o600), os.WriteFile(huge, make([]byte, maxFileBytes+1), 0o600)); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{pipe, huge, "/dev/zero"} {
		if _, err := ReadFile(name); err == nil {
			t.Errorf("%s was read", name)
		}
	}
}
