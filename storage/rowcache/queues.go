package rowcache

import (
	"hash/maphash"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// The limits of a shard.
const (
	// minRecentBytes is the least room of the recent entries, 8 MiB in all shards. A smaller cache has no others.
	minRecentBytes = 128 << 10
	// growth is the room that an evicted entry adds when it returns, in multiples of its size. Each eviction takes away
	// half of its size.
	growth = 16
	// ghosts is the number of evicted names that it remembers.
	ghosts = 1024
)

// twoQueues has the rows of a shard by key, and its scans by prefix. It evicts by the policy 2Q: an entry begins in a
// small queue, and enters the main one only if it is read again after its eviction from there.
//
// A pass over many objects reads each one a few times, and then never again. With one queue, it would displace the rows
// of all other callers by some that only slow down the garbage collector. If evicted entries do return, the small
// queue grows into the free part of the cache, so that a large set of rows in use does not have to be read twice.
type twoQueues struct {
	recent, main *queue
	// limit is the size of both queues, and room the current limit of recent.
	limit, room int
	// evicted has hashes of the names that have left recent. A collision can only put an entry into the other queue.
	evicted [ghosts]uint32
	seed    maphash.Seed
}

// queue has entries in the order of their last use.
type queue struct {
	*simplelru.LRU[string, entry]
	bytes int
}

func newTwoQueues(limit int) *twoQueues {
	return &twoQueues{recent: newQueue(), main: newQueue(), limit: limit, room: minRecentBytes, seed: maphash.MakeSeed()}
}

func newQueue() *queue {
	q := &queue{}
	q.LRU, _ = simplelru.NewLRU(1<<30, func(name string, e entry) { // it fails only for sizes below 1
		e.end()
		q.bytes -= e.weight(name)
	})

	return q
}

func (c *twoQueues) get(name string) (entry, bool) {
	if e, ok := c.recent.Get(name); ok {
		return e, true
	}

	return c.main.Get(name)
}

// peek returns an entry, or nil, without counting that as a use.
func (c *twoQueues) peek(name string) entry {
	e, ok := c.recent.Peek(name)
	if !ok {
		e, _ = c.main.Peek(name)
	}

	return e
}

// add adds an entry, or replaces the one that another reader has added meanwhile.
func (c *twoQueues) add(name string, e entry) {
	c.remove(name)

	to := c.recent
	if ghost, hash := c.ghostOf(name); *ghost == hash {
		to = c.main
		c.room = min(c.room+growth*e.weight(name), c.limit)
	}

	to.Add(name, e)
	to.bytes += e.weight(name)

	for c.recent.bytes > c.recentLimit() {
		oldest, evicted, _ := c.recent.RemoveOldest()
		if c.limit > minRecentBytes {
			ghost, hash := c.ghostOf(oldest)
			*ghost = hash
			c.room = max(c.room-evicted.weight(oldest)/2, minRecentBytes)
		}
	}

	for c.recent.bytes+c.main.bytes > c.limit {
		c.main.RemoveOldest()
	}
}

// recentLimit returns the size that recent can have now. Only its least room displaces entries of main.
func (c *twoQueues) recentLimit() int {
	free := max(c.limit-c.main.bytes, minRecentBytes)

	return min(c.room, free, c.limit)
}

// ghostOf returns the place of a name in evicted, and its hash, which is not 0.
func (c *twoQueues) ghostOf(name string) (ghost *uint32, hash uint32) {
	h := maphash.String(c.seed, name)

	return &c.evicted[h%ghosts], uint32(h>>32) | 1
}

func (c *twoQueues) remove(name string) {
	if !c.recent.Remove(name) {
		c.main.Remove(name)
	}
}

func (c *twoQueues) purge() {
	c.recent.Purge()
	c.main.Purge()
}

func (c *twoQueues) values() []entry { return append(c.recent.Values(), c.main.Values()...) }
