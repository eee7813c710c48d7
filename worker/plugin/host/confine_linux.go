package host

import (
	"fmt"
	"os"
	"runtime"

	seccomp "github.com/elastic/go-seccomp-bpf"
	"github.com/landlock-lsm/go-landlock/landlock"
	"golang.org/x/sys/unix"
)

// allowed lists the system calls of Go's runtime, and of the C library in builds with cgo. None opens a file or reaches another process.
var allowed = []string{
	"read", "write", "close", "epoll_ctl", "epoll_pwait",
	"mmap", "munmap", "mprotect", "madvise", "brk",
	"futex", "sched_yield", "nanosleep", "clock_nanosleep", "clock_gettime", "getrandom", "getpid", "gettid",
	"rt_sigaction", "rt_sigprocmask", "rt_sigreturn", "sigaltstack", "restart_syscall",
	"rseq", "set_robust_list", "sched_getaffinity", "exit", "exit_group",
}

// input returns the standard input as a file that Go's poller serves. A blocking read would hold the only processor of the runtime.
func input() *os.File {
	_ = unix.SetNonblock(0, true) // a blocking file is only slower
	return os.NewFile(0, "stdin")
}

// confine applies the protections that the kernel has to all threads.
func confine() error {
	// If the machine runs out of memory, the kernel ends plugins before the node. Without /proc, the node's score applies.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	// A core dump would contain the input of hooks.
	if err := unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}); err != nil {
		return fmt.Errorf("disable core dumps: %w", err)
	}
	if err := denyFiles(); err != nil {
		return fmt.Errorf("apply Landlock: %w", err)
	}
	return denySystemCalls()
}

func denyFiles() error { return landlock.V7.BestEffort().Restrict() }

func denySystemCalls() error {
	if !seccomp.Supported() {
		return nil
	}
	runtime.LockOSThread() // no_new_privs and the filter must be set by the same thread
	defer runtime.UnlockOSThread()
	return seccomp.LoadFilter(seccomp.Filter{NoNewPrivs: true, Flag: seccomp.FilterFlagTSync, Policy: seccomp.Policy{
		DefaultAction: seccomp.ActionErrno,
		Syscalls: []seccomp.SyscallGroup{
			// A filter cannot read the flags of clone3. After ENOSYS, the C library uses clone.
			{Action: seccomp.ActionErrno | seccomp.Action(unix.ENOSYS), Names: []string{"clone3"}},
			// Keep these conditions last and in this order: after a mismatch, the library compares the argument with later call numbers.
			{Action: seccomp.ActionAllow, Names: allowed, NamesWithCondtions: []seccomp.NameWithConditions{
				{Name: "tgkill", Conditions: seccomp.ArgumentConditions{{Operation: seccomp.Equal, Value: uint64(os.Getpid())}}},
				{Name: "clone", Conditions: seccomp.ArgumentConditions{{Operation: seccomp.BitsSet, Value: unix.CLONE_THREAD}}},
			}},
		},
	}})
}
