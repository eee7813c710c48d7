package badgerdb

import (
	"context"
	"errors"
	"math"
	"testing"
	"time"
)

func TestLimitReplay(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	dir := t.TempDir()
	d := openDB(t, dir, small)
	for round := 1; round <= 3; round++ {
		for range 4 {
			if err := errors.Join(d.Apply(batchAfter(d.Published())), d.LimitReplay(3*time.Hour, 10*time.Hour)); err != nil {
				t.Fatal(err)
			}
		}

		if err := poll(ctx, func() bool { return d.Durable() == d.Published() }); err != nil {
			t.Fatalf("round %d: revision %d is durable, want %d", round, d.Durable(), d.Published())
		}
		if got := d.Size().Tables; got != round {
			t.Errorf("round %d: there are %d tables, want one for each round", round, got)
		}
	}
	if d.current.epoch != 1 {
		t.Errorf("Badger was opened %d times, want once", d.current.epoch)
	}

	published := d.Published()
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	d = openDB(t, dir, small)
	if err := d.Close(); err != nil || d.Published() != published {
		t.Errorf("after a restart the revision is %d (%v), want %d", d.Published(), err, published)
	}
}

func TestFullMemtableResetsTheReplay(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)

	first := activeMemtable(d.current.db).Pointer()
	for activeMemtable(d.current.db).Pointer() == first {
		if err := errors.Join(d.Apply(batchAfter(d.Published())), d.LimitReplay(time.Hour, math.MaxInt64)); err != nil {
			t.Fatal(err)
		}
	}

	if got := d.current.replay.took; got <= 0 || got > time.Hour {
		t.Errorf("the second memtable begins with %v of work, want only its first batch", got)
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

func TestWritesDoNotCountAsReplay(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)
	first := activeMemtable(d.current.db).Pointer()

	if err := d.Apply(batchAfter(0)); err != nil {
		t.Fatal(err)
	}
	writeTime := d.writeTime

	if err := d.LimitReplay(time.Hour, time.Hour); err != nil {
		t.Fatal(err)
	}
	if activeMemtable(d.current.db).Pointer() != first {
		t.Error("the memtable was flushed, although a part of the time was the write")
	}

	// This reaches the limit only if the write is subtracted once.
	if err := d.LimitReplay(writeTime, time.Hour); err != nil {
		t.Fatal(err)
	}
	if activeMemtable(d.current.db).Pointer() == first {
		t.Error("the memtable was not flushed at the limit")
	}

	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

// BenchmarkFlushStall measures how long writes wait when half a memtable is written to disk.
func BenchmarkFlushStall(b *testing.B) {
	for name, flush := range map[string]func(*DB) error{
		"Flush":       (*DB).Flush,
		"LimitReplay": func(d *DB) error { return d.LimitReplay(time.Hour, 1) },
	} {
		b.Run(name, func(b *testing.B) {
			d := openDB(b, b.TempDir(), Options{Serving: true})
			var longest time.Duration
			for b.Loop() {
				b.StopTimer()
				for range 400 {
					if err := d.Apply(benchBatch(d.Published(), 40)); err != nil {
						b.Fatal(err)
					}
				}
				b.StartTimer()

				begin := time.Now()
				if err := flush(d); err != nil {
					b.Fatal(err)
				}
				longest = max(longest, time.Since(begin))
			}

			b.ReportMetric(float64(longest.Milliseconds()), "longest-ms")
			if err := d.Close(); err != nil {
				b.Error(err)
			}
		})
	}
}
