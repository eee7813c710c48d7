package sandbox

import (
	"bytes"
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// niceness gives a plugin a third of the weight of a thread of the node. With less, a busy node would wait long for its own hooks.
const niceness = 5

// Missing returns the protections that the kernel lacks: "Landlock", "seccomp" or both.
func Missing() []string {
	var missing []string
	mode, err := unix.PrctlRetInt(unix.PR_GET_SECCOMP, 0, 0, 0, 0)
	if !hasLandlock(mode != 0) {
		missing = append(missing, "Landlock")
	}
	// A kernel with filters fails to read the absent filter, and one without refuses the mode.
	if err != nil || unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, 0, 0, 0) != unix.EFAULT {
		missing = append(missing, "seccomp")
	}
	return missing
}

func hasLandlock(filtered bool) bool {
	if filtered && os.Getenv("INVOCATION_ID") != "" {
		// The filter of a systemd unit can kill the node for the system call.
		modules, err := os.ReadFile("/sys/kernel/security/lsm")
		return err == nil && bytes.Contains(modules, []byte("landlock"))
	}
	_, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	return errno == 0
}

// executable returns the running program, even after an upgrade has replaced its file.
func executable() (string, error) { return "/proc/self/exe", nil }

func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// lowerPriority addresses the process group, because Linux has a priority for each thread.
func lowerPriority(pid int) {
	if own, err := unix.Getpriority(unix.PRIO_PROCESS, 0); err == nil {
		_ = unix.Setpriority(unix.PRIO_PGRP, pid, 20-own+niceness) // fails if the process has exited, which its reader notices
	}
}

func pause(p *os.Process, paused bool) {
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	_ = p.Signal(signal) // as in lowerPriority
}

// cpuTime returns the processor time of all threads of a process.
func cpuTime(pid int) (time.Duration, bool) {
	var t unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|2), &t) // the result of clock_getcpuclockid
	return time.Duration(t.Nano()), err == nil
}

// resident returns the resident memory of a process in bytes, or 0 if it has exited.
func resident(pid int) int {
	var size, pages int
	if statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid)); err == nil {
		_, _ = fmt.Sscan(string(statm), &size, &pages)
	}
	return pages * os.Getpagesize()
}
