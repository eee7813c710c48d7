package gateway

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/timeslice"
	"github.com/weir-store/weir/storage"
)

// stateReader opens the published state of the store for requests.
type stateReader struct {
	engine    storage.Engine
	clock     func() time.Time
	catalog   *op.Catalog
	slots     slots
	scheduler *timeslice.Scheduler
	windows   windows
}

func newStateReader(engine storage.Engine, clock func() time.Time, catalog *op.Catalog) *stateReader {
	return &stateReader{
		engine: engine, clock: clock, catalog: catalog,
		scheduler: timeslice.New(runtime.GOMAXPROCS(0)), windows: windows{byTenant: map[string]*window{}},
	}
}

// openState is one revision of the state, opened for a request, with the time at which
// permissions are evaluated.
type openState struct {
	snapshot    storage.Snapshot
	view        state.View
	head        state.Head
	time        state.Time
	reader      *stateReader
	request     Cancellation
	computation computation
}

// open opens the newest published state. Reads fail once ctx is done.
func (r *stateReader) open(ctx context.Context) (*openState, error) {
	s, err := r.openAsWritten(ctx)
	if err != nil {
		return nil, err
	}
	s.time = max(s.time, state.Time(r.clock().UnixMicro()))
	return s, nil
}

// openAsWritten is open with the time of the state's last command, for questions that decide no access.
func (r *stateReader) openAsWritten(ctx context.Context) (opened *openState, err error) {
	defer state.Guard(&err)
	published := r.engine.Published()
	if published == 0 {
		// A node that restarts applies nothing before a leader tells it what is committed.
		return nil, fault.New(fault.NoLeader, "this node has not heard from a leader since it started; try again shortly").With("retry_after", int64(1))
	}
	if f := r.slots.take(); f != nil {
		return nil, f
	}
	snapshot, err := r.engine.Snapshot(published)
	if err != nil {
		r.slots.release()
		return nil, fmt.Errorf("gateway: open the published state: %w", err)
	}
	s := &openState{reader: r, request: Cancellation{ctx: ctx}}
	s.snapshot = s.request.Over(snapshot)
	defer func() {
		if opened == nil { // also if a read has panicked
			s.close()
		}
	}()
	s.view = state.NewView(s.snapshot, r.catalog.Wiring())
	if s.head, err = state.LoadHead(s.view); err != nil {
		return nil, err
	}
	s.time = s.head.Time
	return s, nil
}

// read calls fn with the newest published state. A read of fn that fails becomes the error.
func (r *stateReader) read(ctx context.Context, fn func(s *openState) error) (err error) {
	defer state.Guard(&err)
	s, err := r.open(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	return fn(s)
}

// newest implements stream.Store.Newest.
func (r *stateReader) newest(ctx context.Context, fn func(v op.View) error) error {
	return withoutEngineError(r.read(ctx, func(s *openState) error { return fn(s.viewFor(op.Caller{}, op.Trace{})) }))
}

// enabled reports whether a gate applies in the published state. It is false if that state cannot be read.
func (r *stateReader) enabled(ctx context.Context, gate feature.Gate) bool {
	s, err := r.open(ctx)
	if err != nil {
		return false
	}
	defer s.close()
	return gate.EnabledAt(s.head.Format)
}

func (s *openState) close() {
	s.snapshot.Close()
	s.computation.footprint.lease.Reuse(s.computation.footprint.reported)
	s.reader.slots.release()
}

// viewFor returns the state as a handler sees it on behalf of a caller.
func (s *openState) viewFor(caller op.Caller, trace op.Trace) op.View {
	return op.View{
		View: s.view, Now: s.view, Caller: caller, Time: s.time, At: s.time, Trace: trace,
		Authorizer: op.AuthorizerOf(s.view), Catalog: s.reader.catalog, AtRevision: s.look, Revisions: s.reader.engine,
	}
}

// look implements op.View's AtRevision.
func (s *openState) look(revision uint64, fn func(past state.View)) {
	snapshot, err := s.reader.engine.Snapshot(revision)
	if err != nil {
		panic(&state.EngineError{Err: fmt.Errorf("gateway: open revision %d: %w", revision, err)})
	}
	defer snapshot.Close()
	fn(state.NewPastView(s.request.Over(snapshot), s.view))
}

// maxOpenStates is how many requests may have a state open at the same time.
const maxOpenStates = 16 << 10

// slots bounds the number of open states. It counts how many were taken and how many
// were released, so that neither operation needs a lock.
type slots struct{ taken, released atomic.Uint64 }

func (s *slots) take() *fault.Fault {
	if exhausted(s.taken.Add(1), s.released.Load()) {
		s.released.Add(1)
		return fault.New(fault.HandlerTimeout, "too many requests are reading at the same time; nothing was changed, try again")
	}
	return nil
}

func (s *slots) release() { s.released.Add(1) }

// exhausted reports whether the slot taken last is one too many. released is read after
// taken and may be larger, because of requests that began and ended in between.
func exhausted(taken, released uint64) bool { return taken > released+maxOpenStates }

// count returns how many slots were taken and released since the node started, and
// how many are free.
func (s *slots) count() (taken, released, free uint64) {
	released = s.released.Load() // first, so that it is never larger than taken
	taken = s.taken.Load()
	return taken, released, maxOpenStates - min(taken-released, maxOpenStates)
}
