// Package host is the child process that compiles and runs the module of one plugin. Package sandbox starts and controls it.
package host

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// Command is the hidden command of weir that calls Main.
const Command = "plugin-host"

// Main serves one module over the standard input and output until the input ends, and returns the exit status.
func Main() int {
	runtime.GOMAXPROCS(1)                        // the node counts a process as one core
	debug.SetMemoryLimit(384 << 20)              // the node kills the process at 512 MiB
	signal.Ignore(os.Interrupt, syscall.SIGTERM) // a node that is stopping still runs hooks for its last requests
	in := input()
	if err := confine(); err != nil {
		fail(&frame.Failure{Reason: frame.Crashed, Detail: err.Error()})
		return 1
	}
	send(frame.Ready, nil)
	first, err := frame.Read(in, frame.MaxInput)
	if err != nil || first.Kind != frame.Module {
		return 1
	}
	p, err := compile(first.Data)
	if err != nil {
		fail(&frame.Failure{Reason: frame.InvalidModule, Detail: firstLine(err)})
		return 1
	}
	debug.SetGCPercent(20) // most of the heap is the linear memory, which is never garbage
	debug.FreeOSMemory()
	send(frame.Ready, nil)

	runs := make(chan *run)
	go receive(bufio.NewReader(in), runs)
	for r := range runs {
		if failure := p.execute(r); failure != nil {
			fail(failure)
		} else {
			send(frame.Done, r.stdout)
		}
		p.memory.reset()
		send(frame.Ready, nil)
	}
	return 0
}

// receive reads the frames of the node. It stops the current run and closes runs when the input ends.
func receive(in io.Reader, runs chan<- *run) {
	defer close(runs)
	current := newRun(frame.Frame{})
	for {
		f, err := frame.Read(in, frame.MaxInput)
		switch {
		case err != nil:
			current.cancel()
			return
		case f.Kind == frame.Stop:
			current.cancel()
		case f.Kind == frame.Reply:
			current.replies <- f.Data
		default:
			current = newRun(f)
			runs <- current
		}
	}
}

// send ends the process if the node is gone.
func send(kind frame.Kind, data []byte) {
	if frame.Write(os.Stdout, frame.Frame{Kind: kind, Data: data}) != nil {
		os.Exit(1)
	}
}

func fail(f *frame.Failure) {
	data, _ := json.Marshal(f) // strings and numbers cannot fail
	send(frame.Failed, data)
}
