// Package volume provides disks that can hang and lose power: ext4 file systems in image files on loop devices. It
// requires Linux and root, and acts only on file systems that it has created.
package volume

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Volume is a mounted file system.
type Volume struct {
	dir string
	// device is the loop device. The kernel frees it and its image once it is neither open nor mounted.
	device *os.File
	// cleanup runs cleanupScript, and alive is its standard input.
	cleanup *exec.Cmd
	alive   io.Closer
}

// errForeign is returned instead of acting on a file system other than the volume's own.
var errForeign = errors.New("the image of this volume is not mounted there")

// cleanupScript thaws and unmounts a device after this process was killed. Nodes cannot exit on a frozen disk.
const cleanupScript = `read -r line
if findmnt --source "$0" --mountpoint "$1"; then
	fsfreeze --unfreeze "$1"
	umount --lazy "$1"
fi`

// Possible returns an error if this process cannot create volumes.
func Possible() error {
	dir, err := os.MkdirTemp("", "weir-volume-")
	if err != nil {
		return err
	}

	v, err := New(filepath.Join(dir, "disk"), 16<<20)
	if err == nil {
		err = v.Close()
	}
	return errors.Join(err, os.RemoveAll(dir))
}

// New mounts an empty volume on a directory, which must be missing or empty. The image is a sparse file beside it.
func New(dir string, size int64) (*Volume, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("volume: %w", err)
	}
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		return nil, fmt.Errorf("volume: %s is not empty; use another directory", dir)
	}

	device, err := newDevice(filepath.Dir(dir), size)
	if err != nil {
		return nil, fmt.Errorf("volume: create a loop device: %w", err)
	}
	v := &Volume{dir: dir, device: device}
	if err := v.startCleanup(); err != nil {
		return nil, errors.Join(fmt.Errorf("volume: %w", err), device.Close())
	}

	if err := v.mount(); err != nil {
		return nil, errors.Join(err, v.Close())
	}
	return v, nil
}

// newDevice returns a loop device with a formatted image that has no name.
func newDevice(dir string, size int64) (*os.File, error) {
	image, err := os.CreateTemp(dir, "*.img")
	if err != nil {
		return nil, err
	}
	defer func() { _ = errors.Join(image.Close(), os.Remove(image.Name())) }() // the device keeps it open

	if err := image.Truncate(size); err != nil {
		return nil, err
	}
	format := exec.Command("mkfs.ext4", "-q", "-F", "-b", "4096", "-m", "0", "-E", "lazy_journal_init", image.Name())
	if out, err := format.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("mkfs.ext4: %w: %s", err, bytes.TrimSpace(out))
	}
	return attach(image)
}

func (v *Volume) startCleanup() (err error) {
	v.cleanup = exec.Command("sh", "-c", cleanupScript, v.device.Name(), v.dir)
	v.cleanup.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // signals to the process group must not end it
	if v.alive, err = v.cleanup.StdinPipe(); err != nil {
		return err
	}
	return v.cleanup.Start()
}

// Close thaws the volume and removes it with its files and its directory.
func (v *Volume) Close() error {
	err := v.Thaw()
	if err == nil {
		err = v.unmount()
	} else if errors.Is(err, errForeign) || errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	return errors.Join(err, v.alive.Close(), v.cleanup.Wait(), v.device.Close())
}

// CutPower loses everything that has not reached the device, and mounts the volume again. The processes that use it
// must be stopped before the call, and kill must end them.
//
// With commit, the file system has just committed its journal, as it does every few seconds. Unsynced files then keep
// their names and lose their content.
func (v *Volume) CutPower(commit bool, kill func() error) error {
	if commit {
		if err := writeSynced(filepath.Join(v.dir, "synced"), rand.Text()); err != nil {
			return fmt.Errorf("volume: commit the journal: %w", err)
		}
	}

	control, content := filepath.Join(v.dir, "unsynced-"+rand.Text()), rand.Text()
	if err := os.WriteFile(control, []byte(content), 0o600); err != nil {
		return fmt.Errorf("volume: write the control file: %w", err)
	}

	if err := errors.Join(v.shutDown(), kill()); err != nil {
		return err
	}
	if err := v.remount(); err != nil {
		return err
	}

	if found, _ := os.ReadFile(control); string(found) == content {
		return fmt.Errorf("volume: the power cut had no effect: the unsynced file %s has survived", control)
	}
	return os.RemoveAll(control)
}

func writeSynced(path, content string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = f.WriteString(content)
	return errors.Join(err, f.Sync(), f.Close())
}

// Writes returns the number of write requests that the device has completed.
func (v *Volume) Writes() (int, error) {
	text, err := os.ReadFile("/sys/block/" + filepath.Base(v.device.Name()) + "/stat")
	if err != nil {
		return 0, fmt.Errorf("volume: %w", err)
	}

	const column = 4
	fields := strings.Fields(string(text))
	if len(fields) <= column {
		return 0, fmt.Errorf("volume: the statistics of %s have no column for writes", v.device.Name())
	}
	return strconv.Atoi(fields[column])
}
