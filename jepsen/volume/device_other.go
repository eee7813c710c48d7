//go:build !linux

package volume

import (
	"errors"
	"os"
)

var errNotLinux = errors.New("volumes require Linux")

func attach(*os.File) (*os.File, error) { return nil, errNotLinux }

func (*Volume) mount() error { return errNotLinux }

func (*Volume) unmount() error { return errNotLinux }

func (*Volume) remount() error { return errNotLinux }

func (*Volume) shutDown() error { return errNotLinux }

// Freeze requires Linux.
func (*Volume) Freeze() error { return errNotLinux }

// Thaw requires Linux.
func (*Volume) Thaw() error { return errNotLinux }
