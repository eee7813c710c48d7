package gateway

import (
	"context"
	"io"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/stream"
)

// runStream opens a reply of unlimited length. The caller is authorized in a confirmed
// state, and the audit record is committed before the first byte. From then on the
// stream.Monitor ends the stream when the caller loses access.
func (g *Gateway) runStream(ctx context.Context, call *op.Call, o *op.Operation) (*op.Reply, error) {
	if call.At != "" || call.Stale {
		return nil, fault.New(fault.MalformedRequest, "a stream is always of the newest confirmed state; omit at and consistency")
	}
	if g.config.Streams[o] == nil && o.Feed == nil {
		return nil, fault.New(fault.NotFound, "this node does not support the operation")
	}
	s, caller, err := g.authenticator.authenticate(ctx, call, true)
	if err != nil {
		return nil, err
	}
	defer s.close()
	if err := g.limiter.charge(s, &caller, call); err != nil {
		return nil, err
	}
	in, f := decodeInput(o, call)
	if f != nil {
		return nil, f
	}
	v := s.viewFor(caller, call.Trace)
	decision := op.Authorize(o, v, in)
	if f := decision.Fault(o.Need); f != nil {
		g.traces.denied(caller, call, o, op.TargetOf(o, in), decision)
		return nil, f
	}
	if err := session.StepUpPermitted(&v, decision); err != nil {
		return nil, err
	}
	q := &query{call: new(*call), operation: o, caller: caller, in: in} // the cursors of a feed outlive the call
	r, err := g.streamRequest(s, q)
	if err != nil {
		return nil, err
	}
	reply := &op.Reply{}
	if o.Feed != nil {
		reply.Feed, err = g.streams.OpenFeed(ctx, r, s.viewFor(op.Caller{}, op.Trace{}), g.queries.cursors(q))
	} else {
		reply.Stream, err = g.streams.OpenBytes(r, func() (op.Record, io.ReadCloser, error) { return g.openAnswer(ctx, q) })
	}
	reply.Revision = g.config.Engine.Published()
	return reply, err
}

// streamRequest returns the request for the stream of an authorized call.
func (g *Gateway) streamRequest(s *openState, q *query) (stream.Request, error) {
	if q.caller.ID == op.Visitor {
		principal, tenant := visitorNames(q.call)
		return stream.Request{Call: q.call, Operation: q.operation, Input: q.in, Caller: q.caller, Principal: principal, Tenant: tenant}, nil
	}
	claim, f := g.authenticator.verify(s.view, s.time, q.call)
	if f != nil {
		return stream.Request{}, f
	}
	tenant, err := tenantOf(s, &q.caller)
	return stream.Request{
		Call: q.call, Operation: q.operation, Input: q.in, Caller: q.caller, Claim: claim, Principal: limitedAs(&q.caller), Tenant: tenant,
	}, err
}

// computeForStream implements stream.Store.Compute.
func (g *Gateway) computeForStream(ctx context.Context, r *stream.Request, fn func(s op.View) error) error {
	call := *r.Call

	var lease memory.Lease
	lease.Open(g.Memory)
	lease.Attach(&call)
	lease.Repeatable = true // so a query fails if there is no room
	defer lease.Close()

	return withoutEngineError(g.states.read(ctx, func(s *openState) error {
		turn := s.compute(ctx, &call, &r.Caller)
		defer turn.end()

		v := s.viewFor(op.Caller{}, op.Trace{})
		v.Context = turn

		return fn(v)
	}))
}

// openAnswer runs the handler of a stream of bytes. It opens the stream once its audit record is committed, and returns both.
func (g *Gateway) openAnswer(ctx context.Context, q *query) (op.Record, io.ReadCloser, error) {
	answer, err := g.config.Streams[q.operation](ctx, q.in)
	if err != nil {
		return op.Record{}, nil, err
	}
	answer.Trace.Action = q.operation.Action
	if err := g.traces.Commit(ctx, q.caller, q.call, q.operation, []op.Record{answer.Trace}); err != nil {
		if answer.Cancel != nil {
			answer.Cancel()
		}
		return op.Record{}, nil, err
	}
	body, err := answer.Open()
	return answer.Trace, body, err
}

// EndStreams ends all streams and rejects new ones, so that the HTTP server can stop.
func (g *Gateway) EndStreams() { g.streams.Close() }
