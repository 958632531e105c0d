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
	WAL  bool    // it has only the write-ahead log, not the database
	Free float64 // bytes that a user other than root can write
	Size float64 // bytes

	LimitsInodes bool // false if it creates them as needed, as btrfs does
	FreeInodes   float64

	device string
}

// Name returns the value of the label disk: data or wal.
func (d Disk) Name() string {
	if d.WAL {
		return "wal"
	}
	return "data"
}

// addDisks adds the file systems of the member at url. Either directory may be empty.
func addDisks(out *Output, url, dataDir, walDir string) error {
	data, dataErr := readDisk(dataDir)
	if data != nil {
		out.Add("endpoint_disk_free_bytes", data.Free, url)
		out.Add("endpoint_disk_size_bytes", data.Size, url)
		out.Disks[url] = append(out.Disks[url], *data)
	}

	wal, walErr := readDisk(walDir)
	if walDir == "" && data != nil {
		// The default place may be a mount or a link. An error is normal here: etcd lets only
		// its own user enter the data directory.
		wal, _ = readDisk(filepath.Join(dataDir, "member", "wal"))
	}

	hasOwnDisk := wal != nil && (data == nil || wal.device != data.device)
	if hasOwnDisk {
		wal.WAL = true
		out.Add("endpoint_wal_disk_free_bytes", wal.Free, url)
		out.Add("endpoint_wal_disk_size_bytes", wal.Size, url)
		out.Disks[url] = append(out.Disks[url], *wal)
	}

	for _, d := range out.Disks[url] {
		if d.LimitsInodes {
			out.Add("endpoint_disk_free_inodes", d.FreeInodes, url, d.Name())
		}
	}
	return errors.Join(dataErr, walErr)
}

// readDisk returns the file system of a directory, or nil if dir is empty. It follows links.
func readDisk(dir string) (*Disk, error) {
	if dir == "" {
		return nil, nil
	}

	var file unix.Stat_t
	var space disk.Space
	err := unix.Stat(dir, &file)
	if err == nil {
		space, err = disk.Stat(dir)
	}
	if err != nil {
		return nil, fmt.Errorf("free space of directory %s: %w", dir, err)
	}

	return &Disk{
		Free:         float64(space.FreeBytes),
		Size:         float64(space.TotalBytes),
		LimitsInodes: space.TotalInodes > 0,
		FreeInodes:   float64(space.FreeInodes),
		device:       fmt.Sprint(file.Dev), // its type depends on the platform
	}, nil
}
