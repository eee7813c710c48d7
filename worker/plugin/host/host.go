// Package host is the child process that compiles and runs the module of one plugin. Package sandbox starts and controls it.
package host

import (
	"bufio"
	"encoding/json"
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
	// The node counts a process as one core. Go cannot preempt the code of a module, so with a second processor the garbage
	// collector would also spin while it waits for that code.
	runtime.GOMAXPROCS(1)
	debug.SetMemoryLimit(384 << 20)              // the node kills the process at 512 MiB
	signal.Ignore(os.Interrupt, syscall.SIGTERM) // a node that is stopping still runs hooks for its last requests
	in := bufio.NewReader(input())
	if err := confine(); err != nil {
		fail(&frame.Failure{Reason: frame.Crashed, Detail: err.Error()})
		return 1
	}
	send(frame.Ready, nil)
	cached, err := frame.Read(in, frame.MaxInput)
	if err != nil || cached.Kind != frame.Cached {
		return 1
	}
	module, err := frame.Read(in, frame.MaxInput)
	if err != nil || module.Kind != frame.Module {
		return 1
	}
	p, err := compile(module.Data, &codeCache{cached: cached.Data, keep: func(part []byte) { send(frame.Code, part) }})
	if err != nil {
		fail(&frame.Failure{Reason: frame.InvalidModule, Detail: firstLine(err)})
		return 1
	}
	debug.SetGCPercent(20) // most of the heap is the linear memory, which is never garbage
	debug.FreeOSMemory()
	send(frame.Ready, nil)

	for {
		f, err := frame.Read(in, frame.MaxInput)
		if err != nil {
			return 0
		}
		r := newRun(f, in)
		if failure := p.execute(r); failure != nil {
			fail(failure)
		} else {
			send(frame.Done, r.stdout)
		}
		p.memory.reset()
		send(frame.Ready, nil)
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
