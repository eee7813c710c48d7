package host

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/sys"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// resolution is the step of a module's clocks. Finer clocks would make it easier to observe other processes through caches.
const resolution = time.Millisecond

// run is the input and output of one instance.
type run struct {
	node    io.Reader // the frames of the node
	stopped bool
	after   bool

	stdin    *bytes.Buffer
	stdout   []byte // of an after-hook, only the incomplete line
	written  int    // to both outputs
	logged   int
	requests int
	exceeded string // the reason, if the run reached a limit
}

func newRun(f frame.Frame, node io.Reader) *run {
	return &run{node: node, after: f.Kind == frame.After, stdin: bytes.NewBuffer(append(f.Data, '\n'))}
}

// start runs a new instance. Nothing in this process can interrupt its code; the node ends the process instead.
func (p *program) start(config wazero.ModuleConfig) error {
	ctx := context.Background()
	instance, err := p.instantiate(ctx, config)
	if err != nil {
		return err
	}
	defer func() { _ = instance.Close(ctx) }() // it has no files
	if start := instance.ExportedFunction(startExport); start != nil {
		if _, err := start.Call(ctx); err != nil {
			return err
		}
	}
	_, err = instance.ExportedFunction("_start").Call(ctx)
	return err
}

// execute runs the module, and returns nil if it exits with 0.
func (p *program) execute(r *run) *frame.Failure {
	err := p.start(r.config())
	exit, exited := errors.AsType[*sys.ExitError](err)
	succeeded := err == nil || exited && exit.ExitCode() == 0
	if succeeded && r.after {
		r.request(r.stdout)
		r.stdout = nil
	}
	switch {
	case r.exceeded != "":
		return &frame.Failure{Reason: r.exceeded}
	case succeeded:
		return nil
	case p.memory.refused:
		return &frame.Failure{Reason: frame.Memory}
	case exited:
		return &frame.Failure{Reason: frame.Exit, ExitStatus: int(exit.ExitCode())}
	}
	return &frame.Failure{Reason: frame.Trap, Detail: firstLine(err)}
}

// config gives the instance its pipes, clocks and random numbers, and nothing else.
func (r *run) config() wazero.ModuleConfig {
	start := time.Now()
	return wazero.NewModuleConfig().
		WithStdin(r.stdin).WithStdout(writer{r, r.print}).WithStderr(writer{r, r.log}).
		WithRandSource(rand.Reader).
		WithWalltime(func() (int64, int32) {
			now := time.Now().Truncate(resolution)
			return now.Unix(), int32(now.Nanosecond())
		}, sys.ClockResolution(resolution)).
		WithNanotime(func() int64 {
			return int64(time.Since(start).Truncate(resolution) + resolution) // Go's runtime refuses a clock that reads 0
		}, sys.ClockResolution(resolution)).
		WithNanosleep(func(ns int64) {
			r.call(frame.Sleep, binary.AppendVarint(nil, ns))
			r.exitIfEnded()
		})
}

// writer is an output of the instance.
type writer struct {
	run   *run
	write func([]byte)
}

func (w writer) Write(data []byte) (int, error) {
	w.run.written += len(data)
	if w.run.written > frame.MaxOutput {
		w.run.exceeded = frame.Output
	} else {
		w.write(data)
	}
	w.run.exitIfEnded()
	return len(data), nil
}

// exitIfEnded leaves the instance from within a WASI function, in the way of proc_exit.
func (r *run) exitIfEnded() {
	if r.exceeded != "" || r.stopped {
		panic(sys.NewExitError(1))
	}
}

func (r *run) print(data []byte) {
	for line := range bytes.Lines(data) {
		r.stdout = append(r.stdout, line...)
		if r.after && line[len(line)-1] == '\n' {
			r.request(r.stdout)
			r.stdout = r.stdout[:0]
		}
	}
}

// log sends the standard error at once, so that the node has it even if it kills the process.
func (r *run) log(data []byte) {
	if data = data[:min(len(data), frame.MaxLog-r.logged)]; len(data) > 0 {
		r.logged += len(data)
		send(frame.Log, data)
	}
}

// request waits for the reply and adds it to the standard input. So a read never has to wait.
func (r *run) request(line []byte) {
	if line = bytes.TrimSpace(line); len(line) == 0 {
		return
	}
	r.requests++
	if r.requests > frame.MaxRequests {
		r.exceeded = frame.Requests
		return
	}
	r.stdin.Write(r.call(frame.Request, line))
	r.stdin.WriteByte('\n')
}

// call returns the reply of the node, or nil if the run was stopped.
func (r *run) call(kind frame.Kind, data []byte) []byte {
	if r.stopped {
		return nil
	}
	send(kind, data)
	reply, err := frame.Read(r.node, frame.MaxInput)
	r.stopped = err != nil || reply.Kind != frame.Reply
	return reply.Data
}
