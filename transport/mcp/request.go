package mcp

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/transport/wire"
)

// request is an HTTP request, for the handlers of its messages.
type request struct {
	server *Server
	ctx    context.Context // the context that the SDK passes to handlers has no deadline
	// base has the credentials of all calls.
	base   op.Call
	caller op.Caller
	// batch reports that several messages share the ID of the request.
	batch bool

	// handling is held by the handler of a single message, which uses lease. That is nil once the request has ended.
	handling sync.Mutex
	lease    *memory.Lease

	mu sync.Mutex // guards the following
	// last receives the principal and the rate limits of the latest call.
	last *op.Call
	// ran reports that the gateway has checked the credentials, and unauthorized that it rejected them.
	ran          bool
	unauthorized *fault.Fault
}

type requestKey struct{}

func requestOf(ctx context.Context) *request {
	r, _ := ctx.Value(requestKey{}).(*request) // Answer has set it
	return r
}

// identify finds the caller. Only a confirmed check is charged, like the query that returns the caller.
func (r *request) identify(confirmed bool) (err error) {
	call := r.base
	call.Op, call.Stale, call.Free = "principal.me", !confirmed, !confirmed
	r.caller, err = r.server.config.Inspector.Identify(r.ctx, &call)
	r.last.Principal, r.last.Budgets = call.Principal, call.Budgets
	return err
}

// finish returns the error that replaces the response. If no operation has run, it confirms the credentials, so that a
// revocation applies at once to all messages, and none needs two rounds among the nodes.
func (r *request) finish() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.unauthorized != nil:
		return r.unauthorized
	case r.ran:
		return nil
	}
	return r.identify(true)
}

// callable reports whether MCP reaches an operation, whatever the credential allows. Feeds have no result, and only
// read_file carries the bytes of a file. A rendered file has nothing that list_objects lacks.
func callable(o *op.Operation) bool {
	return op.Delegable(o) && o.Feed == nil && o.Intake == nil && !o.Download && !o.Tus && !o.Composite || o.Name == "principal.create"
}

// available reports whether the caller can use an operation by the generic tools.
func (r *request) available(o *op.Operation) bool { return callable(o) && r.permits(&r.caller, o) }

// permits reports whether a caller can use an operation in the branch of the request, if there is one.
func (r *request) permits(caller *op.Caller, o *op.Operation) bool {
	return op.Available(o, caller) && (r.branch() == "" || op.RunsInBranches(o))
}

// lookup returns a callable operation.
func (r *request) lookup(name string) (*op.Operation, error) {
	o, known := r.server.config.Catalog.Lookup(name)
	switch {
	case !known || o.Internal:
		return nil, refuse(fault.NotFound, "operation", "the operation does not exist", "Call find_operations for the names of operations.")
	case name == download:
		return nil, refuse(fault.PermissionDenied, "operation", download+" has a tool of its own", "Call read_file.")
	case !callable(o):
		return nil, refuse(fault.PermissionDenied, "operation", o.Name+" cannot be called by MCP, with any credential", "Ask your user to run it with the command line or the console.")
	}
	return o, nil
}

// run runs a callable operation in the environment of the caller.
func (r *request) run(o *op.Operation, input canon.Value, key string) (object, error) {
	call := r.newCall(o, input)
	call.IdempotencyKey = key
	return r.runCall(call)
}

// newCall returns a call with the credentials of the request.
func (r *request) newCall(o *op.Operation, input canon.Value) *op.Call {
	call := r.base
	call.Op, call.Operation, call.Parsed = o.Name, o, input
	if r.batch {
		call.RequestID = wire.NewRequestID()
	}
	return &call
}

// send passes a call to the gateway.
func (r *request) send(call *op.Call) (*op.Reply, error) {
	if asksAllData(call) {
		return nil, refuse(fault.PermissionDenied, op.AllData, "MCP cannot use all_data, with any credential",
			"Omit all_data, or ask your user to run this with the command line.")
	}

	lease := r.lease
	if r.batch { // its messages run concurrently
		lease = memory.Of(&r.base).Sibling()
		defer lease.Close()
	}
	lease.Attach(call)

	reply, err := r.server.config.Runner.Run(r.ctx, call)
	r.note(call, err)
	if _, known := fault.Of(err); !known && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)) {
		if call.Operation.Kind == op.KindCommand {
			return nil, fault.New(fault.OutcomeUnknown, "the call timed out; the change may or may not have been applied")
		}
		return nil, timedOut()
	}
	return reply, err
}

// asksAllData reports whether the input of a call, or of one of its items, has all_data: true.
func asksAllData(call *op.Call) bool {
	asks := func(input canon.Value) bool {
		value, given := input.Get(op.AllData)
		return given && string(value.Append(nil)) == "true"
	}

	return asks(call.Parsed) || slices.ContainsFunc(call.Items, func(item op.Item) bool { return asks(item.Parsed) })
}

// runCall returns the output of a call. The output of a command contains the ID of the request in its audit entries.
func (r *request) runCall(call *op.Call) (object, error) {
	var confined bool
	call.Parsed, confined = r.withEnvironment(call.Operation, call.Parsed)
	reply, err := r.send(call)
	if err != nil {
		return nil, err
	}
	out := outputOf(reply)
	outlineIncluded(out)
	if confined {
		out[environmentArgument], out["note"] = encode(r.caller.Confinement()), encode(listedNote)
	}
	if call.Operation.Kind != op.KindCommand {
		return out, nil
	}
	if branch := r.branch(); branch != "" {
		out["branch_id"], out["note"] = encode(branch), encode(proposalNote)
	}
	if reply.Replayed {
		first, err := r.server.config.Inspector.RequestAt(r.ctx, reply.Revision)
		if err != nil {
			return nil, fault.New(fault.OutcomeUnknown, "the change was applied earlier, but this node cannot read its request ID yet").Wrap(err)
		}
		out["replayed"] = encode(true)
		if first != "" {
			call.RequestID = first
		}
	}
	out["request_id"] = encode(call.RequestID)
	return out, nil
}

// note keeps what the HTTP response reports about a call.
func (r *request) note(call *op.Call, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ran, r.last.Budgets = true, call.Budgets
	if f, ok := fault.Of(err); ok && f.Status() == http.StatusUnauthorized && f.Code != fault.StepUpRequired {
		r.unauthorized = f
	}
}

// query runs a callable query by its name.
func (r *request) query(name string, input canon.Value) (object, error) {
	o, err := r.lookup(name)
	if err != nil {
		return nil, err
	}
	return r.run(o, input, "")
}

// fault returns the fault to show for an error, and logs internal ones.
func (r *request) fault(err error) *fault.Fault {
	f := fault.InternalOf(err)
	if f.Status() == http.StatusInternalServerError {
		r.server.config.Logger.LogAttrs(r.ctx, slog.LevelError, "internal fault",
			slog.String("request_id", r.base.RequestID), slog.String("route", wire.MCPPath), slog.String("code", string(f.Code)), slog.Any("cause", f.Unwrap()))
		return f.With("request_id", r.base.RequestID)
	}
	return f
}
