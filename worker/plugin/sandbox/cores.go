package sandbox

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"
)

const (
	quantum    = 2 * time.Millisecond  // between decisions while a process waits for a core
	window     = 40 * time.Millisecond // usage falls to 1/e in this time
	shortWork  = 20 * time.Millisecond // a run or compilation is long once it has held a core for this time
	longWeight = 4                     // long work counts this many times, so it yields to short work but never starves
)

// cores runs the processes of the tenants that have recently used the cores least, and pauses all others. The same rule orders
// the processes of one tenant.
type cores struct {
	count int

	mu      sync.Mutex
	queue   []*task // the tasks that have work
	tenants map[string]float64
	updated time.Time
	timer   *time.Timer
}

// task is a process as cores sees it. The mutex of cores guards its fields.
type task struct {
	tenant  string
	pause   func(bool)
	running bool
	held    time.Duration // the time on a core since begin
	usage   float64
	charged time.Time // the time to which usage refers
}

// begin starts the next run or compilation of t.
func (c *cores) begin(t *task) {
	c.change(func() { t.held = 0 })
	c.join(t)
}

// join lets t run whenever it is its turn.
func (c *cores) join(t *task) {
	c.change(func() {
		if !slices.Contains(c.queue, t) {
			c.queue = append(c.queue, t)
		}
	})
}

// leave pauses t until it joins again.
func (c *cores) leave(t *task) {
	c.change(func() {
		c.queue = slices.DeleteFunc(c.queue, func(other *task) bool { return other == t })
		t.set(false)
	})
}

// held returns the time that t has had a core since begin.
func (c *cores) held(t *task) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.charge()
	return t.held
}

// change calls edit and assigns the cores anew.
func (c *cores) change(edit func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.charge()
	edit()
	for _, t := range c.queue {
		t.usage *= decay(c.updated.Sub(t.charged))
		t.charged = c.updated
	}
	slices.SortStableFunc(c.queue, func(a, b *task) int {
		return cmp.Or(cmp.Compare(c.tenants[a.tenant], c.tenants[b.tenant]), cmp.Compare(a.usage, b.usage))
	})
	for i, t := range slices.Backward(c.queue) { // pauses come first
		t.set(i < c.count)
	}
	if c.timer != nil {
		c.timer.Stop()
	}
	if len(c.queue) > c.count {
		c.timer = time.AfterFunc(quantum, func() { c.change(func() {}) })
	}
}

// charge adds the time since its last call to the running tasks and their tenants.
func (c *cores) charge() {
	now := time.Now()
	elapsed := now.Sub(c.updated)
	c.updated = now
	kept := decay(elapsed)
	for tenant := range c.tenants {
		c.tenants[tenant] *= kept
	}
	maps.DeleteFunc(c.tenants, func(_ string, usage float64) bool { return usage < 1e-9 })
	for _, t := range c.queue {
		if !t.running {
			continue
		}
		cost := 1 - kept
		t.held += elapsed
		if t.held > shortWork {
			cost *= longWeight
		}
		t.usage, t.charged = t.usage*kept+cost, now
		c.tenants[t.tenant] += cost
	}
}

func decay(elapsed time.Duration) float64 { return math.Exp(-float64(elapsed) / float64(window)) }

func (t *task) set(running bool) {
	if t.running != running {
		t.running = running
		t.pause(!running)
	}
}
