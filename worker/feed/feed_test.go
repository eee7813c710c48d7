package feed_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/testkit"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/memdb"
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

func end(tb testing.TB, s *testkit.Solo) (p audit.Position) {
	tb.Helper()
	if err := s.Look(func(v state.View) error { p = audit.End(v); return nil }); err != nil {
		tb.Fatal(err)
	}
	return p
}

// Readers at any distance from the end see every entry once and in order, while the trail outgrows the cache.
func TestOrder(t *testing.T) {
	const entries = 4500
	s := testkit.Bare(t, memdb.New())
	f := feed.New(s.Gateway)
	read := func(seed uint64) {
		random := rand.New(rand.NewPCG(seed, 0))
		for p := (audit.Position{Incarnation: 1}); p.Sequence < entries; {
			limit := 1 + random.IntN(300)
			span, err := f.Read(t.Context(), p, limit)
			ordered := !slices.ContainsFunc(span.Entries, func(e *chain.Entry) bool { p.Sequence++; return e.Sequence != p.Sequence })
			if n := len(span.Entries); err != nil || !ordered || n == 0 || n > limit || span.Next != p {
				t.Errorf("seed %d at %v: %d of %d entries, next %v, %v", seed, p, n, limit, span.Next, err)
				return
			}
		}
	}
	var readers sync.WaitGroup
	for seed := range uint64(4) {
		readers.Go(func() { read(seed) })
	}
	create(t, s, entries)
	read(4)
	readers.Wait()
}

func TestReadersShareOneScan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine := &testkit.Walks{Engine: memdb.New()}
		s := testkit.Over(t, engine)
		f, from, spans := feed.New(s.Gateway), end(t, s), make(chan audit.Span, 50)
		for range cap(spans) {
			go func() {
				span, _ := f.Read(t.Context(), from, 100) // an error leaves it empty
				spans <- span
			}()
		}
		for range 3 {
			synctest.Wait()
			create(t, s, 1)
		}
		before, to := engine.N, end(t, s)
		for range cap(spans) {
			if span := <-spans; span.Next != to {
				t.Errorf("a reader has reached %v, want %v", span.Next, to)
			}
		}
		if scans := engine.N - before; scans != 1 {
			t.Errorf("%d scans", scans)
		}
	})
}

// A position continues after the last entry that its own incarnation has in common with the trail.
func TestTwoRestores(t *testing.T) {
	s := testkit.New(t)
	f := feed.New(s.Gateway)
	var backups []audit.Position
	for i := range uint64(2) {
		backups = append(backups, end(t, s))
		s.System(audit.Begin.Operation, audit.BeginInput{Incarnation: i + 2, Backup: "b", Digest: strings.Repeat("0", 64), Revision: 1})
		create(t, s, 10)
	}
	for _, b := range backups {
		for _, sequence := range []uint64{b.Sequence - 1, b.Sequence, b.Sequence + 5, 1000} {
			from, want := audit.Position{Incarnation: b.Incarnation, Sequence: sequence}, audit.Position{Incarnation: 3, Sequence: min(sequence, b.Sequence)}
			if span, err := f.Read(t.Context(), from, 10); err != nil || span.Gap != audit.GapRestored || span.Next != want {
				t.Errorf("from %v: %+v, %v; want %v", from, span, err, want)
			}
		}
	}
}

func onDisk(b *testing.B) *testkit.Solo {
	b.Helper()
	db, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = db.Close() })
	return testkit.Bare(b, db)
}

func BenchmarkCatchUp(b *testing.B) {
	s := onDisk(b)
	create(b, s, 20_000)
	to := end(b, s)
	for b.Loop() {
		for f, p := feed.New(s.Gateway), (audit.Position{Incarnation: 1}); p != to; {
			span, err := f.Read(b.Context(), p, 500)
			if err != nil {
				b.Fatal(err)
			}
			p = span.Next
		}
	}
	b.ReportMetric(float64(b.N)*float64(to.Sequence)/b.Elapsed().Seconds(), "entries/s")
}

// BenchmarkWakeUp measures the time from the start of a write until 50 waiting readers have its entry.
func BenchmarkWakeUp(b *testing.B) {
	s := onDisk(b)
	f := feed.New(s.Gateway)
	var took []time.Duration
	for b.Loop() {
		from := end(b, s)
		var started, readers sync.WaitGroup
		for range 50 {
			started.Add(1)
			readers.Go(func() {
				started.Done()
				if _, err := f.Read(b.Context(), from, 100); err != nil {
					b.Error(err)
				}
			})
		}
		started.Wait()
		began := time.Now()
		create(b, s, 1)
		readers.Wait()
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	b.ReportMetric(took[len(took)*99/100].Seconds()*1000, "p99-ms")
}
