// Package fileowner lets root work in the directory of another user without leaving files that this user cannot open.
//
// Root takes the user's file system IDs for the work, and keeps only its right to read. New files then belong to the
// user even if the process is killed, and a symbolic link leads to no write that the user could not make. Where the
// IDs cannot be changed, as in most containers, root does the work and changes the owner of the files afterwards.
package fileowner

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// User is the owner of a file.
type User struct{ UID, GID int }

// Of returns the owner of a file.
func Of(info fs.FileInfo) User {
	stat := info.Sys().(*syscall.Stat_t)
	return User{UID: int(stat.Uid), GID: int(stat.Gid)}
}

// String returns the name of the user, or the ID if it has none.
func (u User) String() string {
	id := strconv.Itoa(u.UID)
	if known, err := user.LookupId(id); err == nil {
		return known.Username
	}
	return id
}

// Dir is a directory of another user than root. It stays open, so that the user cannot replace it by a link.
type Dir struct {
	*os.Root
	User User
}

// Open returns a directory if this process runs as root and the directory is another user's, and otherwise nil.
// That user is the owner of the file marker in it, or of the directory if there is no such file.
func Open(path, marker string) *Dir {
	if os.Geteuid() != 0 {
		return nil
	}

	root, err := os.OpenRoot(path)
	if err != nil {
		return nil
	}

	if u := userOf(root, marker); u.UID != 0 {
		return &Dir{Root: root, User: u}
	}
	_ = root.Close() // nothing was written
	return nil
}

func userOf(root *os.Root, marker string) User {
	dir, err := root.Stat(".")
	if err != nil {
		return User{}
	}

	file, err := root.Lstat(marker)
	if err != nil {
		return Of(dir)
	}

	// A volume of Kubernetes belongs to root, and is writable for the pod. A sticky directory has many users.
	isVolume := dir.Mode()&0o022 != 0 && dir.Mode()&fs.ModeSticky == 0
	if isVolume || Of(file).UID == Of(dir).UID {
		return Of(file)
	}
	return User{}
}

// Close releases the directory.
func (d *Dir) Close() { _ = d.Root.Close() } // it is open only for reading

// Create calls write, which creates name and its parents in a folder without starting goroutines.
// If this process runs as root, they belong to the owner of the folder.
func Create(folder, name string, write func() error) error {
	d := Open(folder, ".")
	if d == nil {
		return write()
	}
	defer d.Close()

	// Errors of chown do not fail the write, because some network file systems have fixed owners.
	chownUpwards := func(name string) {
		for ; name != filepath.Dir(name); name = filepath.Dir(name) {
			_ = d.chown(name)
		}
	}

	chownUpwards(filepath.Dir(name))
	if err := d.User.runOnThread(write); err != nil {
		chownUpwards(filepath.Dir(name))
		return err
	}
	chownUpwards(name)
	return nil
}

// ChownAll gives a file, or a folder with its content, to the user of the directory. It follows no links.
func (d *Dir) ChownAll(name string) error {
	if info, err := d.Lstat(name); err != nil || !info.IsDir() {
		return ignoreMissing(d.chown(name))
	}

	return fs.WalkDir(d.FS(), name, func(name string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = d.chown(name)
		}
		return ignoreMissing(err)
	})
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// chown gives one file or folder to the user. It checks and changes an open file, because names can be swapped.
func (d *Dir) chown(name string) (err error) {
	listed, err := d.Lstat(name)
	if err != nil || !d.needsChown(listed) {
		return err
	}

	f, err := d.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	opened, err := f.Stat()
	if err != nil || !os.SameFile(listed, opened) || !d.needsChown(opened) {
		return err
	}
	return f.Chown(d.User.UID, d.User.GID)
}

func (d *Dir) needsChown(info fs.FileInfo) bool {
	if Of(info).UID == d.User.UID {
		return false
	}

	// A file with several names may be a hard link to a file outside of the directory.
	return info.IsDir() || (info.Mode().IsRegular() && info.Sys().(*syscall.Stat_t).Nlink == 1)
}
