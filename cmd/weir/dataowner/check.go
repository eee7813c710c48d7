package dataowner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/internal/fileowner"
	"github.com/weir-store/weir/storage/blobfs"
)

// AccessError reports a file that a user cannot use.
type AccessError struct {
	// Dir is the directory to correct, and Path a file in it.
	Dir, Path   string
	User, Owner fileowner.User
}

func (e *AccessError) Error() string { return e.Problem() + "; " + e.Fix() }

// Problem names the file and both users.
func (e *AccessError) Problem() string {
	if e.Owner.UID == e.User.UID {
		return fmt.Sprintf("the permissions of %s deny access to its owner %s", e.Path, e.Owner)
	}
	return fmt.Sprintf("%s belongs to user %s, so user %s lacks permission for it", e.Path, e.Owner, e.User)
}

// Fix names the command that corrects the directory.
func (e *AccessError) Fix() string {
	switch {
	case e.Owner.UID == e.User.UID:
		return "run: chmod -R u+rwX " + filepath.Clean(e.Dir) + "/"
	case e.Path == e.Dir:
		return fmt.Sprintf("run weir as %s, or, for a node of user %s, %s", e.Owner, e.User, chownFix(e.User, e.Dir))
	}
	return chownFix(e.User, e.Dir)
}

// chownFix ends the path with a slash, because chown would not follow the link that systemd makes for a dynamic user.
func chownFix(u fileowner.User, dir string) string {
	return fmt.Sprintf("run as root: chown -R %d:%d %s/", u.UID, u.GID, filepath.Clean(dir))
}

// Guard runs a command that opens a data directory, and adds the cause if it fails for permissions. It does not run
// the command with a state that it cannot read, which would be recorded as damage.
func Guard(data string, command func() error) error {
	state := datadir.Engine(data)
	unreadable := func(path string, _ fs.FileInfo) bool {
		disposable := filepath.Ext(path) == ".mem" || filepath.Ext(path) == ".vlog"
		return strings.HasPrefix(path, state) && !disposable && denied(path, unix.R_OK)
	}
	if e := find(data, self(), unreadable); e != nil {
		return e
	}

	return Explain(data, command())
}

// Explain adds the owner of a file and the fix to an error that the permissions of a data directory have caused.
func Explain(data string, err error) error {
	// Badger keeps only the text of its causes.
	if err != nil && strings.Contains(err.Error(), unix.EACCES.Error()) {
		if e := Denied(data); e != nil {
			return fmt.Errorf("%w: %w", err, e)
		}
	}
	return err
}

// Denied returns the first file of a node that this process cannot read and write, or nil.
func Denied(data string) *AccessError {
	return find(data, self(), func(path string, _ fs.FileInfo) bool { return denied(path, unix.R_OK|unix.W_OK) })
}

// Foreign returns the first file that is closed to the user of a node because another user has created it, or nil.
func Foreign(data string) *AccessError {
	node, known := UserOf(data)
	if !known || node.UID == 0 {
		return nil
	}

	return find(data, node, func(_ string, info fs.FileInfo) bool {
		return fileowner.Of(info).UID != node.UID && info.Mode()&0o022 == 0
	})
}

// UserOf returns the user that has created a data directory.
func UserOf(data string) (u fileowner.User, known bool) {
	info, err := os.Lstat(filepath.Join(data, datadir.ServerFile))
	if err != nil {
		return u, false
	}
	return fileowner.Of(info), true
}

func self() fileowner.User { return fileowner.User{UID: os.Geteuid(), GID: os.Getegid()} }

func denied(path string, access uint32) bool {
	return errors.Is(unix.Faccessat(unix.AT_FDCWD, path, access, unix.AT_EACCESS), unix.EACCES)
}

// find returns the first file of a node that is closed to a user. Of the many chunks, it checks only the folders.
func find(data string, user fileowner.User, closed func(path string, info fs.FileInfo) bool) (found *AccessError) {
	check := func(path string) {
		if info, err := os.Stat(path); err == nil && found == nil && closed(path, info) {
			found = &AccessError{Dir: data, Path: path, User: user, Owner: fileowner.Of(info)}
		}
	}

	visit := func(name string, entry fs.DirEntry, err error) error {
		if filepath.Base(name) == "lost+found" || strings.HasPrefix(name, "damaged-") || filepath.Ext(name) == ".key" {
			return fs.SkipDir // a node works without these
		}

		check(filepath.Join(data, name))
		if err == nil && entry.IsDir() && filepath.Dir(name) == blobfs.DirName {
			return fs.SkipDir
		}
		return nil
	}

	check(data)
	dir := os.DirFS(data)
	for _, name := range nodeFilesIn(dir) {
		_ = fs.WalkDir(dir, name, visit) // visit returns no error
	}
	return found
}
