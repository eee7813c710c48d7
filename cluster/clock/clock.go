// Package clock decides whether a node may stamp commands with its wall clock, and returns the time
// of the cluster.
package clock

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/failpoint"
)

const (
	// maxBehind is how far the wall clock may be behind the newest stamp.
	maxBehind = 500 * time.Millisecond
	// maxStep is how far the wall clock may run ahead of the monotonic one.
	maxStep = 5 * time.Second
	// believed is how long a step must last before it is accepted: after the machine slept, but not
	// while its clock is set back and forth.
	believed = 30 * time.Second
	// fresh is how long a comparison with another clock is valid.
	fresh = 30 * time.Second
)

// Clock checks this node's wall clock. Stamps never decrease, so a clock that was ahead once would
// stop the time of the whole cluster. It is safe for concurrent use.
type Clock struct {
	bound time.Duration
	now   func() reading

	mu     sync.Mutex
	last   time.Time // the newest stamp that was applied
	base   reading   // when wall and monotonic clock last agreed with the cluster
	odd    reading   // since when they differ; zero when they do not
	unsure bool      // nothing has confirmed the wall clock since the start
	others map[string]sighting
	voters []string
	// counted reports whether the voters are known.
	counted bool
	// middle is how far most clocks are ahead of this node's monotonic one, since 1970 in
	// nanoseconds; 0 if there was no comparison.
	middle atomic.Int64
}

// reading is the value of both clocks at one moment.
type reading struct {
	wall time.Time
	mono time.Duration
}

// sighting is the result of a comparison with another clock: how far that is ahead of this node's
// monotonic clock, and the possible error.
type sighting struct {
	lead, slack time.Duration
	at          time.Duration
}

// Wall returns the wall clock of this machine, or the one that tests set for a process.
func Wall() time.Time { return time.Now().Round(0).Add(failpoint.Skew()) }

// New returns the clock of this node, which reads the time from wall; last is the newest stamp
// in the state. The clock is off when it differs from most others by more than bound.
func New(last time.Time, wall func() time.Time, bound time.Duration) *Clock {
	begin := time.Now()
	return start(last, bound, func() reading {
		return reading{wall: wall().Round(0), mono: time.Since(begin)}
	})
}

func start(last time.Time, bound time.Duration, now func() reading) *Clock {
	c := &Clock{bound: bound, now: now, last: last, base: now(), others: map[string]sighting{}}
	c.unsure = !last.IsZero() && c.base.wall.Sub(last) > maxStep
	return c
}

// Unsure reports whether a stamp would move the cluster's time far ahead with no confirmation
// but this node's clock, because it has just started: after hours without a write, or with a
// clock that is hours ahead.
func (c *Clock) Unsure() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.unsure && !c.backed(c.now())
}

// backed reports whether the clocks of most voters, including this node, agree with this one. In a
// cluster of one node they do.
func (c *Clock) backed(r reading) bool {
	same := 1
	for _, s := range c.seen(r) {
		if s.ahead(r).Abs()-s.slack <= c.bound {
			same++
		}
	}
	return c.counted && same > (len(c.voters)+1)/2
}

// ahead returns how far this node's clock is ahead of the other one.
func (s sighting) ahead(r reading) time.Duration {
	return time.Duration(r.wall.UnixNano()) - r.mono - s.lead
}

// Observe records the newest applied stamp. A stamp near the wall clock confirms the wall clock.
func (c *Clock) Observe(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = t
	if r := c.now(); r.wall.Sub(t).Abs() <= maxStep {
		c.base, c.odd, c.unsure = r, reading{}, false
	}
}

// Compare compares the wall clock of another node. As in NTP, half of the time that the answer
// took is the possible error.
func (c *Clock) Compare(node string, ask func() (time.Time, error)) error {
	sent := c.now().mono
	wall, err := ask()
	if err != nil {
		return err
	}
	received := c.now().mono
	s := sighting{slack: (received - sent) / 2, at: received}
	s.lead = time.Duration(wall.UnixNano()) - sent - s.slack
	c.mu.Lock()
	defer c.mu.Unlock()
	old, known := c.others[node]
	same := (s.lead - old.lead).Abs() <= s.slack+old.slack
	if known && same && old.slack < s.slack && s.at-old.at < fresh/2 {
		return nil // the older one is more precise
	}
	c.others[node] = s
	return nil
}

