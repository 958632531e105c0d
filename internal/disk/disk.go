// SPDX-License-Identifier: Apache-2.0

// Package disk reports the free space of file systems, and reads files from those that may hang.
package disk

import "golang.org/x/sys/unix"

// Space describes the capacity of a file system.
type Space struct {
	FreeBytes  uint64 // available to users other than root
	TotalBytes uint64

	FreeInodes  uint64
	TotalInodes uint64 // 0 if the file system creates inodes as needed, as btrfs does

	Device uint64 // identifies the file system
}

// Stat returns the capacity of the file system that contains path. It follows symbolic links.
// Errors come directly from stat(2) and statfs(2), and do not include the path.
//
//nolint:unconvert // the field types differ between operating systems
func Stat(path string) (Space, error) {
	var file unix.Stat_t
	if err := unix.Stat(path, &file); err != nil {
		return Space{}, err
	}

	var fs unix.Statfs_t
	if err := unix.Statfs(path, &fs); err != nil {
		return Space{}, err
	}

	return Space{
		FreeBytes:   uint64(fs.Bavail) * uint64(fs.Bsize),
		TotalBytes:  uint64(fs.Blocks) * uint64(fs.Bsize),
		FreeInodes:  uint64(fs.Ffree),
		TotalInodes: uint64(fs.Files),
		Device:      uint64(file.Dev),
	}, nil
}
