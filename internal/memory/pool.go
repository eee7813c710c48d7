package memory

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

const (
	// modestClaim is the size up to which a call does not wait behind the large calls of its tenant.
	modestClaim = 512 << 10
	// leastShare is the divisor of the capacity for the share of an account while little is free.
	leastShare = 64
	// maxWaiting is the number of calls of one account that can wait.
	maxWaiting = 2048
)

// pool divides a number of bytes among accounts.
type pool struct {
	capacity int64

	mu sync.Mutex // guards the fields below, all accounts and all claims
	usage
	accounts map[accountName]*account
	// waiting are the accounts whose queue is not empty.
	waiting []*account
	// opened counts the claims.
	opened           uint64
	refused, dropped uint64
	// checking reports that a timer will run dropForWaiting.
	checking bool
}

// usage is the size of some claims.
type usage struct {
	bytes int64
	// blocked is the part whose calls wait for more room, and atClients the part whose calls wait for their clients.
	blocked, atClients int64
}

// accountName identifies an account. Transfers last long, so they must not use up the room for their tenant's other
// calls.
type accountName struct {
	tenant    string
	transfers bool
}

// account has the claims of one tenant. It exists while there are some.
type account struct {
	name accountName
	usage
	claims map[*claim]struct{}
	// queue has the claims that wait, the oldest first, so that calls which have begun also finish.
	queue []*claim
}

// claim is the part of a pool that one lease holds.
type claim struct {
	pool    *pool
	account *account
	number  uint64
	bytes   int64

	// wanted is the size for which the claim waits. granted is closed when it has that size.
	wanted  int64
	granted chan struct{}

	// disconnect ends the call. It is nil unless the call waits for its client, which it has done since waitingSince,
	// and first did at firstWait.
	disconnect              func()
	waitingSince, firstWait time.Time
}

func newPool(capacity int64) *pool {
	return &pool{capacity: capacity, accounts: map[accountName]*account{}}
}

// open returns an empty claim, which must be closed.
func (p *pool) open(name accountName) *claim {
	p.mu.Lock()
	defer p.mu.Unlock()

	a := p.accounts[name]
	if a == nil {
		a = &account{name: name, claims: map[*claim]struct{}{}}
		p.accounts[name] = a
	}

	p.opened++
	c := &claim{pool: p, account: a, number: p.opened}
	a.claims[c] = struct{}{}

	return c
}

func (c *claim) close() {
	p, a := c.pool, c.account
	p.mu.Lock()
	defer p.mu.Unlock()

	c.resize(0)
	delete(a.claims, c)
	if len(a.claims) == 0 {
		delete(p.accounts, a.name)
	}

	p.dispatch()
}

// counted returns the size with which a call counts. The limit lets each valid call run, however small the pool is.
func (p *pool) counted(size int64) int64 { return min(size, p.capacity/2) }

func (p *pool) free() int64 { return p.capacity - p.bytes }

// limit is the capacity, which shares alone never fill, with a reserve for the first call of each further account.
func (p *pool) limit() int64 { return p.capacity + p.capacity/4 }

func (p *pool) isFull() bool { return p.bytes >= p.limit() }

// resize sets the size of a claim that does not wait. The pool is locked.
func (c *claim) resize(size int64) {
	change := size - c.bytes
	c.bytes = size
	c.account.bytes += change
	c.pool.bytes += change
}

// set gives the claim a size whether or not there is room, because the memory is in use already.
func (c *claim) set(size int64) {
	p := c.pool
	p.mu.Lock()
	defer p.mu.Unlock()

	c.resize(p.counted(size))
	p.dispatch()
}

// tryGrow gives the claim a larger size if it need not wait for that. An urgent or modest claim passes the queue, and
// its account can have twice as much as remains free.
func (c *claim) tryGrow(size int64, urgent bool) bool {
	p, a := c.pool, c.account
	p.mu.Lock()
	defer p.mu.Unlock()

	size = p.counted(size)
	growth := size - c.bytes
	if growth <= 0 {
		return true
	}

	passes := (urgent || size <= modestClaim) && a.bytes+growth <= 2*(p.free()-growth)
	if !passes && (len(a.queue) > 0 || !p.admits(a, growth, c.bytes)) {
		return false
	}

	c.resize(size)

	return true
}

