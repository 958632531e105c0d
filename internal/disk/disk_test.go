// SPDX-License-Identifier: Apache-2.0

package disk

import (
	"errors"
	"io/fs"
	"path/filepath"
	"testing"
)

func TestStat(t *testing.T) {
	dir := t.TempDir()

	space, err := Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	if space.FreeBytes == 0 || space.FreeBytes > space.TotalBytes {
		t.Errorf("got %d of %d bytes free", space.FreeBytes, space.TotalBytes)
	}

	if _, err := Stat(filepath.Join(dir, "missing")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing directory: got %v, want %v", err, fs.ErrNotExist)
	}
}
