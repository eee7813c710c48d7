package child

import "syscall"

// Attributes returns the attributes of a process that is killed if this program dies. In its own group, signals can reach its children.
func Attributes(ownGroup bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: ownGroup, Pdeathsig: syscall.SIGKILL}
}
