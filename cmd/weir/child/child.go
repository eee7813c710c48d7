// Package child starts and stops the programs of users, together with the processes that these start.
package child

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"
)

// KillDelay is the time between SIGTERM and SIGKILL.
const KillDelay = 10 * time.Second

// Process is a running program. Only one can exist at a time, because it waits for all children of this program.
type Process struct {
	pid      int
	ownGroup bool
	// others are the children that this program had before, for example from a shell that it has replaced.
	others []int
	done   chan struct{}
	status syscall.WaitStatus
}

// Start starts a command whose input and output are files. Only a process that shares the group of this program can use its terminal.
func Start(c *exec.Cmd, ownGroup bool) (*Process, error) {
	p := &Process{ownGroup: ownGroup, others: children()[os.Getpid()], done: make(chan struct{})}
	c.SysProcAttr = Attributes()
	c.SysProcAttr.Setpgid = p.ownGroup
	adoptOrphans()
	if err := c.Start(); err != nil {
		return nil, err
	}
	p.pid = c.Process.Pid
	go func() {
		defer close(p.done)
		for {
			if pid, err := syscall.Wait4(-1, &p.status, 0, nil); pid == p.pid || errors.Is(err, syscall.ECHILD) {
				return
			}
		}
	}()
	return p, c.Process.Release()
}

// Done is closed when the process has ended.
func (p *Process) Done() <-chan struct{} { return p.done }

func (p *Process) ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Status waits for the process and returns its exit status as a shell does: 128 plus the number of a signal that ended it.
func (p *Process) Status() int {
	<-p.done
	if p.status.Signaled() {
		return 128 + int(p.status.Signal())
	}
	return p.status.ExitStatus()
}

// Signal sends a signal. Those that end a program also reach its descendants, since a shell does not pass them on. Others, such as
// SIGHUP, would end descendants that expect their parent to handle them.
func (p *Process) Signal(s syscall.Signal) {
	if s == syscall.SIGTERM || s == syscall.SIGINT {
		p.tree().Signal(s)
	} else if !p.ended() {
		Tree{p.pid}.Signal(s)
	}
}

// Wait waits until the process and its descendants have ended, and kills them after KillDelay.
func (p *Process) Wait() {
	var signal syscall.Signal // 0 only tests for existence
	for deadline := time.Now().Add(KillDelay); p.tree().Signal(signal); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			signal = syscall.SIGKILL
		}
		for reaped := p.ended(); reaped; {
			pid, _ := syscall.Wait4(-1, nil, syscall.WNOHANG, nil) // it fails if no child is left
			reaped = pid > 0
		}
	}
	<-p.done
}

// tree returns the process and its descendants, including the orphans that this program has adopted.
func (p *Process) tree() Tree {
	all := children()
	roots := slices.DeleteFunc(all[os.Getpid()], func(pid int) bool { return pid == p.pid || slices.Contains(p.others, pid) })
	if !p.ended() {
		roots = append(roots, p.pid)
	}
	if p.ownGroup {
		return descendants(all, roots).withGroup(p.pid)
	}
	return descendants(all, roots)
}
