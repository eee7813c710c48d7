package memory

import (
	"slices"
	"time"
)

const (
	// patience is how long a client can keep room that other calls wait for.
	patience = 10 * time.Second
	// checkInterval is the time between two searches for such clients.
	checkInterval = 250 * time.Millisecond
)

// awaitClient notes that the call waits for its client, until clientDone.
func (c *claim) awaitClient(disconnect func()) {
	p := c.pool
	p.mu.Lock()
	defer p.mu.Unlock()

	c.disconnect, c.waitingSince = disconnect, time.Now()
	if c.firstWait.IsZero() {
		c.firstWait = c.waitingSince
	}

	c.account.atClients += c.bytes
	p.atClients += c.bytes
	p.dropExcess(c.account)
}

func (c *claim) clientDone() {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()

	c.endClientWait()
}

// endClientWait reverses awaitClient, unless that has been done. The pool is locked.
func (c *claim) endClientWait() {
	if c.disconnect == nil {
		return
	}

	c.disconnect = nil
	c.account.atClients -= c.bytes
	c.pool.atClients -= c.bytes
}

// drop disconnects the client of a claim. The claim keeps its size until its call has ended. The pool is locked.
func (c *claim) drop() {
	go c.disconnect() // a deadline of HTTP/2 can wait for the connection
	c.endClientWait()
	c.pool.dropped++
}

// dropExcess bounds the replies that could not wait for room, because their size was not known in time. It
// drops the clients that have waited longest.
func (p *pool) dropExcess(grown *account) {
	for grown.atClients > p.capacity*7/8 {
		grown.longestWaiting().drop()
	}

	for p.atClients > 2*p.capacity {
		largest := grown
		for _, a := range p.accounts {
			if a.atClients > largest.atClients {
				largest = a
			}
		}

		largest.longestWaiting().drop()
	}
}

// longestWaiting returns the claim whose client has made no progress for the longest time; nil if none waits for one.
func (a *account) longestWaiting() (longest *claim) {
	for c := range a.claims {
		if c.disconnect != nil && (longest == nil || c.waitingSince.Before(longest.waitingSince)) {
			longest = c
		}
	}

	return longest
}

// scheduleCheck has dropForWaiting run repeatedly while calls wait. The pool is locked.
func (p *pool) scheduleCheck() {
	if p.checking || len(p.waiting) == 0 {
		return
	}

	p.checking = true
	time.AfterFunc(checkInterval, func() {
		p.mu.Lock()
		defer p.mu.Unlock()

		p.checking = false
		if len(p.waiting) > 0 {
			p.dropForWaiting(time.Now())
			p.scheduleCheck()
		}
	})
}

// dropForWaiting makes room for the waiting calls. A tenant's load never disconnects the clients of a tenant that uses
// less.
//
// A client that has stopped is dropped for the calls of its own account. If the pool is full, it is also dropped for a
// smaller account, and a slow client for a far smaller one.
func (p *pool) dropForWaiting(now time.Time) {
	first := slices.MinFunc(p.waiting, byUse)
	missing := first.nextGrowth()

	for _, a := range p.accounts {
		dropsStopped := len(a.queue) > 0 || (p.isFull() && a.bytes > first.bytes)
		dropsSlow := p.isFull() && a.bytes > 2*first.bytes+p.capacity/16

		for c := range a.claims {
			if c.disconnect == nil {
				continue
			}

			if dropsStopped && now.Sub(c.waitingSince) >= patience {
				c.drop()
			} else if dropsSlow && missing > 0 && now.Sub(c.firstWait) >= patience {
				missing -= c.bytes
				c.drop()
			}
		}
	}
}
