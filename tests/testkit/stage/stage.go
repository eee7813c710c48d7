// Package stage runs operations over an engine in memory, for tests of single
// layers. It uses the real declarations, rows and access decisions, but no log, gateway
// or audit trail. Tests can inspect the audit records that a command would add.
package stage

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
)

// Start is the initial time: 2026-01-01T00:00:00Z.
const Start = state.Time(1767225600000000)

// Stage runs operations, one at a time.
type Stage struct {
	Engine storage.Engine
	// Now is the time of the next call. Each command advances it by 1 ms.
	Now state.Time
	// Records are the audit records of the last command. Denied is the access denial that the
	// last command or query would have recorded.
	Records []op.Record
	Denied  *op.AccessDenied
	// Traced are the audit records of the last query.
	Traced []op.Record

	t       testing.TB
	catalog *op.Catalog
	head    state.Head
	times   []moment
}

// moment is the time of a revision.
type moment struct {
	revision uint64
	time     state.Time
}

// New returns an empty stage. more are added to the operations of the catalog.
func New(tb testing.TB, more ...*op.Set) *Stage {
	tb.Helper()
	return Over(tb, memdb.New(), core.NewCatalog(more...))
}

// Over returns a stage over an empty engine.
func Over(tb testing.TB, engine storage.Engine, catalog *op.Catalog) *Stage {
	tb.Helper()
	s := &Stage{Engine: engine, Now: Start, t: tb, catalog: catalog, head: state.Head{Format: state.FirstFormat}}
	s.Change(func(*op.Tx) {})
	return s
}

// Principal adds an active user, or a service account if its id says so, and returns a runner
// for it.
func (s *Stage) Principal(id urn.ID, permissions ...op.Permission) op.Runner {
	s.t.Helper()
	kind := identity.KindUser
	if urn.IsValid(id, urn.PrefixService) {
		kind = "service"
	}
	s.Change(func(tx *op.Tx) {
		p, f := identity.Add(tx, identity.Principal{ID: id, Kind: kind, Permissions: slices.Clone(permissions)})
		if f != nil {
			s.t.Fatalf("add %s: %v (%v)", id, f, p)
		}
	})
	return s.As(id)
}

var principals = state.NewTable(state.Spec[identity.Principal]{
	Space: key.Principal,
	Key:   func(p *identity.Principal) key.Key { return state.Key(key.Principal, string(p.ID)) },
})

// SetLifecycle changes the lifecycle of a principal.
func (s *Stage) SetLifecycle(id urn.ID, lifecycle string) {
	s.t.Helper()
	s.Change(func(tx *op.Tx) {
		p, ok := identity.Find(tx, id)
		if !ok {
			s.t.Fatalf("principal %s not found", id)
		}
		p.Lifecycle = lifecycle
		if lifecycle == identity.Archived {
			p.Archivals = append(p.Archivals, tx.Time())
		}
		principals.Put(tx.Tx, p)
	})
}

// As returns a runner for a principal.
func (s *Stage) As(id urn.ID) op.Runner { return actor{s, id} }

// Do runs an operation as a principal. It returns the output and the code of the fault, or "".
func Do[In, Out any](s *Stage, as urn.ID, call func(context.Context, op.Runner, In) (Out, error), in In) (Out, fault.Code) {
	s.t.Helper()
	out, err := call(context.Background(), s.As(as), in)
	if err == nil {
		return out, ""
	}
	f, ok := fault.Of(err)
	if !ok {
		s.t.Fatalf("not a fault: %v", err)
	}
	return out, f.Code
}

// Must is Do for operations that must succeed.
func Must[In, Out any](s *Stage, as urn.ID, call func(context.Context, op.Runner, In) (Out, error), in In) Out {
	s.t.Helper()
	out, code := Do(s, as, call, in)
	if code != "" {
		s.t.Fatalf("%s: %+v as %s", code, in, as)
	}
	return out
}

type actor struct {
	stage *Stage
	id    urn.ID
}

func (a actor) Run(_ context.Context, call *op.Call) (*op.Reply, error) {
	return a.stage.run(a.id, call)
}

// Revision returns the newest revision.
func (s *Stage) Revision() uint64 { return s.head.Revision }

// Change runs a function in a transaction of the cluster itself and commits it.
func (s *Stage) Change(fn func(tx *op.Tx)) {
	s.t.Helper()
	if err := s.commit(op.Caller{ID: op.System}, nil, func(tx *op.Tx) error {
		fn(tx)
		return nil
	}); err != nil {
		s.t.Fatal(err)
	}
}

// Look runs a function on the newest state.
func (s *Stage) Look(fn func(v state.View)) {
	s.t.Helper()
	s.LookAt(s.head.Revision, fn)
}

