//go:build !linux

package sandbox

import (
	"os"
	"syscall"
	"time"
)

// Missing returns the protections that the kernel lacks. Only Linux has them. Other systems also lack turns and the limit of
// resident memory, so they are for development.
func Missing() []string { return []string{"Landlock", "seccomp"} }

func executable() (string, error)       { return os.Executable() }
func attributes() *syscall.SysProcAttr  { return nil }
func lowerPriority(int)                 {}
func pause(*os.Process, bool)           {}
func cpuTime(int) (time.Duration, bool) { return 0, false }
func resident(int) int                  { return 0 }
