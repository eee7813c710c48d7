package timeslice

import (
	"context"
	"errors"
	"time"
)

// MaxWaiting is the number of calls of one tenant that can wait for a slot. Each keeps a state of the node open.
const MaxWaiting = 2048

// ErrTooMany is returned for a call whose tenant has MaxWaiting waiting calls.
var ErrTooMany = errors.New("timeslice: too many calls of the tenant are waiting")

// Call is the computation of one call. Only one goroutine may use it.
type Call struct {
	scheduler *Scheduler
	tenant    *tenant
	caller    string
	// number orders the calls by their beginning.
	number uint64
	// since is the start of the current slice; zero while the call waits.
	since time.Time
	// started reports that the call has had a slice.
	started bool
	// granted receives a value with each slot. It is nil until the call first needs one.
	granted chan struct{}

	slot slotState
	// timer makes the slot overdue, and then lost.
	timer *time.Timer
}

type slotState uint8

const (
	noSlot slotState = iota
	held
	// overdue is a slot that other tenants may use again, because its call did not yield in time.
	overdue
	// lost is an overdue slot that its own tenant may use again, so that a blocked call does not stop the call that it waits for.
	// nextTenant bounds the lost slots of a tenant.
	lost
)

// Yield returns when the call may compute, or with the error of the context. Within a slice it only reads the clock. The caller
// must hold no lock, and should yield about every 100 µs.
func (c *Call) Yield(ctx context.Context) error {
	if !c.since.IsZero() && time.Since(c.since) < slice {
		return nil
	}
	queued, err := c.request()
	if err != nil {
		return err
	}
	if queued {
		select {
		case <-c.granted:
		case <-ctx.Done():
			c.withdraw()
			return ctx.Err()
		}
	}
	c.since, c.started = time.Now(), true
	return nil
}

// request ends the current slice and asks for the next. The first one needs no slot if the tenant has computed little. Slices
// are charged in advance, so that only a few of many simultaneous calls start that way.
func (c *Call) request() (queued bool, err error) {
	s, t := c.scheduler, c.tenant
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	c.endSlice(now)
	if !c.started && t.recent(now) < freeTime {
		t.charge(now, slice)
		return false, nil
	}
	if c.granted == nil {
		if len(t.queue) >= MaxWaiting {
			return false, ErrTooMany
		}
		c.granted = make(chan struct{}, 1)
	}
	s.enqueue(c)
	s.dispatch(now)
	return true, nil
}

// withdraw removes the call from its queue, or returns the slot that it has just got.
func (c *Call) withdraw() {
	s := c.scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.slot == noSlot {
		s.dequeue(c)
		return
	}
	<-c.granted
	now := time.Now()
	c.since = now
	c.endSlice(now)
	s.dispatch(now)
}

// Pause gives up the slot before the call waits for something else. The next Yield takes one again.
func (c *Call) Pause() {
	if c.since.IsZero() {
		return
	}
	s := c.scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	c.endSlice(now)
	s.dispatch(now)
}

// End must be called once, when the call has finished computing.
func (c *Call) End() {
	s := c.scheduler
	if c.granted == nil {
		s.NoteShort(c.caller)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	c.endSlice(now)
	c.tenant.calls--
	s.dispatch(now)
}

// grant gives the call a slot. The scheduler is locked.
func (c *Call) grant(now time.Time) {
	c.slot = held
	c.scheduler.running++
	c.scheduler.latest.Store(&c.caller)
	c.tenant.running++
	c.tenant.charge(now, slice)
	if c.timer == nil {
		c.timer = time.AfterFunc(overdueAfter, c.expire)
	} else {
		c.timer.Reset(overdueAfter)
	}
	c.granted <- struct{}{}
}

// expire takes the slot from a call that is blocked, or computes without yielding: first for other tenants, then for its own.
func (c *Call) expire() {
	s := c.scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	switch c.slot {
	case held:
		c.slot = overdue
		s.running--
		c.timer.Reset(lostAfter - overdueAfter)
	case overdue:
		c.slot = lost
		c.tenant.running--
		c.tenant.lost++
	case noSlot, lost:
	}
	s.dispatch(time.Now())
}

// endSlice corrects the charge for the current slice, if there is one, and frees its slot. The scheduler is locked.
func (c *Call) endSlice(now time.Time) {
	if c.since.IsZero() {
		return
	}
	c.tenant.charge(now, now.Sub(c.since)-slice)
	c.since = time.Time{}
	if c.slot == held {
		c.scheduler.running--
	}
	if c.slot == held || c.slot == overdue {
		c.timer.Stop()
		c.tenant.running--
	}
	if c.slot == lost {
		c.tenant.lost--
	}
	c.slot = noSlot
}
