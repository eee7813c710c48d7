package memory

import (
	"cmp"
	"maps"
	"math"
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
// A client that has stopped is dropped for the calls of its own account. If the pool is still full, clients of the
// largest accounts follow: a stopped one for a smaller account, and a slow one for a far smaller one.
func (p *pool) dropForWaiting(now time.Time) {
	hasStopped := func(c *claim) bool { return now.Sub(c.waitingSince) >= patience }
	isSlow := func(c *claim) bool { return now.Sub(c.firstWait) >= patience }

	excess := p.bytes - p.limit()
	for _, a := range p.waiting {
		excess -= a.dropClients(hasStopped, math.MaxInt64)
	}

	if excess < 0 {
		return
	}

	least := slices.MinFunc(p.waiting, byUse).bytes
	largestFirst := func(a, b *account) int { return cmp.Compare(b.bytes, a.bytes) }

	for _, a := range slices.SortedFunc(maps.Values(p.accounts), largestFirst) {
		if a.bytes > least {
			excess -= a.dropClients(hasStopped, excess)
		}

		if a.bytes > 2*least+p.capacity/16 {
			excess -= a.dropClients(isSlow, excess)
		}
	}
}

// dropClients drops matching clients until their size exceeds a limit, and returns that size.
func (a *account) dropClients(matches func(*claim) bool, limit int64) (size int64) {
	for c := range a.claims {
		if size <= limit && c.disconnect != nil && matches(c) {
			size += c.bytes
			c.drop()
		}
	}

	return size
}
