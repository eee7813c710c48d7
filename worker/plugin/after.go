package plugin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/transport/wire"
	"github.com/weir-store/weir/worker/plugin/sandbox"
	"github.com/weir-store/weir/worker/runner"
)

// Request is a line of an after-hook. It has either Call or HTTP.
type Request struct {
	Call  string       `json:"call"`
	Input op.JSON      `json:"input"`
	HTTP  *HTTPRequest `json:"http"`
}

// ParseRequest returns the request in a line.
func ParseRequest(line []byte) (r Request, _ *fault.Fault) {
	f := op.ParseInto(line, &r)
	if f == nil && (r.Call == "") == (r.HTTP == nil) {
		f = fault.New(fault.MalformedRequest, "a request has either the member call or the member http; write other output to the standard error")
	}
	return r, f
}

// afterRun is one run of an after-hook.
type afterRun struct {
	*Runtime
	plugin *integrations.Row
	event  *events.Event
	// commands is the number of commands so far.
	commands int
	// sent has the values of the secrets that were used, with their forms, which no response may contain.
	sent map[string][]string
	// interrupted is the code of the first fault after which a call could still succeed.
	interrupted fault.Code
}

// RunAfter runs an after-hook, and returns its log and why it failed. A run also fails if one of its calls could not be decided, since
// the program might ignore that.
func (r *Runtime) RunAfter(ctx context.Context, p *integrations.Row, event *events.Event, input []byte) (log []byte, failure string) {
	a := &afterRun{Runtime: r, plugin: p, event: event, sent: map[string][]string{}}
	var serving sync.Mutex // the sandbox does not wait for a request that outlasts the run
	result, err := r.run(ctx, "after", sandbox.Run{Module: r.module(p), Input: input, Serve: func(ctx context.Context, line []byte) []byte {
		serving.Lock()
		defer serving.Unlock()
		return a.serve(ctx, line)
	}})
	serving.Lock()
	defer serving.Unlock()
	switch f, failed := errors.AsType[*sandbox.Failure](err); {
	case failed && f.Reason == "exit":
		failure = "exit status " + strconv.Itoa(f.ExitStatus)
	case failed:
		failure = f.Reason
	case err != nil:
		failure = string(fault.DependencyUnavailable)
		if ctx.Err() == nil {
			r.config.Log.Warn("failed to run a plugin", "plugin", p.ID, "error", err)
		}
	case a.interrupted != "":
		failure = "a call failed with " + string(a.interrupted)
	}
	return result.Log, failure
}

// serve returns the result of a request, or its problem document.
func (a *afterRun) serve(ctx context.Context, line []byte) []byte {
	var result []byte
	err := runner.Recover(func() (err error) {
		switch request, f := ParseRequest(line); {
		case f != nil:
			return f
		case request.HTTP != nil:
			result, err = a.send(ctx, request.HTTP)
		default:
			result, err = a.call(ctx, &request)
		}
		return err
	})
	if err == nil {
		return result
	}
	problem, err := wire.Problem(fault.InternalOf(err), "")
	if err != nil {
		return []byte(`{"code":"internal","status":500}`)
	}
	return bytes.TrimSpace(problem)
}

// newCall returns a call of the plugin, whose audit entries are children of the event's entry.
func (a *afterRun) newCall(name string, input op.JSON, by uint64) *op.Call {
	return &op.Call{
		Op: name, Input: input, Proof: &op.Proof{Principal: a.plugin.PrincipalID(), Credential: a.plugin.ID, Rotation: by},
		Trace: op.Trace{ParentID: a.event.Entry.ID}, RequestID: string(a.event.ID), Address: "0.0.0.0:0", // with an address, rate limits apply
	}
}

// do runs a call, and notes a fault that is not a decision about it.
func (a *afterRun) do(ctx context.Context, call *op.Call) (*op.Reply, error) {
	reply, err := a.Store.Run(ctx, call)
	if err != nil {
		if f := fault.InternalOf(err); f.Status() >= http.StatusInternalServerError || f.Code == fault.RateLimited || f.Code == fault.APIKeyInvalid {
			a.interrupted = cmp.Or(a.interrupted, f.Code)
		}
	}
	return reply, err
}

// leading reads the state as the leader, and notes an error that is not a refusal by read.
func (a *afterRun) leading(ctx context.Context, read func(*op.View) error) error {
	err := a.Store.Leading(ctx, read)
	if f, refused := fault.Of(err); err != nil && (!refused || f.Status() >= http.StatusInternalServerError) {
		a.interrupted = cmp.Or(a.interrupted, fault.NoLeader)
	}
	return err
}

func (a *afterRun) call(ctx context.Context, r *Request) ([]byte, error) {
	if r.Input == nil {
		r.Input = op.JSON("{}")
	}
	call := a.newCall(r.Call, r.Input, apikey.ByProgram)
	err := a.leading(ctx, func(v *op.View) error {
		switch o, ok := v.Catalog.Lookup(r.Call); {
		case !ok || o.Internal:
			return fault.New(fault.NotFound, "the operation does not exist; call takes a name such as object.create")
		case o.Kind == op.KindCommand:
			a.commands++
			call.RequestID += "/" + strconv.Itoa(a.commands)
			call.IdempotencyKey = string(a.plugin.ID) + "/" + call.RequestID
			return a.checkNotForgotten(v, call.RequestID)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	reply, err := a.do(ctx, call)
	switch {
	case err != nil:
		return nil, err
	case reply.Raw != nil:
		return op.Marshal(map[string]string{"content_type": reply.Raw.ContentType, "body": string(reply.Raw.Body)})
	case len(reply.Output) == 0:
		return []byte("{}"), nil
	}
	return reply.Output, nil
}

// remembered is a little less than the time for which the results of idempotency keys are stored.
const remembered = 23 * state.Hour

// checkNotForgotten returns a fault if an earlier run has made a command so long ago that its idempotency key may have expired.
func (a *afterRun) checkNotForgotten(v *op.View, request string) error {
	if v.Time < a.event.Time+remembered {
		return nil
	}
	for sequence := range audit.Children(v, a.event.Entry.Sequence) {
		e, ok := audit.EntryAt(v, sequence)
		if !ok || e.CredentialID != a.plugin.ID || e.RequestID != request || e.Outcome != chain.OK {
			continue
		}
		if at, f := state.ParseLoggedTime(e.Timestamp); f != nil || v.Time >= at+remembered {
			return fault.New(fault.AlreadyExists, "a run for this event has made this command a day ago or earlier, and its result is not stored any more")
		}
	}
	return nil
}
