package child

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// HideProcess keeps other processes of the user from reading the environment, the memory and the open files of this program in /proc.
func HideProcess() error { return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }

// Attributes returns the attributes of a process that is killed if this program dies. In its own group, signals can reach its children.
func Attributes(ownGroup bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: ownGroup, Pdeathsig: syscall.SIGKILL}
}
