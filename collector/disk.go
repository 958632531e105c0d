// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"errors"
	"fmt"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/disk"
)

// Disk is a file system that a member writes to.
type Disk struct {
	WAL  bool    // whether the disk holds the write-ahead log but not the database
	Free float64 // bytes available to unprivileged users
	Size float64 // total bytes

	HasInodeLimit bool // false if inodes are allocated on demand, as in btrfs
	FreeInodes    float64

	device string // identifies the file system
}

// Name returns the value of the disk label, either "data" or "wal".
func (d Disk) Name() string {
	if d.WAL {
		return "wal"
	}
	return "data"
}

// addDisks adds file system metrics for the member at url. Pass "" for a directory that is unknown.
func addDisks(out *Output, url, dataDir, walDir string) error {
	data, dataErr := readDisk(dataDir)
	if data != nil {
		out.Add(endpointDiskFreeBytes, data.Free, url)
		out.Add(endpointDiskSizeBytes, data.Size, url)
		out.Disks[url] = append(out.Disks[url], *data)
	}

	wal, walErr := readDisk(walDir)
	if walDir == "" && data != nil {
		// The default WAL directory may be a mount point or a symbolic link to another disk. Ignore errors
		// because the data directory is usually accessible only to the user who runs etcd.
		wal, _ = readDisk(filepath.Join(dataDir, "member", "wal"))
	}

	sharesDataDisk := wal != nil && data != nil && wal.device == data.device
	if wal != nil && !sharesDataDisk {
		wal.WAL = true
		out.Add(endpointWALDiskFreeBytes, wal.Free, url)
		out.Add(endpointWALDiskSizeBytes, wal.Size, url)
		out.Disks[url] = append(out.Disks[url], *wal)
	}

	for _, d := range out.Disks[url] {
		if d.HasInodeLimit {
			out.Add(endpointDiskFreeInodes, d.FreeInodes, url, d.Name())
		}
	}
	return errors.Join(dataErr, walErr)
}

// readDisk describes the file system that holds dir, following symbolic links. It returns nil if dir is "".
func readDisk(dir string) (*Disk, error) {
	if dir == "" {
		return nil, nil
	}

	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil {
		return nil, fmt.Errorf("read free space of directory %s: %w", dir, err)
	}
	space, err := disk.Stat(dir)
	if err != nil {
		return nil, fmt.Errorf("read free space of directory %s: %w", dir, err)
	}

	return &Disk{
		Free:          float64(space.FreeBytes),
		Size:          float64(space.TotalBytes),
		HasInodeLimit: space.TotalInodes > 0,
		FreeInodes:    float64(space.FreeInodes),
		device:        fmt.Sprint(stat.Dev), // the type of Dev depends on the platform
	}, nil
}
