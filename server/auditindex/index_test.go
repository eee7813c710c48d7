package auditindex_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/auditindex"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
)

// trail is a state with audit entries only.
type trail struct {
	t      testing.TB
	engine storage.Engine
	head   state.Head
}

func newTrail(tb testing.TB) *trail {
	tb.Helper()
	return &trail{t: tb, engine: memdb.New(), head: state.Head{Format: state.Format}}
}

// grow appends commands of one to three records until there are n entries.
func (l *trail) grow(n uint64) {
	l.t.Helper()
	for l.head.Sequence < n {
		l.batch(n)
	}
}

// batch appends at most 500 entries.
func (l *trail) batch(n uint64) {
	l.t.Helper()
	var base storage.Reader
	if published := l.engine.Published(); published > 0 {
		s, err := l.engine.Snapshot(published)
		if err != nil {
			l.t.Fatal(err)
		}
		defer s.Close()
		base = s
	}
	end := min(n, l.head.Sequence+500)
	b := state.NewBatch(base, l.head, nil)
	for b.Head().Sequence < end {
		i := b.Head().Sequence
		tx := b.Begin(state.Time(i+1)*1000, []byte(fmt.Sprint("entropy ", i)))
		var records []op.Record
		for k := range i%3 + 1 {
			records = append(records, op.Record{
				Action: []string{"create", "update", "delete"}[k], Operation: "test.do", Entity: op.EntityObject,
				TargetType: []string{"note", "task"}[i%2], TargetID: urn.ID(fmt.Sprint("thing-", i%400)),
			})
		}
		if i%700 == 5 {
			records[0].ScopeID = "scp_01890a5d0c1e7000a000000000000004"
			records[0].Metadata = []fault.Member{{Name: "object_id", Value: "thing-17"}}
		}
		if _, f := audit.Append(tx, op.Caller{ID: urn.ID(fmt.Sprint("user-", i%7))}, fmt.Sprint("request-", i), op.Trace{}, records); f != nil {
			l.t.Fatal(f)
		}
		tx.Keep()
	}
	writes, head, err := b.Finish(l.head.Index+1, 1)
	if err == nil {
		err = l.engine.Apply(writes)
	}
	if err != nil {
		l.t.Fatal(err)
	}
	l.head = head
}

// all returns all entries of a list, and the number of pages.
func (l *trail) all(f audit.Filter, order string, limit int, p op.AuditIndex) (found []uint64, pages int) {
	l.t.Helper()
	s, err := l.engine.Snapshot(l.engine.Published())
	if err != nil {
		l.t.Fatal(err)
	}
	defer s.Close()
	now := state.NewView(s, nil)
	v := op.View{View: now, Now: now, Caller: op.Caller{ID: op.System}, Time: l.head.Time, Authorizer: access.Authorizer{}, AuditIndex: p}
	in := audit.EntriesInput{Filter: f, Order: order, Paging: op.Paging{Limit: limit}}
	for more := true; more; pages++ {
		out, err := audit.Entries.Answer(op.NewView(v, nil), in)
		if err != nil {
			l.t.Fatal(err)
		}
		page := out.(op.Page[audit.Entry])
		for _, e := range page.Items {
			found = append(found, e.Sequence)
		}
		in.Cursor, more = string(page.NextCursor), page.HasMore
	}
	return found, pages
}

var filters = map[string]audit.Filter{
	"everything":      {},
	"an actor":        {ActorID: "user-3"},
	"a target":        {TargetID: "thing-17"},
	"a request":       {RequestID: "request-2400"},
	"a rare scope":    {ScopeID: "scp_01890a5d0c1e7000a000000000000004"},
	"an action":       {Action: "delete"},
	"two actions":     {Action: "delete,update"},
	"a type":          {TargetType: "task", Entity: op.EntityObject},
	"actor and rest":  {ActorID: "user-3", Action: "create,delete", TargetType: "note"},
	"no such actor":   {ActorID: "nobody"},
	"never together":  {TargetID: "thing-16", TargetType: "task"},
	"times and actor": {ActorID: "user-1", Since: 700_000, Until: 2_900_000},
	"an outcome":      {Outcome: "denied"},
}

// Every query returns the same with and without an index, however far that is behind.
func TestIndexDoesNotChangeResults(t *testing.T) {
	size.Long(t)
	l := newTrail(t)
	x := auditindex.New(l.engine, memdb.New(), slog.New(slog.DiscardHandler))
	for _, size := range []uint64{700, auditindex.Segment, auditindex.Segment + 1, 3*auditindex.Segment + 500, 4 * auditindex.Segment} {
		l.grow(size)
		behind := x.Reader() // of the size before
		behind.Indexed()
		for _, p := range []op.AuditIndex{opened{behind}, x} {
			for name, f := range filters {
				for _, order := range []string{"sequence", "-timestamp"} {
					want, _ := l.all(f, order, 200, nil)
					if got, _ := l.all(f, order, 37, p); !slices.Equal(got, want) {
						t.Errorf("%d entries, %T, %s, %s: got %d, want %d", size, p, name, order, len(got), len(want))
					}
				}
			}
		}
		behind.Close()
	}
}

