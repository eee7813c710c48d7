package fileowner

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
	"kernel.org/pub/linux/libs/security/libcap/psx"
)

// systemCall makes a system call on one thread or on all.
type systemCall func(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, errno syscall.Errno)

// capabilities are the arguments of capget and capset.
type capabilities struct {
	header unix.CapUserHeader
	sets   [2]unix.CapUserData
}

const (
	// required has CAP_DAC_READ_SEARCH because only root may pass some parents, such as /var/lib/private of systemd.
	required = 1<<unix.CAP_SETUID | 1<<unix.CAP_SETGID | 1<<unix.CAP_DAC_READ_SEARCH
	// writeAnywhere are the capabilities by which root changes the files of others.
	writeAnywhere = 1<<unix.CAP_CHOWN | 1<<unix.CAP_DAC_OVERRIDE | 1<<unix.CAP_FOWNER | 1<<unix.CAP_FSETID
)

// Run calls fn while the whole process writes files as the user. If that is not possible, it only calls fn.
func (u User) Run(fn func() error) error {
	// With cgo, psx needs /proc to find the threads.
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return fn()
	}
	return u.run(psx.Syscall3, fn)
}

// runOnThread is Run for the calling goroutine alone.
func (u User) runOnThread(fn func() error) error {
	runtime.LockOSThread() // Go starts no other threads from a locked one
	defer runtime.UnlockOSThread()
	return u.run(syscall.RawSyscall, fn)
}

func (u User) run(call systemCall, fn func() error) (err error) {
	original := capabilities{header: unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}}
	if unix.Capget(&original.header, &original.sets[0]) != nil || original.sets[0].Effective&required != required {
		return fn()
	}

	self := User{UID: os.Geteuid(), GID: os.Getegid()}
	defer func() { err = cmp.Or(err, self.assume(call, &original)) }()

	reduced := original
	reduced.sets[0].Effective &^= writeAnywhere
	if err := u.assume(call, &reduced); err != nil {
		return err
	}
	return fn()
}

// assume sets the file system IDs, and then the capabilities, which a change of the IDs resets.
func (u User) assume(call systemCall, c *capabilities) error {
	var pinner runtime.Pinner
	pinner.Pin(c)
	defer pinner.Unpin()

	for _, args := range [][3]uintptr{
		{unix.SYS_SETFSGID, uintptr(u.GID)},
		{unix.SYS_SETFSUID, uintptr(u.UID)},
		{unix.SYS_CAPSET, uintptr(unsafe.Pointer(&c.header)), uintptr(unsafe.Pointer(&c.sets))},
		{unix.SYS_PRCTL, unix.PR_SET_DUMPABLE, 0}, // a change of the IDs can enable core dumps again
	} {
		if _, _, errno := call(args[0], args[1], args[2], 0); errno != 0 {
			return fmt.Errorf("write files as user %s: %w", u, errno)
		}
	}
	return nil
}
