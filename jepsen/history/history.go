// Package history records the calls of clients and their results with monotonic timestamps, as
// input for a model checker.
package history

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
)

// Outcome describes how a call ended.
type Outcome string

// Outcomes. Nothing is an error without effect. A call with outcome Unknown may still take effect
// at any later time.
const (
	OK      Outcome = "ok"
	Refused Outcome = "refused"
	Nothing Outcome = "nothing"
	Unknown Outcome = "unknown"
)

// Never is the return time of a call with unknown outcome.
const Never = int64(1) << 62

// Operation is one call of one client. Times are nanoseconds since the start of the recorder.
type Operation[In, Out any] struct {
	Client  int     `json:"client"`
	Call    int64   `json:"call"`
	Return  int64   `json:"return"`
	Input   In      `json:"input"`
	Outcome Outcome `json:"outcome"`
	// Error is the fault that the call returned, if any, and Code its code.
	Error  string     `json:"error,omitempty"`
	Code   fault.Code `json:"code,omitempty"`
	Output Out        `json:"output"`
	Sent
}

// Sent describes the command that was sent for an operation. Its entries in the audit trail have
// the same request id.
type Sent struct {
	// Request is the request id, and Command the operation name; both are empty for a read.
	Request string `json:"request,omitempty"`
	Command string `json:"command,omitempty"`
	// Ended is the outcome of the command over all attempts. The outcome of the operation can
	// differ.
	Ended Outcome `json:"ended,omitempty"`
	// Revision is the newest revision in a response; 0 if there is none.
	Revision uint64 `json:"revision,omitempty"`
}

// carried is the context key of a *note.
type carried struct{}

// note is a Sent that is still changing.
type note struct {
	id   string
	mu   sync.Mutex // guards sent
	sent Sent
}

// Command returns the request id for a command of the operation in the context; empty if there is
// none.
func Command(ctx context.Context, name string) string {
	n, ok := ctx.Value(carried{}).(*note)
	if !ok {
		return ""
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sent.Request, n.sent.Command = n.id, name
	return n.id
}

// Answered records the outcome of an attempt, and the revision in its response.
func Answered(ctx context.Context, command bool, revision uint64, err error) {
	n, ok := ctx.Value(carried{}).(*note)
	if !ok {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if command {
		n.sent.Ended = better(n.sent.Ended, Classify(err))
	}
	if err == nil {
		n.sent.Revision = max(n.sent.Revision, revision)
	}
}

// better combines the outcomes of two attempts of one command. If one is unknown, a rejection of
// the other does not resolve it.
func better(a, b Outcome) Outcome {
	for _, o := range []Outcome{OK, Unknown, Refused} {
		if a == o || b == o {
			return o
		}
	}
	return Nothing
}

// Recorder records the operations of many clients.
type Recorder[In, Out any] struct {
	name  string
	begin time.Time
	calls atomic.Uint64
	mu    sync.Mutex // guards done
	done  []Operation[In, Out]
}

// NewRecorder returns a recorder. Its request ids begin with name.
func NewRecorder[In, Out any](name string) *Recorder[In, Out] {
	return &Recorder[In, Out]{name: name, begin: time.Now()}
}

// Do runs and records a call, which sends at most one command.
func (r *Recorder[In, Out]) Do(ctx context.Context, client int, in In, call func(ctx context.Context) (Out, error)) Outcome {
	n := &note{id: fmt.Sprintf("jepsen-%s-%d", r.name, r.calls.Add(1))}
	ctx = context.WithValue(ctx, carried{}, n)
	o := Operation[In, Out]{Client: client, Input: in, Call: time.Since(r.begin).Nanoseconds()}
	out, err := call(ctx)
	o.Return = time.Since(r.begin).Nanoseconds()
	n.mu.Lock()
	o.Sent = n.sent
	n.mu.Unlock()
	o.Output, o.Outcome = out, Classify(err)
	if err != nil {
		o.Error = err.Error()
		if f, ok := fault.Of(err); ok {
			o.Code = f.Code
		}
	}
	if o.Outcome == Unknown {
		o.Return = Never
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done = append(r.done, o)
	return o.Outcome
}

// Operations returns the recorded operations.
func (r *Recorder[In, Out]) Operations() []Operation[In, Out] {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.done)
}

// Settle resolves operations with unknown outcome. effect returns the revision at which a request
// took effect, if it did. Otherwise the outcome becomes Nothing. An operation that took effect must
// have done so before the first response with its revision or a later one. Settle returns the
// number of resolved operations.
func Settle[In, Out any](ops []Operation[In, Out], effect func(request string) (revision uint64, happened bool)) (found int) {
	var answers []Operation[In, Out]
	for _, o := range ops {
		if o.Revision > 0 && o.Return < Never {
			answers = append(answers, o)
		}
	}
	slices.SortFunc(answers, func(a, b Operation[In, Out]) int { return cmp.Compare(a.Revision, b.Revision) })
	// earliest[i] is the first return time in answers[i:].
	earliest := make([]int64, len(answers)+1)
	earliest[len(answers)] = Never
	for i := len(answers) - 1; i >= 0; i-- {
		earliest[i] = min(earliest[i+1], answers[i].Return)
	}
	for i := range ops {
		o := &ops[i]
		if o.Outcome != Unknown || o.Request == "" {
			continue
		}
		found++
		revision, happened := effect(o.Request)
		if !happened {
			o.Outcome = Nothing
			continue
		}
		from := sort.Search(len(answers), func(i int) bool { return answers[i].Revision >= revision })
		o.Revision, o.Return = revision, max(earliest[from], o.Call)
	}
	return found
}

// Save writes operations to a file, one JSON object per line.
func Save[In, Out any](path string, ops []Operation[In, Out]) (err error) {
	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	e := json.NewEncoder(f)
	for _, o := range ops {
		if err := e.Encode(o); err != nil {
			return fmt.Errorf("history: %w", err)
		}
	}
	return nil
}

// Classify returns the outcome for the error of a call.
func Classify(err error) Outcome {
	if err == nil {
		return OK
	}
	f, ok := fault.Of(err)
	if !ok {
		return Unknown
	}
	info, known := fault.Lookup(f.Code)
	switch {
	case !known, f.Code == fault.OutcomeUnknown, f.Code == fault.Internal, f.Code == fault.HandlerTimeout:
		return Unknown
	case info.Status >= 500, info.Status == 429, info.Status == 408:
		return Nothing
	}
	return Refused
}
