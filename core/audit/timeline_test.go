package audit

import (
	"math/rand/v2"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

func TestTimelineAgreesWithBinarySearch(t *testing.T) {
	t.Parallel()
	l := newLog(t)
	l.fill(70, 1)
	l.fill(200, 45)
	l.later = -20_000_000 // several commands get the same time
	l.fill(90, 3)
	v := l.view()

	// The second timeline sees the first 50 entries as pruned.
	last := load(v, 50)
	l.rewrite(prunedBases.Key(), state.MustMarshal(&prunedBase{
		Size: 50, Revision: last.Revision, Timestamp: parse(last).Timestamp,
	}))

	random := rand.New(rand.NewPCG(1, 2))
	for _, v := range []state.View{v, l.view()} {
		timeline := NewTimeline(v)
		for range 500 {
			at := testStart + state.Time(random.IntN(120)*1_000_000-random.IntN(2))
			if got, want := timeline.SizeAt(at), SizeAt(v, RevisionAt(v, at)); got != want {
				t.Fatalf("with %d pruned entries, SizeAt(%s) = %d, want %d", Pruned(v), at, got, want)
			}
		}
	}
}

func TestTimelineReportsDamagedEntry(t *testing.T) {
	t.Parallel()
	l := newLog(t)
	l.fill(20, 1)
	at := storedTime(parse(load(l.view(), 12)).Timestamp)
	l.rewrite(state.Key(key.Audit, uint64(12)), []byte{0xFF})

	if err := state.CatchDamage(func() { NewTimeline(l.view()).SizeAt(at) }); err == nil {
		t.Error("the search for the time of a damaged entry reported no damage")
	}
}