// Electorate sets the other voters. Only their clocks count.
func (c *Clock) Electorate(others []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.voters, c.counted = others, true
	r := c.now()
	leads := []time.Duration{time.Duration(r.wall.UnixNano()) - r.mono}
	for _, s := range c.seen(r) {
		leads = append(leads, s.lead)
	}
	if len(leads) == 1 {
		c.middle.Store(0)
		return
	}
	slices.Sort(leads)
	// Of an even number the lower one: no majority has a later time.
	c.middle.Store(int64(leads[(len(leads)-1)/2]))
}

// seen returns the comparisons that are valid now. The lock is held.
func (c *Clock) seen(r reading) []sighting {
	var seen []sighting
	for _, v := range c.voters {
		if s, ok := c.others[v]; ok && r.mono-s.at <= fresh {
			seen = append(seen, s)
		}
	}
	return seen
}

// Now returns the time at which rights are judged: the time of this node, or the time of most nodes if
// this one is behind. So where a clock is wrong, temporary rights end early and not late.
func (c *Clock) Now() time.Time {
	r := c.now()
	if middle := c.middle.Load(); middle != 0 {
		if most := time.Unix(0, middle+int64(r.mono)); most.After(r.wall) {
			return most.UTC()
		}
	}
	return r.wall.UTC()
}

// Wall returns this node's wall clock.
func (c *Clock) Wall() time.Time { return c.now().wall }

// Offset returns how far this node's clock is ahead of the clocks of most nodes; 0 if there was no
// comparison.
func (c *Clock) Offset() time.Duration {
	middle := c.middle.Load()
	if middle == 0 {
		return 0
	}
	r := c.now()
	return r.wall.Sub(time.Unix(0, middle+int64(r.mono)))
}

// Off returns how far this node's clock is ahead of the clocks of a majority of the voters that
// differ from it by more than the bound; 0 if there is no such majority. One node of two cannot
// know which clock is right.
func (c *Clock) Off() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.off(c.now())
}

func (c *Clock) off(r reading) time.Duration {
	var apart []time.Duration
	for _, s := range c.seen(r) {
		if ahead := s.ahead(r); ahead.Abs()-s.slack > c.bound {
			apart = append(apart, ahead)
		}
	}
	if len(apart) <= (len(c.voters)+1)/2 {
		return 0
	}
	slices.SortFunc(apart, func(a, b time.Duration) int { return cmp.Compare(a.Abs(), b.Abs()) })
	return apart[len(apart)/2]
}

// Stamp returns the time for commands that are proposed now, or the fault clock-skew.
func (c *Clock) Stamp() (time.Time, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.now()
	if off := c.off(r); off != 0 {
		return time.Time{}, fault.New(fault.ClockSkew, "the leader's clock is %s; another node is to lead", Apart(off))
	}
	if behind := c.last.Sub(r.wall); behind > maxBehind {
		return time.Time{}, fault.New(fault.ClockSkew, "the leader's clock is %v behind the newest entry; set it", behind.Round(time.Millisecond))
	}
	step := r.wall.Sub(c.base.wall) - (r.mono - c.base.mono)
	if c.unsure = c.unsure && !c.backed(r); c.unsure {
		step = r.wall.Sub(c.last)
	}
	if step <= maxStep {
		c.odd = reading{}
		return r.wall.UTC(), nil
	}
	if c.odd.wall.IsZero() {
		c.odd = r
	}
	if r.mono-c.odd.mono < believed {
		return time.Time{}, fault.New(fault.ClockSkew, "the leader's clock is %v ahead of its last confirmed time; it is accepted if it stays there", step.Round(time.Second))
	}
	c.base, c.odd, c.unsure = r, reading{}, false
	return r.wall.UTC(), nil
}

// Apart describes how far a clock is from most others.
func Apart(off time.Duration) string {
	if off < 0 {
		return (-off).Round(time.Millisecond).String() + " behind the clocks of most nodes"
	}
	return off.Round(time.Millisecond).String() + " ahead of the clocks of most nodes"
}
