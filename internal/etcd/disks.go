// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/etcdops/etcdops/internal/disk"
)

// Disk is a file system that a member writes to.
type Disk struct {
	disk.Space
	WAL bool // whether the disk holds the write-ahead log but not the database
}

// Name returns "data" or "wal".
func (d Disk) Name() string {
	if d.WAL {
		return "wal"
	}
	return "data"
}

// readDisks returns the file systems of the member at url, as far as its directories are configured.
func (c *Cluster) readDisks(ctx context.Context, url string) ([]Disk, error) {
	var disks []Disk
	add := func(dir string, isWAL bool) error {
		if dir == "" {
			return nil
		}

		space, err := disk.Do(ctx, &c.files, dir, func() (disk.Space, error) { return disk.Stat(dir) })
		if err != nil {
			return fmt.Errorf("read free space of directory %s: %w", dir, err)
		}
		if sharesDataDisk := len(disks) > 0 && disks[0].Device == space.Device; !sharesDataDisk {
			disks = append(disks, Disk{Space: space, WAL: isWAL})
		}
		return nil
	}

	dataDir := c.cfg.DataDirs[url]
	walDir := c.cfg.WALDirs[url]
	dataErr := add(dataDir, false)
	if walDir == "" && len(disks) > 0 {
		// The default WAL directory may be a mount point or a symbolic link to another disk. Ignore errors
		// because the data directory is usually accessible only to the user who runs etcd.
		_ = add(filepath.Join(dataDir, "member", "wal"), true)
	}
	walErr := add(walDir, true)

	return disks, errors.Join(dataErr, walErr)
}
