package terminal

import (
	"os"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// Controlling reports whether this program has a controlling terminal, and whether its process group is in the foreground there.
// The standard input does not show that: a program in a pipeline prompts on /dev/tty.
func Controlling() (attached, foreground bool) {
	tty, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return false, false
	}
	defer unix.Close(tty) //nolint:errcheck // nothing is written
	group, err := unix.IoctlGetInt(tty, unix.TIOCGPGRP)
	return true, err == nil && group == unix.Getpgrp()
}

// SaveModes returns a function that restores the modes of the terminal, which a process that is killed at a prompt leaves changed.
// It has no effect in a pipeline or in the background, where the modes belong to other programs.
func SaveModes() (restore func()) {
	owned := func() bool {
		_, foreground := Controlling()
		return foreground && Is(os.Stdout)
	}
	modes, err := term.GetState(unix.Stdin)
	saved := err == nil && owned()
	return func() {
		if saved && owned() {
			_ = term.Restore(unix.Stdin, modes) // it fails only if the terminal is closed
		}
	}
}
