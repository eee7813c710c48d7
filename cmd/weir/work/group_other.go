//go:build !linux

package work

import "syscall"

// ownGroup starts a process in its own group, so that signals reach its children.
func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
