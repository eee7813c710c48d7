//go:build !linux

package child

import "syscall"

// Attributes returns the attributes of a process. In its own group, signals can reach its children.
func Attributes(ownGroup bool) *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: ownGroup} }
