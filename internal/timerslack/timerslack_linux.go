package timerslack

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	"kernel.org/pub/linux/libs/security/libcap/psx"
)

// original is the slack in nanoseconds before the first Set, and 0 until then.
var original atomic.Int64

// Set sets the slack of all threads, and so of those that they start later.
func Set(slack time.Duration) error {
	before, err := ofThread()
	if err != nil {
		return err
	}
	original.CompareAndSwap(0, int64(before))
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(slack), 0)
	if errno == unix.ENOTSUP { // the program is linked with the C library
		// psx finds the threads in /proc, and kills the process if it cannot.
		if self, err := os.Readlink("/proc/self"); err != nil || self != strconv.Itoa(os.Getpid()) {
			return errors.New("timerslack: /proc does not list this process")
		}
		_, _, errno = psx.Syscall3(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(slack), 0)
	}
	if errno != 0 {
		return fmt.Errorf("timerslack: set for all threads: %w", errno)
	}
	return nil
}

// Without calls fn on a thread that has the original slack. A child process inherits the slack of the thread that starts it.
func Without(fn func() error) error {
	if original.Load() == 0 {
		return fn()
	}
	runtime.LockOSThread() // Go starts no other threads from a locked one
	defer runtime.UnlockOSThread()
	slack, err := ofThread()
	if err != nil {
		return err
	}
	if err := setThread(time.Duration(original.Load())); err != nil {
		return err
	}
	defer func() { _ = setThread(slack) }() // the same call has just succeeded
	return fn()
}

func ofThread() (time.Duration, error) {
	slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err != nil {
		return 0, fmt.Errorf("timerslack: get: %w", err)
	}
	return time.Duration(slack), nil
}

func setThread(slack time.Duration) error {
	if err := unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(slack), 0, 0, 0); err != nil {
		return fmt.Errorf("timerslack: set: %w", err)
	}
	return nil
}