// LookAt runs a function on the state of a revision.
func (s *Stage) LookAt(revision uint64, fn func(v state.View)) {
	s.t.Helper()
	snapshot, err := s.Engine.Snapshot(revision)
	if err != nil {
		s.t.Fatalf("open revision %d: %v", revision, err)
	}
	defer snapshot.Close()
	fn(state.NewView(snapshot, s.catalog.Wiring()))
}

func (s *Stage) run(id urn.ID, call *op.Call) (*op.Reply, error) {
	o, ok := s.catalog.Lookup(call.Op)
	if !ok {
		return nil, fault.New(fault.NotFound, "operation %s is not part of this test", call.Op)
	}
	v, f := canon.Parse(call.Input)
	if f != nil {
		return nil, f
	}
	in, f := op.Decode(o, v)
	if f != nil {
		return nil, f
	}
	s.Records, s.Denied, s.Traced = nil, nil, nil
	var out any
	var err error
	if o.Kind == op.KindCommand {
		err = s.commit(s.caller(id), call, func(tx *op.Tx) error {
			if err := s.authorize(o, *tx.View(), in); err != nil {
				return err
			}
			out, err = op.Execute(o, tx, in)
			return err
		})
	} else {
		out, err = s.query(o, id, call, in)
	}
	var refused *op.AccessDenied
	if errors.As(err, &refused) {
		s.Denied = refused
	}
	if err != nil {
		return nil, err
	}
	raw, err := op.Marshal(out)
	return &op.Reply{Output: raw, Revision: s.head.Revision}, err
}

func (s *Stage) authorize(o *op.Operation, v op.View, in any) error {
	d := op.Authorize(o, v, in)
	if f := d.Fault(o.Need); f != nil {
		return &op.AccessDenied{Fault: f, Action: o.Action, Target: op.TargetOf(o, in), Decision: *d}
	}
	return nil
}

func (s *Stage) query(o *op.Operation, id urn.ID, call *op.Call, in any) (out any, err error) {
	s.Look(func(now state.View) {
		v := op.View{View: now, Now: now, Caller: s.caller(id), Time: s.Now, At: s.Now, Authorizer: op.AuthorizerOf(now), Catalog: s.catalog, AtRevision: s.LookAt, Trace: call.Trace}
		v.PublicIn = op.PublicReadOf(o, call, in).In
		answer := func() {
			if err = s.authorize(o, v, in); err == nil {
				out, err = o.Answer(op.NewView(v, &s.Traced), in)
			}
		}
		if call.At == "" {
			answer()
			return
		}
		revision, bad := strconv.ParseUint(call.At, 10, 64)
		if bad != nil {
			err = bad
			return
		}
		s.LookAt(revision, func(past state.View) {
			v.View, v.At = past, s.TimeAt(revision)
			answer()
		})
	})
	return out, err
}

// TimeAt returns the time of a revision.
func (s *Stage) TimeAt(revision uint64) state.Time {
	i, found := slices.BinarySearchFunc(s.times, revision, func(m moment, r uint64) int { return int(m.revision) - int(r) })
	if !found {
		i--
	}
	return s.times[i].time
}

func (s *Stage) caller(id urn.ID) op.Caller {
	c := op.Caller{ID: id}
	s.Look(func(v state.View) {
		if p, ok := identity.Find(v, id); ok {
			c.Kind, c.Permissions = p.Kind, p.Permissions
		}
	})
	return c
}

// commit runs one command in its own batch and rolls it back if it fails.
func (s *Stage) commit(caller op.Caller, call *op.Call, fn func(tx *op.Tx) error) error {
	s.Now += 1000
	var base storage.Snapshot
	if s.head.Revision > 0 {
		var err error
		if base, err = s.Engine.Snapshot(s.head.Revision); err != nil {
			return err
		}
		defer base.Close()
	}
	b := state.NewBatch(readerOf(base), s.head, s.catalog.Wiring()).WithPast(s.Engine.Snapshot)
	defer b.Close()
	tx := b.Begin(s.Now, strconv.AppendUint([]byte("entropy "), s.head.Index, 10))
	if call == nil {
		call = &op.Call{}
	}
	otx := op.NewTx(tx, caller, call.Trace, call.IfMatch)
	otx.Catalog = s.catalog
	refused := fn(otx)
	if refused != nil {
		tx.Drop()
	} else {
		s.Records = otx.Records()
		if caller.ID != op.System && tx.AuditedChanges() > 0 && len(s.Records) == 0 {
			s.t.Error("a command changed data without an audit record")
		}
		tx.Keep()
	}
	writes, head, err := b.Finish(s.head.Index+1, 1)
	if err != nil {
		return err
	}
	if err := s.Engine.Apply(writes); err != nil {
		return err
	}
	s.head = head
	s.times = append(s.times, moment{head.Revision - 1, head.Time}, moment{head.Revision, head.Time})
	return refused
}

// readerOf returns the reader of an engine; nil if it is empty.
func readerOf(s storage.Snapshot) storage.Reader {
	if s == nil {
		return nil
	}
	return s
}
