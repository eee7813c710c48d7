package fsm

import (
	"fmt"
	"runtime"
	"strings"

	"github.com/weir-store/weir/core/state"
)

// Defect describes an operation that failed because of a bug. The command is rejected and
// changes nothing, on all replicas alike.
type Defect struct { //nolint:errname // used as fsm.Defect, like fault.Fault
	Operation string
	Cause     error
}

func (d *Defect) Error() string { return d.Operation + ": " + d.Cause.Error() }

func (d *Defect) Unwrap() error { return d.Cause }

// panicError converts a recovered panic of an operation to an error. If the engine caused it,
// it panics again: only this node is damaged, and the other replicas succeed.
func panicError(p any) error {
	if _, broken := p.(*state.EngineError); broken {
		panic(p)
	}
	pcs := make([]uintptr, 256)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(1, pcs)])
	at, below := "", false // the frame below the panic is its cause
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		switch {
		case !below:
			below = f.Function == "runtime.gopanic"
		case strings.Contains(f.Function, "/fsm.(*Machine).run"), strings.HasSuffix(f.Function, "/fsm.Rehearse"):
			more = false
		case strings.Contains(f.Function, "/weir/storage"):
			panic(p)
		case at == "" && !strings.HasPrefix(f.Function, "runtime."):
			at = fmt.Sprintf("%s:%d", f.Function[strings.LastIndexByte(f.Function, '/')+1:], f.Line)
		}
	}
	if e, ok := p.(runtime.Error); ok {
		return fmt.Errorf("panic in %s: %w", at, e)
	}
	return fmt.Errorf("panic in %s: %T", at, p) // the value may contain input of the caller
}
