package solo

import (
	"sync"
	"time"
)

// Start is the initial time of a Store's clock.
var Start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// Clock is a clock that tests control.
type Clock struct {
	mu  sync.Mutex // guards the fields below
	now time.Time
	// read is the time of the process at the last call of Now; zero until Follow is called.
	read time.Time
}

// Now returns the time of the clock and advances it by a microsecond.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if last := c.read; !last.IsZero() {
		c.read = time.Now()
		c.now = c.now.Add(c.read.Sub(last))
	}
	c.now = c.now.Add(time.Microsecond)
	return c.now
}

// Follow makes the clock also advance with the time of the process, which is virtual in synctest.Test.
func (c *Clock) Follow() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read = time.Now()
}

// Unfollow ends Follow, so that no deadline passes because a test is slow.
func (c *Clock) Unfollow() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read = time.Time{}
}

// Advance advances the clock.
func (c *Clock) Advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

// Set sets the clock, also to an earlier time.
func (c *Clock) Set(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = now
}
