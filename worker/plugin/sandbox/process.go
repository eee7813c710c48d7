package sandbox

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"time"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// stopLimit is the time that a process has to stop a run and to clean up.
const stopLimit = 150 * time.Millisecond

// process is a child that runs host.Main.
type process struct {
	ctx   context.Context // ends when the process is killed or has exited
	kill  context.CancelFunc
	pid   int
	cores *cores
	task  task
	out   chan frame.Frame
	in    chan frame.Frame // closed after the process has exited
	exit  error            // set before in is closed
	dirty bool             // a run has begun, and Ready has not followed yet
	ended bool             // the process has reported the end of that run
}

// start returns a paused process.
func (p *Pool) start(tenant string) (*process, error) {
	command := p.command
	if len(command) == 0 {
		self, err := executable()
		if err != nil {
			return nil, err
		}
		command = []string{self, "plugin-host"}
	}
	c := &process{cores: &p.cores, out: make(chan frame.Frame, 8), in: make(chan frame.Frame)}
	c.ctx, c.kill = context.WithCancel(p.ctx)
	cmd := exec.CommandContext(c.ctx, command[0], command[1:]...)
	cmd.Env, cmd.SysProcAttr = []string{}, attributes()
	if len(p.command) == 0 {
		cmd.Args[0] = os.Args[0] // for lists of processes
	}
	started := make(chan error)
	p.running.Go(func() {
		// Linux kills the child when the thread that started it ends, so no other goroutine may get this thread.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(c.in)
		defer c.kill()
		stdin, err1 := cmd.StdinPipe()
		stdout, err2 := cmd.StdoutPipe()
		err := errors.Join(err1, err2, cmd.Start())
		started <- err
		if err != nil {
			return
		}
		p.running.Go(func() { c.write(stdin) })
		read := make(chan struct{})
		go func() { c.read(stdout); close(read) }() // a goroutine with a locked thread wakes more slowly
		<-read
		c.kill()
		c.exit = cmd.Wait()
	})
	if err := <-started; err != nil {
		return nil, err
	}
	c.pid = cmd.Process.Pid
	c.task = task{tenant: tenant, pause: func(paused bool) { pause(cmd.Process, paused) }}
	lowerPriority(c.pid)
	c.task.pause(true)
	return c, nil
}

func (c *process) read(stdout io.Reader) {
	for in := bufio.NewReader(stdout); ; {
		f, err := frame.Read(in, MaxOutput)
		if err != nil {
			return
		}
		select {
		case c.in <- f:
		case <-c.ctx.Done():
			return
		}
	}
}

func (c *process) write(stdin io.Writer) {
	for {
		select {
		case f := <-c.out:
			if frame.Write(stdin, f) != nil {
				return // read notices the end of the process
			}
		case <-c.ctx.Done():
			return
		}
	}
}

// send never waits. Only a process that violates the protocol lets the queue fill.
func (c *process) send(kind frame.Kind, data []byte) {
	select {
	case c.out <- frame.Frame{Kind: kind, Data: data}:
	default:
		c.kill()
	}
}

// awaitConfinement returns nil when the process is ready for the module. No error is the plugin's fault.
func (c *process) awaitConfinement(ctx context.Context) error {
	m := c.measure(CompileLimit)
	defer m.stop()
	switch f, err := m.next(ctx); {
	case ctx.Err() != nil:
		return ctx.Err()
	case f.Kind == frame.Failed:
		return errors.New("confine the process of the plugin: " + decodeFailure(f.Data).Detail)
	case err != nil || f.Kind != frame.Ready:
		c.kill()
		for range c.in { // waits for the exit status
		}
		return fmt.Errorf("the process of the plugin did not start; allow the node the system calls of seccomp and Landlock: %w", c.exit)
	}
	return nil
}

func (c *process) compile(ctx context.Context, module []byte, limit time.Duration) error {
	defer c.cores.leave(&c.task)
	if err := c.awaitConfinement(ctx); err != nil {
		return err
	}
	m := c.measure(limit)
	defer m.stop()
	c.send(frame.Module, module)
	f, err := m.next(ctx)
	if failure, ok := errors.AsType[*Failure](err); ok {
		failure.Detail = map[string]string{
			frame.Timeout: fmt.Sprintf("the compilation took longer than %v; make the module smaller", limit),
			frame.Memory:  fmt.Sprintf("the compilation needed more than %d MiB; make the module smaller", maxResident>>20),
			frame.Crashed: "the compiler failed on the module",
		}[failure.Reason]
	}
	if err == nil && f.Kind != frame.Ready {
		return decodeFailure(f.Data)
	}
	return err
}

// settle makes the process ready for the next run, or kills it. It stops a run that has not ended.
func (c *process) settle(limit time.Duration) {
	defer c.cores.leave(&c.task)
	if !c.dirty {
		return
	}
	if c.ended {
		limit = max(limit, BeforeLimit) // no code of the module runs any more
	} else {
		c.send(frame.Stop, nil)
	}
	m := c.measure(limit)
	defer m.stop()
	for c.dirty {
		f, err := m.next(c.ctx)
		if err != nil {
			c.kill()
			return
		}
		c.dirty = f.Kind != frame.Ready
	}
}
