// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// listLocal returns the files in a local store and calls progress once per directory entry. Unlike
// filepath.Glob, it returns an error if the directory is missing or unreadable.
func (s *Store) listLocal(progress func()) ([]File, error) {
	root, glob := s.splitPath()
	info, err := os.Stat(root)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() && glob == nil {
		return []File{newFile(filepath.Base(root), "", root, info)}, nil
	}

	// Resolve symlinks in the configured path so that link targets can be compared with root.
	if root, err = filepath.Abs(root); err != nil {
		return nil, err
	}
	if root, err = filepath.EvalSymlinks(root); err != nil {
		return nil, err
	}

	return walkLocal(root, glob, progress)
}

// splitPath splits the store's path into a root without wildcards and one pattern for each directory
// level under the root. The patterns are nil if the path has no wildcards.
func (s *Store) splitPath() (root string, glob []string) {
	root = filepath.Clean(s.Config.Path)
	for s.Config.Glob && strings.ContainsAny(root, `*?[\`) {
		glob = append([]string{filepath.Base(root)}, glob...)
		root = filepath.Dir(root)
	}
	return root, glob
}

// walkLocal returns the files under root that match glob, or, if glob is nil, all files outside ignored
// directories. An unreadable subdirectory is returned as a File with a Problem.
func walkLocal(root string, glob []string, progress func()) ([]File, error) {
	var files []File
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		progress()

		switch {
		case name == ".":
			return err
		case errors.Is(err, fs.ErrNotExist): // removed during the walk
			return nil
		case err != nil:
			files = append(files, unreadableFile(name, err))
			return nil
		case len(files) >= maxFiles:
			return errTooManyFiles
		}

		listAsFile, searchAsDirectory := classifyEntry(name, glob)
		if entry.IsDir() && !searchAsDirectory {
			return fs.SkipDir
		}

		isLink := entry.Type()&fs.ModeSymlink != 0
		mayLinkToDirectory := isLink && searchAsDirectory
		isWanted := listAsFile || mayLinkToDirectory
		if entry.IsDir() || !isWanted {
			return nil
		}

		if f, ok := statLocal(root, name, isLink); ok {
			files = append(files, f)
		}
		return nil
	})
	return files, err
}

// classifyEntry reports whether to list the named entry if it is a file, and whether to search it if it
// is a directory.
func classifyEntry(name string, glob []string) (listAsFile, searchAsDirectory bool) {
	if glob == nil {
		return true, !isIgnoredDirectory(path.Base(name))
	}

	depth := strings.Count(name, "/") + 1
	matches, _ := path.Match(glob[depth-1], path.Base(name)) // the pattern has been validated
	return matches && depth == len(glob), matches && depth < len(glob)
}

// statLocal returns the File for a directory entry. It returns false if the entry no longer exists or is
// a symlink to a directory within the store.
func statLocal(root, name string, isLink bool) (f File, ok bool) {
	target := name
	if isLink {
		var err error
		target, err = resolveSymlink(root, name)
		if errors.Is(err, fs.ErrNotExist) {
			return File{}, false
		}
		if err != nil {
			return unreadableFile(name, err), true
		}
	}

	if !filepath.IsLocal(target) {
		p := problem(ReasonLinkOutside,
			"%s links to a location outside the store and is not followed: use its target as the store's path", name)
		return File{Name: name, Size: -1, Problem: p}, true
	}

	info, err := os.Lstat(filepath.Join(root, target))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return File{}, false
	case err != nil:
		return unreadableFile(name, err), true
	case info.IsDir():
		return File{}, false
	}

	f = newFile(name, root, target, info)
	f.link = isLink
	return f, true
}

// resolveSymlink returns the target of a symlink, relative to root.
func resolveSymlink(root, name string) (string, error) {
	target, err := filepath.EvalSymlinks(filepath.Join(root, name))
	if err != nil {
		return "", err
	}
	return filepath.Rel(root, target)
}

func newFile(name, root, path string, info fs.FileInfo) File {
	f := File{
		Name:     name,
		Size:     info.Size(),
		Modified: info.ModTime(),
		root:     root,
		path:     path,
		version:  fileVersion(info),
	}
	if !info.Mode().IsRegular() {
		f.Problem = problem(ReasonNotRegular, "not a regular file (%s)", info.Mode().Type())
	}
	return f
}

func unreadableFile(name string, err error) File {
	return File{Name: name, Size: -1, Problem: &Problem{Reason: ReasonUnreadable, Err: err}}
}

// fileVersion returns the File.version of a local file.
func fileVersion(info fs.FileInfo) string { return fmt.Sprint(info.Size(), info.ModTime().UnixNano()) }

// openLocal opens a listed file. Even if the file has been replaced since the listing, openLocal
// neither blocks on a FIFO nor follows a symlink out of the store.
func openLocal(f File) (*os.File, error) {
	open := os.OpenFile
	if f.root != "" {
		root, err := os.OpenRoot(f.root)
		if err != nil {
			return nil, err
		}
		defer root.Close()
		open = root.OpenFile
	}

	file, err := open(f.path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}

	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		_ = file.Close()
		return nil, errChanged
	}
	return file, nil
}
