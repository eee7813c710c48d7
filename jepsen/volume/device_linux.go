package volume

import (
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Requests to a file system, from linux/fs.h and linux/ext4.h.
const (
	requestFreeze   = 0xC0045877 // FIFREEZE
	requestThaw     = 0xC0045878 // FITHAW
	requestShutdown = 0x8004587D // EXT4_IOC_SHUTDOWN
	withoutFlush    = 2          // EXT4_GOING_FLAGS_NOLOGFLUSH
)

// busyTimeout bounds the wait for a device that is in use.
const busyTimeout = 30 * time.Second

// whileBusy repeats a call while it returns EBUSY.
func whileBusy(call func() error) error {
	for end := time.Now().Add(busyTimeout); ; time.Sleep(5 * time.Millisecond) {
		if err := call(); !errors.Is(err, unix.EBUSY) || time.Now().After(end) {
			return err
		}
	}
}

// attach returns a new loop device for an image.
func attach(image *os.File) (device *os.File, err error) {
	control, err := os.Open("/dev/loop-control")
	if err != nil {
		return nil, err
	}
	defer func() { _ = control.Close() }()

	config := &unix.LoopConfig{Fd: uint32(image.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
	err = whileBusy(func() error { // another process can take the free device first
		number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return err
		}
		if device, err = os.OpenFile(fmt.Sprintf("/dev/loop%d", number), os.O_RDWR, 0); err != nil {
			return err
		}
		if err := unix.IoctlLoopConfigure(int(device.Fd()), config); err != nil {
			return errors.Join(err, device.Close())
		}
		return nil
	})
	return device, err
}

func (v *Volume) mount() error {
	if err := os.MkdirAll(v.dir, 0o700); err != nil {
		return fmt.Errorf("volume: %w", err)
	}

	// By default, ext4 writes a file before it is renamed over another, which would hide a missing sync.
	const options = "noauto_da_alloc,noinit_itable"
	if err := unix.Mount(v.device.Name(), v.dir, "ext4", unix.MS_NOATIME, options); err != nil {
		return fmt.Errorf("volume: mount %s: %w", v.dir, err)
	}
	return nil
}

// unmount also removes the directory, which detaches the copies of the mount in other namespaces.
func (v *Volume) unmount() error {
	if err := unix.Unmount(v.dir, unix.MNT_DETACH); err != nil {
		return fmt.Errorf("volume: unmount %s: %w", v.dir, err)
	}
	return os.Remove(v.dir)
}

// remount mounts the volume again once the kernel has released the device, and with it the cached files.
func (v *Volume) remount() error {
	if err := v.unmount(); err != nil {
		return err
	}

	err := whileBusy(func() error {
		exclusive, err := os.OpenFile(v.device.Name(), os.O_RDONLY|os.O_EXCL, 0)
		if err != nil {
			return err
		}
		return exclusive.Close()
	})
	if err != nil {
		return fmt.Errorf("volume: a process still uses %s: %w", v.dir, err)
	}
	return whileBusy(v.mount) // a child process that is being started has a copy of the exclusive descriptor
}

// Freeze blocks all writes until Thaw, like fsfreeze.
func (v *Volume) Freeze() error { return v.request("freeze", requestFreeze, 0) }

// Thaw ends Freeze. It does nothing if the volume is not frozen.
func (v *Volume) Thaw() error {
	if err := v.request("thaw", requestThaw, 0); !errors.Is(err, unix.EINVAL) {
		return err
	}
	return nil
}

// shutDown stops the file system without writing its data or its journal.
func (v *Volume) shutDown() error { return v.request("shut down", requestShutdown, withoutFlush) }

// request sends a request to the file system of the volume. On the file system of the machine it would stop all
// programs, so the descriptor that receives it is first verified to be on the volume's own loop device.
func (v *Volume) request(name string, request uint, argument int) error {
	dir, err := os.Open(v.dir)
	if err != nil {
		return fmt.Errorf("volume: %s: %w", name, err)
	}
	defer func() { _ = dir.Close() }()

	var mounted, own unix.Stat_t
	if err := errors.Join(unix.Fstat(int(dir.Fd()), &mounted), unix.Fstat(int(v.device.Fd()), &own)); err != nil {
		return fmt.Errorf("volume: %s %s: %w", name, v.dir, err)
	}
	if mounted.Dev != own.Rdev {
		return fmt.Errorf("volume: %s %s: %w", name, v.dir, errForeign)
	}

	if err := unix.IoctlSetPointerInt(int(dir.Fd()), request, argument); err != nil {
		return fmt.Errorf("volume: %s %s: %w", name, v.dir, err)
	}
	return nil
}
