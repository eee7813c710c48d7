package plugin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
	"github.com/weir-store/weir/worker/plugin/sandbox"
	"github.com/weir-store/weir/worker/runner"
)

// Request is a line of an after-hook. It has either Call or HTTP.
type Request struct {
	Call  string  `json:"call"`
	Input op.JSON `json:"input"`
	// Key identifies a command among the runs for an event, in place of its targets.
	Key  string       `json:"key" op:"max=256"`
	HTTP *HTTPRequest `json:"http"`
}

// ParseRequest returns the request in a line.
func ParseRequest(line []byte) (r Request, _ *fault.Fault) {
	f := op.ParseInto(line, &r)
	if f == nil && (r.Call == "") == (r.HTTP == nil) {
		f = fault.New(fault.MalformedRequest, "a request has either the field call or the field http; write other output to the standard error")
	}
	if f == nil && r.Key != "" && r.HTTP != nil {
		f = fault.Invalid("/key", "applies only to calls; an HTTP request is sent in each run")
	}
	return r, f
}

// afterRun is one run of an after-hook.
type afterRun struct {
	*Runtime
	plugin   *integrations.Row
	event    *events.Event
	commands commandLog
	sent     sentSecrets
	// interrupted is the code of the first fault after which a call could still succeed.
	interrupted fault.Code
}

// RunAfter runs an after-hook, and returns its log and why it failed. A run also fails if one of its calls could not be decided, since
// the program might ignore that.
func (r *Runtime) RunAfter(ctx context.Context, p *integrations.Row, event *events.Event, input []byte) (log []byte, failure string) {
	a := &afterRun{Runtime: r, plugin: p, event: event, sent: sentSecrets{}}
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
	return append(result.Log, a.commands.note()...), failure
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
	if err != nil && isUndecided(err) {
		a.interrupted = cmp.Or(a.interrupted, fault.InternalOf(err).Code)
	}
	return reply, err
}

// isUndecided reports whether the error of a call makes its run fail.
func isUndecided(err error) bool {
	f := fault.InternalOf(err)
	return f.Status() >= http.StatusInternalServerError || f.Code == fault.RateLimited || f.Code == fault.APIKeyInvalid
}

// leading reads the state as the leader, and notes an error that is not a refusal by read.
func (a *afterRun) leading(ctx context.Context, read func(*op.View) error) error {
	err := a.Store.Leading(ctx, read)
	if f, refused := fault.Of(err); err != nil && (!refused || f.Status() >= http.StatusInternalServerError) {
		a.interrupted = cmp.Or(a.interrupted, fault.NoLeader)
	}
	return err
}
