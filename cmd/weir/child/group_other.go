//go:build !linux

package child

import "syscall"

// HideProcess has an effect only on Linux.
func HideProcess() error { return nil }

// Attributes returns the attributes of a process. In its own group, signals can reach its children.
func Attributes(ownGroup bool) *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: ownGroup} }
