//go:build !linux

package nemesis

import (
	"errors"
	"os/exec"
)

func killWithParent(*exec.Cmd) {}

func mount(string, int64) error { return errors.New("small disks require Linux") }

func resize(string, int64) error { return errors.New("small disks require Linux") }

func unmount(string) error { return nil }

func allocate(string) error { return errors.New("volumes require Linux") }
