// Package stream keeps calls open after the gateway has admitted them: feeds of items, streams of bytes, and long polls that wait for
// items. It limits their number, and ends them when their caller loses access or the node loses its quorum.
package stream

import (
	"context"
	"io"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Store has the functions by which the package follows the state of its node.
type Store struct {
	// Newest calls fn with the newest published state, confirmed or not. The view has no caller.
	Newest func(ctx context.Context, fn func(s op.View) error) error
	// Compute is Newest for the queries of a request. They take turns on the cores, and their memory is counted.
	Compute func(ctx context.Context, r *Request, fn func(s op.View) error) error
	// Confirm runs a read round.
	Confirm func(ctx context.Context) error
	// Published returns the newest published revision.
	Published func() uint64
	// WaitChange returns when a later revision is published, or with the error of the context.
	WaitChange func(ctx context.Context, after uint64) error
}

// Trail writes the audit records of streams.
type Trail interface {
	// Commit returns when the records are committed.
	Commit(ctx context.Context, caller op.Caller, call *op.Call, o *op.Operation, records []op.Record) error
	// Add commits a record soon.
	Add(caller op.Caller, call *op.Call, r op.Record)
}

// Request is an authorized call that asks for a stream.
type Request struct {
	Call      *op.Call
	Operation *op.Operation
	Input     any
	Caller    op.Caller
	// Claim is the verified credential, by which the caller is authenticated again.
	Claim impersonation.Claim
	// Principal and Tenant are the names under which the stream counts against a Limit.
	Principal, Tenant urn.ID
}

// Stream is an open stream, of bytes or of items.
type Stream struct {
	Request
	monitor *Monitor
	// limit counts the stream; nil for none, so that other streams cannot block a backup.
	limit *Limit
	// transfer marks an upload or a download of a file. check is an additional condition for its access, or nil.
	transfer bool
	check    func(v *op.View) error
	// ended is canceled by end, with the reason as its cause.
	ended context.Context
	end   context.CancelCauseFunc
	// checked belongs to the monitor.
	checked validity
}

// Ended returns a context that is canceled when the stream ends, with the reason as its cause.
func (st *Stream) Ended() context.Context { return st.ended }

// Release ends the stream and frees its place in the limits.
func (st *Stream) Release() { st.monitor.remove(st) }

// Audit adds a record to the audit trail, in the name of the caller. A visitor leaves none.
func (st *Stream) Audit(r op.Record) {
	if st.Caller.ID != op.Visitor {
		st.monitor.config.Trail.Add(st.Caller, st.Call, r)
	}
}

// authorize authenticates and authorizes the call again, and returns the state as the caller
// sees it.
func (st *Stream) authorize(s op.View) (v op.View, err error) {
	defer state.Guard(&err)
	if st.Caller.ID == op.Visitor {
		v, err = st.authorizeAs(s, st.Caller)
		return v, op.ForVisitor(err)
	}
	caller, f := impersonation.Authenticate(s.View, st.Claim, s.Time)
	if f != nil {
		return v, f
	}
	caller.ByFileLink = st.Caller.ByFileLink
	return st.authorizeAs(s, caller)
}

// authorizeAs is authorize for an authenticated caller.
func (st *Stream) authorizeAs(s op.View, caller op.Caller) (v op.View, err error) {
	v = s
	v.Caller, v.Trace, v.PublicIn = caller, st.Call.Trace, op.PublicReadOf(st.Operation, st.Call, st.Input).In
	if f := op.Authorize(st.Operation, v, st.Input).Fault(st.Operation.Need); f != nil {
		return v, f
	}
	if f := system.CheckMaintenance(s.View, st.Operation, &caller, s.Time); f != nil {
		return v, f
	}
	if st.check != nil {
		err = st.check(&v)
	}
	return v, err
}

// Fact is the first member in the metadata of the audit records of a stream. Its value is start or end.
const Fact = "stream"

// EndRecord returns the audit record for the end of the stream, given the record of its start.
// It is a denial if the caller lost access.
func (st *Stream) EndRecord(r op.Record) op.Record {
	r.Operation, r.Metadata = st.Operation.Name, []fault.Member{{Name: Fact, Value: "end"}}
	if f, ok := fault.Of(context.Cause(st.ended)); ok {
		r.Denied = f.Status() < 500
		r.Metadata = append(r.Metadata, fault.Member{Name: "code", Value: string(f.Code)})
	}
	return r
}

// OpenBytes returns a stream of bytes. open commits the audit record of its start, and returns that record and the bytes.
func (m *Monitor) OpenBytes(r Request, open func() (op.Record, io.ReadCloser, error)) (opened io.ReadCloser, err error) {
	st := &Stream{Request: r}
	if err := m.add(st); err != nil {
		return nil, err
	}
	defer func() {
		if opened == nil { // also if a read has panicked
			st.Release()
		}
	}()
	start, body, err := open()
	if err != nil {
		return nil, err
	}
	b := &byteStream{stream: st, body: body, closed: make(chan struct{})}
	context.AfterFunc(st.ended, func() { // does not wait for a client that has stalled
		defer close(b.closed)
		st.Release()
		if r := st.EndRecord(start); r.Denied {
			st.Audit(r)
		}
		b.closeErr = body.Close()
	})
	return b, nil
}

// byteStream is a body whose reads fail once the stream has ended.
type byteStream struct {
	stream   *Stream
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
