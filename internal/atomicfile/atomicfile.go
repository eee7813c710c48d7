// Package atomicfile replaces files atomically. Readers see the old or the new content and
// never a part of it, also after a crash.
package atomicfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/weir-store/weir/internal/failpoint"
)

// Write creates or replaces a file. After it returns nil, the content survives a crash. After
// an error, the old content remains, unless syncing the directory failed: then either may
// remain. The fail points are hit before the file gets its name.
//
// The steps, and what a crash between them leaves:
//
//   - The content is written to a new file with a unique name, so that two writers cannot mix, and
//     neither content nor permissions of an earlier crash are reused. A crash leaves this file, hidden
//     and readable only by its owner.
//   - The file is synced before it is renamed. Otherwise the name could be on disk before the content.
//   - It is renamed. A crash leaves the old or the new file.
//   - The directory is synced. Otherwise a crash could restore the old content after the caller has
//     relied on the new one.
func Write(path string, content []byte, mode fs.FileMode, points ...failpoint.Point) error {
	return WriteFrom(path, mode, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}, points...)
}

// WriteFrom is Write for content of any length that a function writes. If the function returns
// an error, the old content remains.
func WriteFrom(path string, mode fs.FileMode, content func(io.Writer) error, points ...failpoint.Point) error {
	return write(path, func(next *os.File) error { return next.Chmod(mode) }, content, os.Rename, points...)
}

// Create is WriteFrom for a new file. It returns fs.ErrExist if the name is taken, also by a writer that began later.
func Create(path string, mode fs.FileMode, content func(io.Writer) error) error {
	return write(path, func(next *os.File) error { return next.Chmod(mode) }, content, renameNew)
}

// renameNew is os.Rename that replaces no file.
func renameNew(from, to string) error {
	if os.Link(from, to) == nil {
		return os.Remove(from)
	}
	if _, err := os.Lstat(to); err == nil {
		return fs.ErrExist
	}
	return os.Rename(from, to) // the file system has no hard links
}

// Replace is Write for an existing file. It keeps permissions, owner and group.
func Replace(path string, content []byte) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	admit := func(next *os.File) error {
		if owner, ok := info.Sys().(*syscall.Stat_t); ok {
			if err := next.Chown(int(owner.Uid), int(owner.Gid)); err != nil {
				return err
			}
		}
		return next.Chmod(info.Mode().Perm())
	}
	return write(path, admit, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}, os.Rename)
}

// write performs the steps of Write. The function admit sets owner and permissions of the new
// file.
func write(path string, admit func(next *os.File) error, content func(io.Writer) error, rename func(from, to string) error, points ...failpoint.Point) (err error) {
	dir, name := filepath.Split(path)
	if dir == "" {
		dir = "."
	}
	next, err := os.CreateTemp(dir, fmt.Sprintf(".%.50s.*.tmp", name)) // mode 0600; the whole name could make it too long
	if err != nil {
		return err
	}
	if err = content(next); err == nil {
		err = admit(next)
	}
	if err == nil {
		err = next.Sync()
	}
	err = errors.Join(err, next.Close())
	for _, p := range points {
		err = errors.Join(err, p.Hit())
	}
	if err == nil {
		err = rename(next.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(next.Name()))
	}
	return SyncDir(dir)
}

// RemoveLeftovers removes the temporary files that crashes during writes of a file left. No
// write of that file may be running.
func RemoveLeftovers(path string) error {
	dir := filepath.Dir(path)
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), fmt.Sprintf(".%.50s.", filepath.Base(path))) && strings.HasSuffix(e.Name(), ".tmp") {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// SyncDir makes created, renamed and removed entries of a directory durable.
func SyncDir(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
