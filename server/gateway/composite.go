package gateway

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/rowfile"
	"github.com/weir-store/weir/server/stream"
	"github.com/weir-store/weir/server/transfer"
)

// bufferedCalls bounds the memory for files and their rows. A call counts from its first byte until its response is sent.
var bufferedCalls = &stream.Limit{Noun: "files being parsed", PerPrincipal: 2, PerTenant: 2, OfNode: 8}

// The time for receiving a file, and for answering the call after that.
const (
	receiveTimeout = 5 * time.Minute
	computeTimeout = time.Minute
)

// composite is an admitted call of an operation that the node answers with other queries.
type composite struct {
	gateway *Gateway
	query
	// stream is nil for a call without a body, and limit is the largest size of one.
	stream *stream.Stream
	limit  int64
	turn   inputTurn
}

// runComposite admits a call, reads its body, and runs its handler. No state is open in the meantime.
func (g *Gateway) runComposite(ctx context.Context, call *op.Call, o *op.Operation) (*op.Reply, error) {
	if call.At != "" || call.Stale {
		return nil, fault.New(fault.MalformedRequest, "at and consistency do not apply to this operation; omit them")
	}
	c := &composite{gateway: g, query: query{call: call, operation: o}}
	if err := c.admit(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if c.stream != nil {
		if request, ok := call.Body.(interface{ Request() context.Context }); ok {
			context.AfterFunc(request.Request(), c.stream.Release)
		} else {
			defer c.stream.Release()
		}
		defer context.AfterFunc(c.stream.Ended(), cancel)()
	}
	out, err := c.answer(ctx)
	if err != nil {
		return nil, c.cause(err)
	}
	raw, err := op.Marshal(out)
	return &op.Reply{Output: raw, Revision: g.config.Engine.Published()}, err
}

// admit makes all checks that need no byte of the body, in a confirmed state.
func (c *composite) admit(ctx context.Context) error {
	g, call, o := c.gateway, c.call, c.operation
	ctx, cancel := context.WithTimeout(ctx, transfer.StepTimeout)
	defer cancel()
	s, caller, err := g.authenticator.authenticate(ctx, call, true)
	if err != nil {
		return err
	}
	defer s.close()
	c.caller = caller
	if err := g.limiter.charge(s, &caller, call); err != nil {
		return err
	}
	var f *fault.Fault
	if c.in, f = decodeInput(o, call); f != nil {
		return f
	}
	if f := system.CheckMaintenance(s.view, o, &caller, s.time); f != nil {
		return f
	}
	v := s.viewFor(caller, call.Trace)
	if decision := op.Authorize(o, v, c.in); !decision.Allowed {
		g.traces.denied(caller, call, o, op.TargetOf(o, c.in), decision)
		return decision.Fault(o.Need)
	}
	if o.Intake == nil {
		return nil
	}
	a, err := o.Intake(&v, c.in)
	if err != nil {
		return err
	}
	c.limit = a.Limit
	if call.BodySize > c.limit {
		return c.tooLarge()
	}
	r, err := g.streamRequest(s, &c.query)
	if err != nil {
		return err
	}
	c.stream, err = g.streams.AddTransfer(r, bufferedCalls, nil)
	return err
}

func (c *composite) tooLarge() error {
	return fault.New(fault.PayloadTooLarge, "the file has more than %d MiB; split it, or import it with weir import", c.limit>>20).With("limit", c.limit)
}

// answer runs the handler of the operation, which takes turns on the cores like a long query.
func (c *composite) answer(ctx context.Context) (any, error) {
	body, err := c.receive(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, computeTimeout)
	defer cancel()
	states := c.gateway.states
	tenant, err := states.tenantOfCall(ctx, c.call, &c.caller)
	if err != nil {
		return nil, err
	}
	c.turn = inputTurn{states.scheduler.Begin(tenant, callerName(limitedAs(&c.caller), c.call.Address))}
	defer c.turn.end()
	caller := rowfile.Caller{
		Runner: c, Org: c.call.Trace.OrgID, Branch: op.BranchOf(&c.caller, &c.call.Trace),
		Yield: func() error { return c.turn.yield(ctx) },
	}
	switch in := c.in.(type) {
	case portable.ParseInput:
		in.Bytes = body
		return rowfile.Parse(ctx, caller, in)
	case portable.RenderInput:
		return rowfile.Render(ctx, caller, in, c.call.Count)
	}
	return nil, fmt.Errorf("gateway: %s has no handler", c.operation.Name)
}

// receive returns the body of the call, if it has one.
func (c *composite) receive(ctx context.Context) ([]byte, error) {
	if c.stream == nil || c.call.Body == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, receiveTimeout)
	defer cancel()
	if body, ok := c.call.Body.(interface{ Interrupt() }); ok {
		defer context.AfterFunc(ctx, body.Interrupt)()
	}
	var body bytes.Buffer
	body.Grow(int(max(c.call.BodySize, 0)) + bytes.MinRead)
	_, err := body.ReadFrom(io.LimitReader(c.call.Body, c.limit+1))
	_, refused := fault.Of(err)
	switch {
	case int64(body.Len()) > c.limit:
		return nil, c.tooLarge()
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, fault.New(fault.RequestTimeout, "the file did not arrive within 5 minutes; compress it with gzip, or split it")
	case err != nil && !refused:
		return nil, fault.New(fault.MalformedRequest, "the body is incomplete").Wrap(err)
	}
	return body.Bytes(), err
}

// cause returns the reason for which the monitor has ended the call, or else err.
func (c *composite) cause(err error) error {
	if c.stream != nil {
		if f, ok := fault.Of(context.Cause(c.stream.Ended())); ok {
			return f
		}
	}
	return err
}

// Run implements op.Runner for the queries of the handler. They pass all checks again, and the cost of the call covers them.
func (c *composite) Run(ctx context.Context, inner *op.Call) (*op.Reply, error) {
	if inner.Operation.Kind != op.KindQuery {
		return nil, fmt.Errorf("gateway: %s cannot call %s", c.operation.Name, inner.Op)
	}
	outer := c.call
	call := &op.Call{
		Op: inner.Op, Operation: inner.Operation, Input: inner.Input, At: inner.At, Count: inner.Count, MinRevision: inner.MinRevision,
		Token: outer.Token, Proof: outer.Proof, ActAs: outer.ActAs, Impersonation: outer.Impersonation, Trace: outer.Trace,
		RequestID: outer.RequestID, Address: outer.Address, Agent: outer.Agent, Free: true,
	}
	call.Trace.OrgID = cmp.Or(inner.Trace.OrgID, outer.Trace.OrgID)
	c.turn.pause()
	return c.gateway.Run(ctx, call)
}