// With an index, one page is enough to find rare entries, also if the node was busy before.
func TestRareEntriesAreFoundInOnePage(t *testing.T) {
	l := newTrail(t)
	l.grow(10 * auditindex.Segment)
	x := auditindex.New(l.engine, memdb.New(), slog.New(slog.DiscardHandler))
	f := filters["a rare scope"]
	if _, pages := l.all(f, "sequence", 200, nil); pages < 5 {
		t.Fatalf("without an index there are %d pages", pages)
	}
	x.Advance(context.Background(), true)
	if n := indexed(x); n != 0 {
		t.Errorf("a busy node indexed %d entries", n)
	}
	for _, order := range []string{"sequence", "-sequence"} {
		if found, pages := l.all(f, order, 200, x); pages != 1 || len(found) == 0 {
			t.Errorf("%s: %d entries in %d pages", order, len(found), pages)
		}
	}
}

func indexed(x *auditindex.Index) uint64 {
	r := x.Reader()
	defer r.Close()
	return r.Indexed()
}

// A busy node leaves a limited number of entries for later, and an idle one none.
func TestIndexFollowsBusyTrail(t *testing.T) {
	ctx := context.Background()
	l := newTrail(t)
	l.grow(70 * auditindex.Segment)
	x := auditindex.New(l.engine, memdb.New(), slog.New(slog.DiscardHandler))
	for _, step := range []struct {
		busy bool
		want uint64
	}{{true, 6}, {true, 6}, {false, 70}} {
		x.Advance(ctx, step.busy)
		if indexed(x) != step.want*auditindex.Segment {
			t.Errorf("busy %v: %d entries are indexed, want %d segments", step.busy, indexed(x), step.want)
		}
	}
}

func TestIndexOfAnotherTrailIsRebuilt(t *testing.T) {
	ctx := context.Background()
	l, other := newTrail(t), newTrail(t)
	l.grow(2 * auditindex.Segment)
	other.head.Time = 5_000_000 // other times, other hashes
	other.grow(3 * auditindex.Segment)
	own := memdb.New()
	if err := auditindex.New(other.engine, own, slog.New(slog.DiscardHandler)).CatchUp(ctx); err != nil {
		t.Fatal(err)
	}
	var logged strings.Builder
	for range 2 { // the second time it belongs to this trail
		x := auditindex.New(l.engine, own, slog.New(slog.NewTextHandler(&logged, nil)))
		if err := x.CatchUp(ctx); err != nil {
			t.Fatal(err)
		}
		look := x.Reader()
		if look.Indexed() != 2*auditindex.Segment {
			t.Errorf("indexed up to %d", look.Indexed())
		}
		look.Close()
		want, _ := l.all(filters["an actor"], "", 200, nil)
		if got, _ := l.all(filters["an actor"], "", 200, x); !slices.Equal(got, want) {
			t.Errorf("got %d, want %d", len(got), len(want))
		}
	}
	if got := strings.Count(logged.String(), "building the index"); got != 1 {
		t.Errorf("built again %d times, want 1: %s", got, logged.String())
	}
}

// Queries work although the engine of the index is closed.
func TestQueriesSurviveDamagedIndex(t *testing.T) {
	l := newTrail(t)
	l.grow(2 * auditindex.Segment)
	own := memdb.New()
	x := auditindex.New(l.engine, own, slog.New(slog.DiscardHandler))
	if err := x.CatchUp(context.Background()); err != nil {
		t.Fatal(err)
	}
	look := x.Reader()
	defer look.Close()
	if err := own.Close(); err != nil {
		t.Fatal(err)
	}
	for name, f := range filters {
		want, _ := l.all(f, "-sequence", 200, nil)
		for _, p := range []op.AuditIndex{x, opened{look}} {
			if got, _ := l.all(f, "-sequence", 200, p); !slices.Equal(got, want) {
				t.Errorf("%s: got %d, want %d", name, len(got), len(want))
			}
		}
	}
}

// opened returns a reader that was opened before.
type opened struct{ op.IndexReader }

func (o opened) Reader() op.IndexReader { return o }
func (opened) Close()                   {}

// BenchmarkBuild measures the indexing of a segment.
func BenchmarkBuild(b *testing.B) {
	l := newTrail(b)
	l.grow(8 * auditindex.Segment)
	own := memdb.New()
	b.ResetTimer()
	for range b.N {
		own = memdb.New()
		if err := auditindex.New(l.engine, own, slog.New(slog.DiscardHandler)).CatchUp(context.Background()); err != nil {
			b.Fatal(err)
		}
	}
	b.StopTimer()
	size := 0
	if err := own.Dump(context.Background(), own.Published(), nil, func(v storage.Version) error {
		size += len(v.Key) + len(v.Value)
		return nil
	}); err != nil {
		b.Fatal(err)
	}
	entries := float64(8 * auditindex.Segment)
	b.ReportMetric(float64(size)/entries, "bytes/entry")
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/entries, "ns/entry")
}
