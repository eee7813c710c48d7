package work

import "syscall"

// ownGroup starts a process in its own group, so that signals reach its children. It is killed if the worker dies, because
// another worker then runs its job.
func ownGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
