// Package child starts and stops the programs of users.
package child

import (
	"os"
	"os/exec"
	"syscall"
	"time"
)

// KillDelay is the time between SIGTERM and SIGKILL.
const KillDelay = 10 * time.Second

// Process is a running program.
type Process struct {
	command *exec.Cmd
	done    chan struct{}
}

// Start starts a command. Only a process that shares the group of this program can read from the terminal.
func Start(c *exec.Cmd, ownGroup bool) (*Process, error) {
	c.SysProcAttr = Attributes(ownGroup)
	if err := c.Start(); err != nil {
		return nil, err
	}
	p := &Process{command: c, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		_ = c.Wait() // Status reports the result
	}()
	return p, nil
}

// Done is closed when the process has ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Status waits for the process and returns its exit status as a shell does: 128 plus the number of a signal that ended it.
func (p *Process) Status() int {
	<-p.done
	if status, ok := p.command.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return p.command.ProcessState.ExitCode()
}

// Signal sends a signal. Those that end a program also reach its children, since a shell does not pass them on. Others, such as
// SIGHUP, would end children that expect their parent to handle them.
func (p *Process) Signal(s os.Signal) {
	// Both calls fail only if the process has ended, which Done reports.
	if p.command.SysProcAttr.Setpgid && (s == syscall.SIGTERM || s == syscall.SIGINT || s == syscall.SIGKILL) {
		_ = syscall.Kill(-p.command.Process.Pid, s.(syscall.Signal))
	} else {
		_ = p.command.Process.Signal(s)
	}
}

// Stop ends the process and its children, and waits for that.
func (p *Process) Stop() {
	p.Signal(syscall.SIGTERM)
	for deadline := time.Now().Add(KillDelay); p.running(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			p.Signal(syscall.SIGKILL)
			break
		}
	}
	<-p.done
}

// running reports whether the process or a member of its group exists. A shell ends before the program that it started.
func (p *Process) running() bool {
	select {
	case <-p.done:
		return p.command.SysProcAttr.Setpgid && syscall.Kill(-p.command.Process.Pid, 0) == nil
	default:
		return true
	}
}
