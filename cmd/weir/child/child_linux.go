package child

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// HideProcess keeps other processes of the user from reading the environment, the memory and the open files of this program in /proc.
func HideProcess() error { return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }

// Attributes returns the attributes of a process that is killed if this program dies.
func Attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// adoptOrphans makes this program the parent of descendants whose own parent ends, so that it still finds them.
func adoptOrphans() {
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // the command can run in a sandbox that refuses it
}

// children returns the IDs of all processes by the ID of their parent.
func children() map[int][]int {
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil // /proc is missing, or has the IDs of another namespace
	}
	all := map[int][]int{}
	entries, _ := os.ReadDir("/proc") // it returns those before an error
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile("/proc/" + e.Name() + "/stat") // empty if the process has ended
		var state string
		var parent int
		// The name of the program, in parentheses, can contain any character.
		if _, err := fmt.Sscan(string(stat[bytes.LastIndexByte(stat, ')')+1:]), &state, &parent); err == nil {
			all[parent] = append(all[parent], pid)
		}
	}
	return all
}
