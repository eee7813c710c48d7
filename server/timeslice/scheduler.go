// Package timeslice lets the long calls of a node take turns on its cores, by tenant. The Go scheduler shares the cores by
// goroutine, and polls the network only every 10 ms while all are busy, so short calls would wait behind every long one.
package timeslice

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// slice is how long a call computes before it asks for a slot again.
	slice = 2 * time.Millisecond
	// overdueAfter is the time after which a call that has not yielded loses its slot to other tenants.
	overdueAfter = 20 * time.Millisecond
	// lostAfter is the time after which it also loses the slot to calls of its own tenant.
	lostAfter = time.Second
	// reserveTime is how long one core stays free after a short call.
	reserveTime = 250 * time.Millisecond
	// sweepInterval is the time between two searches for idle tenants.
	sweepInterval = time.Second
)

// Scheduler has one slot for each core. It is safe for concurrent use.
type Scheduler struct {
	cores int
	// latest is the caller that got a slot last; nil while no slot is in use.
	latest atomic.Pointer[string]
	// shortSeen reports that another caller has made a short call since the last dispatch.
	shortSeen atomic.Bool
	// calls counts the short calls and the long ones.
	calls atomic.Uint64

	mu      sync.Mutex // guards the following fields, all tenants, and the slots of calls
	tenants map[string]*tenant
	// waiting are the tenants whose queue is not empty.
	waiting []*tenant
	// running is the number of slots in use.
	running int
	// begun counts the calls.
	begun uint64
	// reserveUntil is the time until which one core stays free.
	reserveUntil time.Time
	swept        time.Time
}

// New returns a Scheduler for a number of cores.
func New(cores int) *Scheduler { return &Scheduler{cores: cores, tenants: map[string]*tenant{}} }

// NoteShort reports a call that needs no slot. Unless its caller is the one that uses the slots, one core then stays free for
// a while. NoteShort takes no lock and reads no clock.
func (s *Scheduler) NoteShort(caller string) {
	s.calls.Add(1)
	if latest := s.latest.Load(); latest != nil && *latest != caller && !s.shortSeen.Load() {
		s.shortSeen.Store(true)
	}
}

// Calls returns the number of calls so far, which shows whether the node is idle.
func (s *Scheduler) Calls() uint64 { return s.calls.Load() }

// Begin returns a call that has not computed yet. It must be ended. The caller has the same form as in NoteShort.
func (s *Scheduler) Begin(tenantName, caller string) *Call {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sweep(time.Now())
	t := s.tenants[tenantName]
	if t == nil {
		t = &tenant{}
		s.tenants[tenantName] = t
	}
	t.calls++
	s.begun++
	s.calls.Add(1)
	return &Call{scheduler: s, tenant: t, caller: caller, number: s.begun}
}

// sweep forgets the tenants that have neither calls nor recent ones.
func (s *Scheduler) sweep(now time.Time) {
	if now.Sub(s.swept) < sweepInterval {
		return
	}
	s.swept = now
	maps.DeleteFunc(s.tenants, func(_ string, t *tenant) bool { return t.calls == 0 && t.recent(now) < slice })
}

// slots returns the number of slots that may be in use now.
func (s *Scheduler) slots(now time.Time) int {
	if s.shortSeen.Swap(false) {
		s.reserveUntil = now.Add(reserveTime)
	}
	if now.Before(s.reserveUntil) {
		return max(s.cores-1, 1)
	}
	return s.cores
}

// dispatch gives the free slots to waiting calls.
func (s *Scheduler) dispatch(now time.Time) {
	slots := s.slots(now)
	for s.running < slots {
		t := s.nextTenant(now, slots)
		if t == nil {
			break
		}
		c := t.next()
		s.dequeue(c)
		c.grant(now)
	}
	if s.running == 0 {
		s.latest.Store(nil)
	}
}

// nextTenant returns the waiting tenant with the least recent time; nil if none may have a slot. Overdue calls still
// count for their own tenant, which otherwise could run any number of them. Lost ones count up to twice the cores.
func (s *Scheduler) nextTenant(now time.Time, slots int) (next *tenant) {
	for _, t := range s.waiting {
		if t.running < slots && t.running+t.lost < 2*s.cores && (next == nil || t.recent(now) < next.recent(now)) {
			next = t
		}
	}
	return next
}

func (s *Scheduler) enqueue(c *Call) {
	t := c.tenant
	if len(t.queue) == 0 {
		s.waiting = append(s.waiting, t)
	}
	t.queue = append(t.queue, c)
}

func (s *Scheduler) dequeue(c *Call) {
	t := c.tenant
	t.queue = without(t.queue, c)
	if len(t.queue) == 0 {
		s.waiting = without(s.waiting, t)
	}
}

// without removes an element that a list contains.
func without[T comparable](list []T, element T) []T {
	at := slices.Index(list, element)
	return slices.Delete(list, at, at+1)
}
