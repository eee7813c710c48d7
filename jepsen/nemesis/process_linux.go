package nemesis

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// killWithParent makes the kernel kill a process when this one exits for any reason.
func killWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

// mount mounts a disk in memory on a directory.
func mount(dir string, size int64) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d,mode=0700", size)); err != nil {
		return fmt.Errorf("mount a small disk on %s: %w", dir, err)
	}
	return nil
}

// resize changes the size of such a disk, which keeps its files.
func resize(dir string, size int64) error {
	if err := syscall.Mount("tmpfs", dir, "tmpfs", syscall.MS_REMOUNT, fmt.Sprintf("size=%d", size)); err != nil {
		return fmt.Errorf("nemesis: resize the small disk on %s: %w", dir, err)
	}
	return nil
}

// unmount removes such a disk, if there is one.
func unmount(dir string) error {
	if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil && err != syscall.EINVAL {
		return fmt.Errorf("nemesis: unmount %s: %w", dir, err)
	}
	return nil
}

// allocate is fill for a volume. It writes nothing, so the image stays sparse.
func allocate(file string) error {
	f, err := os.Create(file)
	if err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}

	var disk syscall.Statfs_t
	if err = syscall.Fstatfs(int(f.Fd()), &disk); err == nil {
		err = syscall.Fallocate(int(f.Fd()), 0, 0, max(int64(disk.Bavail)*disk.Bsize-remainingSpace, 1))
	}
	if errors.Is(err, syscall.ENOSPC) {
		err = nil // the node has used the space
	}
	return errors.Join(err, f.Close())
}
