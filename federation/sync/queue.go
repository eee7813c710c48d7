package sync

import (
	"cmp"
	"slices"
	"sync"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxBacklog is the number of changed objects beyond which a comparison replaces the queue.
const maxBacklog = 10_000

// queue holds the objects that have changed since the stored position of a connector, each once, in the order of their first change.
type queue struct {
	mu sync.Mutex // guards the rest
	// read is the last entry of the trail that was looked at.
	read    uint64
	changes []*change
	// waiting has the changes that are not being committed. A later change of such an object needs no second place.
	waiting map[urn.ID]*change
	// skipped is the last entry that may have changes which are not in the queue.
	skipped uint64
	rules   ruleChange
	// forgotten counts the objects that were dropped since the stored position, at skippedSince or later.
	forgotten    uint64
	skippedSince state.Time
}

type change struct {
	object      urn.ID
	first, last uint64
	at          state.Time
	// withdrawal is the first of these entries after which the object had left the scope; 0 if there is none.
	withdrawal uint64
	// released reports that peek has returned it, so it gets no further entries.
	released bool
}

func newQueue(position uint64) *queue { return &queue{read: position, waiting: map[urn.ID]*change{}} }

// add records the change of an object by an entry.
func (q *queue) add(object urn.ID, sequence uint64, at state.Time, left bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if sequence <= q.read {
		return
	}

	q.insert(object, sequence, at, left)
	if len(q.changes) > maxBacklog {
		if q.forgotten == 0 {
			q.skippedSince = q.changes[0].at
		}
		q.forgotten += uint64(len(q.changes))
		q.changes, q.waiting, q.skipped = nil, map[urn.ID]*change{}, sequence
	}
}

// offer adds objects for which a row of the state asks. They follow all that was read.
func (q *queue) offer(at state.Time, left bool, objects ...urn.ID) {
	q.mu.Lock()
	defer q.mu.Unlock()

	for _, object := range objects {
		q.insert(object, q.read+1, at, left)
	}
}

// withdrawals returns the number of changes after which an object has left the scope.
func (q *queue) withdrawals() (n int) {
	q.mu.Lock()
	defer q.mu.Unlock()

	for _, c := range q.changes {
		if c.withdrawal != 0 {
			n++
		}
	}

	return n
}

func (q *queue) insert(object urn.ID, sequence uint64, at state.Time, left bool) {
	c, ok := q.waiting[object]
	if !ok {
		c = &change{object: object, first: sequence, at: at}
		q.changes, q.waiting[object] = append(q.changes, c), c
	}

	c.last = max(c.last, sequence)
	if left {
		c.withdrawal = cmp.Or(c.withdrawal, sequence)
	}
}

// skip leaves the entries up to a sequence to a comparison.
func (q *queue) skip(sequence uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.read, q.skipped = sequence, sequence
}

// ruleChange is the last entry that changed a rule which can apply to the connector, or the right of an owner to share into its outgoing scope.
type ruleChange struct {
	sequence uint64
	at       state.Time
}

func (q *queue) addRule(c ruleChange) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if c.sequence > q.read {
		q.rules = c
	}
}

func (q *queue) ruleChange() ruleChange {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.rules
}

// advance records that the entries up to a sequence were looked at.
func (q *queue) advance(sequence uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.read = max(q.read, sequence)
}

func (q *queue) position() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.read
}

// front is the beginning of a queue.
type front struct {
	// changes begins with this number of withdrawals.
	changes     []exchange.Change
	withdrawals int
	// withdrawn is the entry up to which the queue has no withdrawal.
	withdrawn uint64
	// through is the entry up to which there are no other changes, unless skipped is after the stored position.
	through, skipped, rules uint64
}

// peek returns the changes for the next batch, withdrawals first, after it has dropped those that the stored position covers.
func (q *queue) peek(stored uint64) front {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.changes) > 0 && q.changes[0].last <= stored {
		q.pop()
	}
	if q.skipped <= stored {
		q.forgotten = 0
	}
	f := front{through: q.read, withdrawn: q.read, skipped: q.skipped, rules: q.rules.sequence}
	take := func(c *change, sequence uint64) {
		if len(f.changes) == wire.MaxItems {
			f.through = min(f.through, sequence-1)
			return
		}
		q.release(c)
		f.changes = append(f.changes, exchange.Change{ObjectID: c.object, Sequence: sequence})
	}
	for _, c := range q.changes {
		if c.withdrawal != 0 {
			f.withdrawn = min(f.withdrawn, c.withdrawal-1)
			take(c, q.changes[0].first) // a batch that ends before it must not move the position past the changes that it overtakes
		}
	}
	f.withdrawals = len(f.changes)
	for _, c := range q.changes {
		if c.withdrawal == 0 {
			take(c, c.first)
		}
	}
	return f
}

// drop removes changes from peek that are in a batch. The batch has the newest state, so it covers all released changes of an object.
func (q *queue) drop(committed []exchange.Change) {
	q.mu.Lock()
	defer q.mu.Unlock()
	objects := map[urn.ID]bool{}
	for _, c := range committed {
		objects[c.ObjectID] = true
	}
	q.changes = slices.DeleteFunc(q.changes, func(c *change) bool { return c.released && objects[c.object] })
}

func (q *queue) pop() {
	q.release(q.changes[0])
	q.changes[0], q.changes = nil, q.changes[1:]
}

func (q *queue) release(c *change) {
	c.released = true
	if q.waiting[c.object] == c {
		delete(q.waiting, c.object)
	}
}

func (q *queue) progress() connector.Progress {
	q.mu.Lock()
	defer q.mu.Unlock()
	p := connector.Progress{Waiting: q.forgotten + uint64(len(q.changes))}
	if q.forgotten > 0 {
		p.Since = q.skippedSince
	} else if len(q.changes) > 0 {
		p.Since = q.changes[0].at
	}
	return p
}
