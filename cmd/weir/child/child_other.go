//go:build !linux

package child

import "syscall"

// HideProcess has an effect only on Linux.
func HideProcess() error { return nil }

// Attributes returns the attributes of a process.
func Attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{} }

func adoptOrphans() {}

// children is empty, so that signals reach descendants only through a process group.
func children() map[int][]int { return nil }
