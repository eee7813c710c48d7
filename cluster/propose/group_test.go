package propose

import (
	"testing"
	"testing/synctest"
	"time"
)

const entryTime = 3 * time.Millisecond

// wait is the result of group.wants.
type wait struct {
	count    int
	patience time.Duration
}

func waitOf(g *group, waiting int) wait {
	count, patience := g.wants(waiting)
	return wait{count, patience}
}

func TestEntriesWaitForThoseWhoComeBack(t *testing.T) {
	for _, c := range []struct {
		name    string
		flying  []int // entries under way, of which the first is answered
		waiting int   // commands that wait then
		now     int   // commands that wait when an entry may leave
		want    wait
	}{
		{"alone", []int{1}, 0, 1, wait{}},
		{"one left without the others", []int{1}, 15, 15, wait{16, entryTime}},
		{"all went together", []int{16}, 0, 1, wait{16, entryTime}},
		{"half of them are still under way", []int{8, 8}, 0, 8, wait{16, entryTime}},
		{"all are back", []int{16}, 0, 16, wait{}},
		{"more than an entry can have", []int{maxBatch, 50}, 0, maxBatch - 1, wait{maxBatch, entryTime}},
		{"an entry is full", []int{maxBatch, 50}, 0, maxBatch, wait{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var g group
			if got := waitOf(&g, 1); got != (wait{}) {
				t.Errorf("the first command waits: %v", got)
			}
			for _, n := range c.flying {
				g.left(n)
			}
			g.answered(c.flying[0], c.waiting, entryTime)
			if got := waitOf(&g, c.now); got != c.want {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}

func TestNoEntryWaitsLong(t *testing.T) {
	var g group
	g.left(2)
	g.answered(2, 0, time.Minute)
	if got := waitOf(&g, 1); got != (wait{2, maxPatience}) {
		t.Errorf("got %v", got)
	}
}

// Independent callers come at any time: waiting for them gains nothing, and entries rarely try it.
func TestEntriesStopWaitingInVain(t *testing.T) {
	const entries = 100 * maxRest
	var g group
	waits := 0
	for range entries {
		g.left(4)
		g.answered(4, 4, entryTime)
		if count, _ := g.wants(4); count > 0 {
			waits++
			g.came(5, count)
		}
	}
	if waits < 90 || waits > 110 {
		t.Errorf("%d of %d entries waited", waits, entries)
	}
}

// Large commands fill an entry before all callers have returned.
func TestFullEntryDoesNotWait(t *testing.T) {
	for _, row := range []struct {
		name string
		size int
		want time.Duration
	}{
		{"small commands", 100, entryTime},
		{"large commands", maxBatchBytes / 4, 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := New(Options{})
				p.group.callers, p.group.took = 64, entryTime
				for range 4 {
					if err := p.queues.add(&proposal{command: make([]byte, row.size)}, time.Now()); err != nil {
						t.Fatal(err)
					}
				}
				begin := time.Now()
				p.gather()
				if took := time.Since(begin); took != row.want {
					t.Errorf("the entry waited for %v, want %v", took, row.want)
				}
				if batch, _ := p.take(); len(batch) != 4 || p.queues.groupedBytes != 0 {
					t.Errorf("the entry has %d commands, %d bytes are left", len(batch), p.queues.groupedBytes)
				}
			})
		})
	}
}
