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
	"slices"
	"time"

	"github.com/weir-store/weir/internal/timerslack"
	"github.com/weir-store/weir/worker/plugin/frame"
)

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

	clockFactor int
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
	c := &process{cores: &p.cores, clockFactor: p.limits.clockFactor, out: make(chan frame.Frame, 8), in: make(chan frame.Frame)}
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
		err := errors.Join(err1, err2, timerslack.Without(cmd.Start))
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
	case errors.Is(err, ErrOverloaded):
		return err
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

// compile gives the process its module, and returns the machine code for later processes; nil if there is none or too much.
// cached is an earlier result. No code of the module has run when the process sends it, and no input has reached the process.
func (c *process) compile(ctx context.Context, module, cached []byte, limit time.Duration) ([]byte, error) {
	defer c.cores.leave(&c.task)
	if err := c.awaitConfinement(ctx); err != nil {
		return nil, err
	}
	m := c.measure(limit)
	defer m.stop()
	c.send(frame.Cached, cached)
	c.send(frame.Module, module)
	var code []byte
	for size := 0; ; {
		f, err := m.next(ctx)
		switch {
		case err != nil:
			return nil, explainCompilation(err, limit)
		case f.Kind == frame.Code:
			size += len(f.Data)
			if size <= frame.MaxInput {
				code = append(code, f.Data...)
			}
		case f.Kind != frame.Ready:
			return nil, decodeFailure(f.Data)
		case size == 0:
			return cached, nil
		case size > frame.MaxInput:
			return nil, nil
		default:
			return slices.Clone(code), nil // without spare capacity
		}
	}
}

// explainCompilation adds the detail to a Failure of the meter.
func explainCompilation(err error, limit time.Duration) error {
	if failure, ok := errors.AsType[*Failure](err); ok {
		failure.Detail = map[string]string{
			frame.Timeout: fmt.Sprintf("the compilation took longer than %v; make the module smaller", limit),
			frame.Memory:  fmt.Sprintf("the compilation needed more than %d MiB; make the module smaller", maxResident>>20),
			frame.Crashed: "the compiler failed on the module",
		}[failure.Reason]
	}
	return err
}

// settle waits until the process has cleaned up after a run, or kills it.
func (c *process) settle() {
	defer c.cores.leave(&c.task)
	if !c.dirty {
		return
	}
	m := c.measure(BeforeLimit)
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
