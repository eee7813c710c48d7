package child

import (
	"slices"
	"syscall"
)

// Tree contains the IDs of processes, parents first. A negative ID is a process group.
type Tree []int

// TreeOf returns the group that a process leads, and its descendants in other groups.
func TreeOf(leader int) Tree { return descendants(children(), []int{leader}).withGroup(leader) }

func descendants(children map[int][]int, t Tree) Tree {
	for i := 0; i < len(t); i++ {
		t = append(t, children[t[i]]...)
		delete(children, t[i]) // reused IDs could form a cycle
	}
	return t
}

// withGroup replaces the members of a group by the group, so that each process gets a signal once.
func (t Tree) withGroup(group int) Tree {
	return append(Tree{-group}, slices.DeleteFunc(t, func(pid int) bool {
		own, err := syscall.Getpgid(pid)
		return err == nil && own == group
	})...)
}

// Signal sends a signal, and reports whether a process has received it. Stopped processes are continued to handle SIGTERM.
func (t Tree) Signal(s syscall.Signal) (received bool) {
	for _, pid := range t {
		received = syscall.Kill(pid, s) == nil || received
	}
	if s == syscall.SIGTERM {
		t.Signal(syscall.SIGCONT)
	}
	return received
}
