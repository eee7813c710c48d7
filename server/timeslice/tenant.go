package timeslice

import (
	"cmp"
	"math"
	"slices"
	"time"
)

const (
	// decayTime is the time in which the recent time of a tenant falls to 1/e.
	decayTime = 200 * time.Millisecond
	// freeTime is the recent time from which a tenant's calls need a slot from their start. A tenant stays below it with a
	// twentieth of a core.
	freeTime = 10 * time.Millisecond
)

// tenant has the calls of one tenant, and the time that they have computed.
type tenant struct {
	// calls counts those that have not ended, running those that have a slot or are overdue, and lost those whose slot is lost.
	calls, running, lost int
	// queue has the calls that wait for a slot, in order of arrival.
	queue []*Call
	// oldestIsNext reports that the next slot goes to the call that began first.
	oldestIsNext bool
	// used was the recent time at usedAt.
	used   time.Duration
	usedAt time.Time
}

// next returns the waiting call that gets the next slot. The calls go round robin, but every second slot goes to the oldest. Otherwise
// many long calls would all advance at the same pace, and all time out.
func (t *tenant) next() *Call {
	c := t.queue[0]
	if t.oldestIsNext {
		c = slices.MinFunc(t.queue, func(a, b *Call) int { return cmp.Compare(a.number, b.number) })
	}
	t.oldestIsNext = !t.oldestIsNext
	return c
}

// recent returns the time that the tenant has computed, with exponentially less weight for the past.
func (t *tenant) recent(now time.Time) time.Duration {
	age := max(now.Sub(t.usedAt), 0)
	return time.Duration(float64(t.used) * math.Exp(-float64(age)/float64(decayTime)))
}

// charge adds to the recent time. A negative time returns the unused part of a slice.
func (t *tenant) charge(now time.Time, d time.Duration) {
	t.used, t.usedAt = max(t.recent(now)+d, 0), now
}