// trySpare gives the claim a larger size if its account then still uses little.
func (c *claim) trySpare(size int64) bool {
	p := c.pool
	p.mu.Lock()
	defer p.mu.Unlock()

	if c.account.bytes+size-c.bytes > p.free()/4 {
		return false
	}

	c.resize(max(size, c.bytes))

	return true
}

// admits reports whether an account may grow. own is the size of the claim that asks, unless that is blocked.
//
// If all calls of an account or of the pool wait for more room, none would free any. One of them then goes on.
func (p *pool) admits(a *account, growth, own int64) bool {
	if p.isFull() {
		return p.bytes == p.blocked+own
	}

	share := max(p.free()-growth, p.capacity/leastShare)

	return a.bytes+growth <= share || a.bytes == a.blocked+own
}

// enqueue lets the claim wait for a larger size. It returns nil if the queue is full. Otherwise the caller must receive
// from the channel, or call giveUp.
func (c *claim) enqueue(size int64) <-chan struct{} {
	p, a := c.pool, c.account
	p.mu.Lock()
	defer p.mu.Unlock()

	if len(a.queue) == maxWaiting {
		return nil
	}

	if len(a.queue) == 0 {
		p.waiting = append(p.waiting, a)
	}

	granted := make(chan struct{})
	c.wanted, c.granted = p.counted(size), granted
	a.queue = slices.Insert(a.queue, c.position(), c)
	a.blocked += c.bytes
	p.blocked += c.bytes

	p.dispatch()
	p.scheduleCheck()

	return granted
}

// position returns the place of the claim in the queue of its account.
func (c *claim) position() int {
	at, _ := slices.BinarySearchFunc(c.account.queue, c, byAge)
	return at
}

func byAge(a, b *claim) int { return cmp.Compare(a.number, b.number) }

// dequeue ends the wait of a claim. The pool is locked.
func (c *claim) dequeue() {
	p, a := c.pool, c.account

	at := c.position()
	a.queue = slices.Delete(a.queue, at, at+1)
	a.blocked -= c.bytes
	p.blocked -= c.bytes
	c.granted = nil

	if len(a.queue) == 0 {
		p.waiting = slices.DeleteFunc(p.waiting, func(other *account) bool { return other == a })
	}
}

// giveUp counts a refusal, and ends the wait of the claim if it has not ended.
func (c *claim) giveUp() {
	p := c.pool
	p.mu.Lock()
	defer p.mu.Unlock()

	p.refused++
	if c.granted != nil {
		c.dequeue()
		p.dispatch()
	}
}

// dispatch gives the free room to waiting claims, first in the accounts that use the least.
func (p *pool) dispatch() {
	for {
		order := byUse
		if p.isFull() { // the same call must exceed the capacity each time, until it ends
			order = byFirstClaim
		}

		var next *account
		for _, a := range p.waiting {
			if p.admits(a, a.nextGrowth(), 0) && (next == nil || order(a, next) < 0) {
				next = a
			}
		}

		if next == nil {
			return
		}

		c := next.queue[0]
		close(c.granted)
		c.dequeue()
		c.resize(c.wanted)
	}
}

// nextGrowth returns the bytes for which the first claim in the queue waits.
func (a *account) nextGrowth() int64 { return a.queue[0].wanted - a.queue[0].bytes }

// byUse and byFirstClaim order accounts with waiting claims.
func byUse(a, b *account) int { return cmp.Or(cmp.Compare(a.bytes, b.bytes), byFirstClaim(a, b)) }

func byFirstClaim(a, b *account) int { return byAge(a.queue[0], b.queue[0]) }

func (p *pool) stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()

	s := Stats{Capacity: p.capacity, Used: p.bytes, Refused: p.refused, Dropped: p.dropped}
	for _, a := range p.waiting {
		s.Waiting += len(a.queue)
	}

	return s
}
