package gateway

import (
	"context"
	"io"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// runStream opens a reply of unlimited length. The caller is authorized in a confirmed
// state, and the audit record is committed before the first byte. From then on the
// streamMonitor ends the stream when the caller loses access.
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
	claim, f := g.authenticator.verify(s, call)
	if f != nil {
		return nil, f
	}
	claim.Ongoing = o.Feed == nil // a download cannot be resumed with a new token
	st := newStream(query{call: call, operation: o, caller: caller, in: in}, claim)
	if o.Feed != nil {
		st.limit = feeds
	}
	if st.tenant, err = tenantOf(s, &caller); err != nil {
		return nil, err
	}
	if err := g.streams.add(st); err != nil {
		return nil, err
	}
	reply := &op.Reply{}
	defer func() {
		if reply.Feed == nil && reply.Stream == nil { // also if a read has panicked
			g.streams.remove(st)
		}
	}()
	if o.Feed != nil {
		reply.Feed, err = openFeed(ctx, g.streams, g.queries, s, st)
	} else {
		reply.Stream, err = openBytes(ctx, g.streams, g.traces, g.config.Streams[o], st)
	}
	reply.Revision = g.config.Engine.Published()
	return reply, err
}

// EndStreams ends all streams and rejects new ones, so that the HTTP server can stop.
func (g *Gateway) EndStreams() { g.streams.close() }

// stream is the call of an open stream, of bytes or of items.
type stream struct {
	tenant urn.ID
	// limit counts the stream; nil for none, so that other streams cannot block a backup.
	limit *streamLimit
	// transfer marks an upload or a download of a file. check is an additional condition for its access, or nil.
	transfer bool
	check    func(v *op.View) error
	query
	claim impersonation.Claim
	// ended is canceled by end, with the reason as its cause.
	ended context.Context
	end   context.CancelCauseFunc
	// checked belongs to the monitor.
	checked validity
}

func newStream(q query, claim impersonation.Claim) *stream {
	call := *q.call // the stream outlives the call
	q.call = &call
	st := &stream{query: q, claim: claim}
	st.ended, st.end = context.WithCancelCause(context.Background())
	return st
}

// authorize authenticates and authorizes the call again, and returns the state as the caller
// sees it.
func (st *stream) authorize(s *openState) (v op.View, err error) {
	defer state.Guard(&err)
	caller, f := impersonation.Authenticate(s.view, st.claim, s.time)
	if f != nil {
		return v, f
	}
	v = s.viewFor(caller, st.call.Trace)
	if f := op.Authorize(st.operation, v, st.in).Fault(st.operation.Need); f != nil {
		return v, f
	}
	if f := system.CheckMaintenance(s.view, st.operation, &caller, s.time); f != nil {
		return v, f
	}
	if st.check != nil {
		err = st.check(&v)
	}
	return v, err
}

// factStream is start or end in the audit records of a stream.
const factStream = "stream"

// endRecord returns the audit record for the end of the stream, given the record of its start.
// It is a denial if the caller lost access.
func (st *stream) endRecord(r op.Record) op.Record {
	r.Operation, r.Metadata = st.operation.Name, []fault.Member{{Name: factStream, Value: "end"}}
	if f, ok := fault.Of(context.Cause(st.ended)); ok {
		r.Denied = f.Status() < 500
		r.Metadata = append(r.Metadata, fault.Member{Name: "code", Value: string(f.Code)})
	}
	return r
}

// openBytes runs the handler of a stream of bytes.
func openBytes(ctx context.Context, monitor *streamMonitor, traces *traceWriter, handler Stream, st *stream) (io.ReadCloser, error) {
	answer, body, err := openAnswer(ctx, traces, handler, &st.query)
	if err != nil {
		return nil, err
	}
	b := &byteStream{stream: st, body: body, closed: make(chan struct{})}
	context.AfterFunc(st.ended, func() { // does not wait for a client that has stalled
		defer close(b.closed)
		monitor.remove(st)
		if r := st.endRecord(answer.Trace); r.Denied {
			traces.add(st.caller, st.call, r)
		}
		b.closeErr = body.Close()
	})
	return b, nil
}

// byteStream is a body whose reads fail once the stream has ended.
type byteStream struct {
	stream   *stream
	body     io.Reader
	closed   chan struct{}
	closeErr error
}

// Read implements io.Reader.
func (b *byteStream) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	if cause := context.Cause(b.stream.ended); cause != nil {
		return 0, cause
	}
	return n, err
}

// Close implements io.Closer.
func (b *byteStream) Close() error {
	b.stream.end(nil)
	<-b.closed
	return b.closeErr
}
