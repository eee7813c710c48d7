package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/rowfile"
	"github.com/weir-store/weir/server/stream"
	"github.com/weir-store/weir/server/transfer"
)

// parseCalls counts a call from its first byte until its response is sent.
var parseCalls = &stream.Limit{
	Noun: "files being parsed", Group: "a user, with its agents and the service accounts of its organizations,",
	PerPrincipal: 2, PerTenant: 4, OfNode: 4096,
}

// minRead is the least room for a read of the body.
const minRead = 32 << 10

// remoteBody is the body of a call whose client may read the reply slowly.
type remoteBody interface {
	// Request returns a context that ends when the reply is sent, or the client is gone.
	Request() context.Context
}

// The time for receiving a file, and the time for the answer.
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
	// room is the memory that the handler has taken.
	room int64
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
	if c.stream == nil {
		return c.answer(ctx, nil)
	}
	if body, isRemote := call.Body.(remoteBody); isRemote {
		context.AfterFunc(body.Request(), c.stream.Release)
	} else {
		defer c.stream.Release()
	}
	return c.answerWithFile(ctx)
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
	if r.Tenant, err = ownerOf(s, &caller); err != nil {
		return err
	}
	c.stream, err = g.streams.AddTransfer(r, parseCalls, nil)
	return err
}

func (c *composite) tooLarge() error {
	return fault.New(fault.PayloadTooLarge, "the file has more than %d MiB; split it, or import it with weir import", c.limit>>20).With("limit", c.limit)
}

// answerWithFile receives the body, and answers the call.
func (c *composite) answerWithFile(ctx context.Context) (_ *op.Reply, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(c.stream.Ended(), func() { cancel(context.Cause(c.stream.Ended())) })()
	defer func() {
		if f, ok := fault.Of(context.Cause(ctx)); ok && err != nil {
			err = f
		}
	}()

	body, err := c.receive(ctx, func() { cancel(tooManyFiles()) })
	if err != nil {
		return nil, err
	}

	return c.answer(ctx, body)
}

func tooManyFiles() error {
	return fault.New(fault.RateLimited, "this node has too many files to parse; try again, or use weir import").With("retry_after", int64(1))
}

// reserve implements rowfile.Caller.Reserve.
func (c *composite) reserve(ctx context.Context, size int64) error {
	if size <= c.room {
		return nil
	}

	c.turn.pause()
	if err := memory.Of(c.call).Take(ctx, size-c.room); err != nil {
		return err
	}

	c.room = size

	return c.turn.yield(ctx)
}

// answer runs the handler of the operation, which takes turns on the cores like a long query.
func (c *composite) answer(ctx context.Context, body []byte) (*op.Reply, error) {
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
		Yield:   func() error { return c.turn.yield(ctx) },
		Reserve: func(size int) error { return c.reserve(ctx, int64(size)) },
		IsPublic: func(scope urn.ID) (public bool, err error) {
			err = states.read(ctx, func(s *openState) error {
				public = access.IsPublicTo(s.view, c.caller.ID, scope, s.time)
				return nil
			})
			return public, err
		},
	}

	var out any
	switch in := c.in.(type) {
	case portable.ParseInput:
		in.Bytes = body
		out, err = rowfile.Parse(ctx, caller, in)
	case portable.RenderInput:
		out, err = rowfile.Render(ctx, caller, in, c.call.Count)
	default:
		err = fmt.Errorf("gateway: %s has no handler", c.operation.Name)
	}
	if err != nil {
		return nil, err
	}
	raw, err := op.Marshal(out)
	return &op.Reply{Output: raw, Revision: c.gateway.config.Engine.Published()}, err
}

// receive returns the body of the call, if it has one. Its memory grows only with the bytes that arrive.
// drop ends the call if others need that memory.
func (c *composite) receive(ctx context.Context, drop func()) ([]byte, error) {
	if c.call.Body == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, receiveTimeout)
	defer cancel()
	if body, ok := c.call.Body.(interface{ Interrupt() }); ok {
		defer context.AfterFunc(ctx, body.Interrupt)()
	}
	var body []byte
	var err error
	lease := memory.Of(c.call)
	for err == nil && int64(len(body)) <= c.limit {
		before := cap(body)
		body = slices.Grow(body, minRead)
		if err := lease.TakeBody(ctx, int64(cap(body)-before)); err != nil {
			return nil, err
		}

		var n int
		lease.AwaitClient(drop)
		n, err = c.call.Body.Read(body[len(body):cap(body)])
		lease.ClientDone()
		body = body[:len(body)+n]
	}
	_, refused := fault.Of(err)
	switch {
	case int64(len(body)) > c.limit:
		return nil, c.tooLarge()
	case errors.Is(err, io.EOF) && !refused:
		return body, nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, fault.New(fault.RequestTimeout, "the file did not arrive within 5 minutes; compress it with gzip, or split it")
	case !refused:
		return nil, fault.New(fault.MalformedRequest, "the body is incomplete").Wrap(err)
	}
	return nil, err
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
		RequestID: outer.RequestID, Address: outer.Address, Agent: outer.Agent, Lease: outer.Lease, Free: true,
	}
	call.Continues = inner.Continues
	call.Trace.OrgID = cmp.Or(inner.Trace.OrgID, outer.Trace.OrgID)
	c.turn.pause()
	return c.gateway.Run(ctx, call)
}
