package feed_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/feed"
)

// create adds at least n entries to the trail.
func create(tb testing.TB, s *testkit.Solo, n int) {
	tb.Helper()
	for ; n > 0; n -= 50 {
		items := slices.Repeat([]op.Item{{Op: "object.create", Input: op.JSON(`{"type":"note","data":{}}`)}}, min(n, 50))
		if _, err := s.Admin().Run(tb.Context(), &op.Call{Op: op.Batch, Items: items}); err != nil {
			tb.Fatal(err)
		}
	}
}

func look(tb testing.TB, s *testkit.Solo, fn func(v state.View)) {
	tb.Helper()
	if err := s.Look(func(v state.View) error { fn(v); return nil }); err != nil {
		tb.Fatal(err)
	}
}

// feedRead reads the trail from a sequence to its end.
func feedRead(tb testing.TB, s *testkit.Solo, f *feed.Feed, from uint64) {
	tb.Helper()
	look(tb, s, func(v state.View) {
		f.Advance(v)
		for ; from <= f.End.Sequence; from++ {
			if got := f.At(v, from).Entry.Sequence; got != from {
				tb.Fatalf("entry %d, want %d", got, from)
			}
		}
	})
}

// Readers at any distance from the end see every entry in order, while the trail outgrows the cache.
func TestOrder(t *testing.T) {
	s, f, random := testkit.Bare(t, onDisk(t)), feed.New(), rand.New(rand.NewPCG(1, 0))
	for range 4 {
		create(t, s, 4200)
		feedRead(t, s, f, 1+random.Uint64N(f.End.Sequence+1))
		feedRead(t, s, f, 1)
	}
}

func TestReadersShareOneScan(t *testing.T) {
	engine := &testkit.Walks{Engine: memdb.New()}
	s, f := testkit.Over(t, engine), feed.New()
	feedRead(t, s, f, 1)
	create(t, s, 3)
	before, from := engine.N, f.End.Sequence+1
	for range 50 {
		feedRead(t, s, f, from)
	}
	if scans := engine.N - before; scans != 1 {
		t.Errorf("%d scans", scans)
	}
}

// A position continues after the last entry that its own incarnation has in common with the trail.
func TestTwoRestores(t *testing.T) {
	s := testkit.New(t)
	var backups []audit.Position
	for i := range uint64(2) {
		look(t, s, func(v state.View) { backups = append(backups, audit.End(v)) })
		s.System(audit.Begin.Operation, audit.BeginInput{Incarnation: i + 2, Backup: "b", Digest: strings.Repeat("0", 64), Revision: 1})
		create(t, s, 10)
	}
	for _, b := range backups {
		for _, sequence := range []uint64{b.Sequence - 1, b.Sequence, b.Sequence + 5, 1000} {
			from, want := audit.Position{Incarnation: b.Incarnation, Sequence: sequence}, audit.Position{Incarnation: 3, Sequence: min(sequence, b.Sequence)}
			look(t, s, func(v state.View) {
				if span := audit.After(v, from, 10); span.Gap != audit.GapRestored || span.Next != want {
					t.Errorf("from %v: %+v; want %v", from, span, want)
				}
			})
		}
	}
}

func onDisk(tb testing.TB) *badgerdb.DB {
	tb.Helper()
	db, err := badgerdb.Open(tb.TempDir(), badgerdb.Options{})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = db.Close() })
	return db
}

func BenchmarkCatchUp(b *testing.B) {
	const entries = 20_000
	s := testkit.Bare(b, onDisk(b))
	create(b, s, entries)
	for b.Loop() {
		feedRead(b, s, feed.New(), 1)
	}
	b.ReportMetric(float64(b.N)*entries/b.Elapsed().Seconds(), "entries/s")
}
