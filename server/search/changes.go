package search

import (
	"iter"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// observed is an engine that reports the keys of its batches to a cache.
type observed struct {
	storage.Engine
	cache *Cache
}

// Apply implements storage.Engine.
func (e *observed) Apply(b *storage.Batch) error {
	c := e.cache
	c.applying.Lock()
	defer c.applying.Unlock()
	if err := e.Engine.Apply(b); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, commit := range b.Commits {
		for i := 0; i < len(commit.Writes) && len(c.shards) > 0; i++ {
			c.route(&commit.Writes[i], commit.Revision)
		}
		c.revision = commit.Revision
	}
	return nil
}

// Replace implements storage.Engine.
func (e *observed) Replace(revision uint64, fill func(add func(storage.Version) error) error) error {
	c := e.cache
	c.applying.Lock()
	defer c.applying.Unlock()
	err := e.Engine.Replace(revision, fill)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.shards {
		c.drop(s)
	}
	c.revision = e.Published()
	return err
}

// route queues a write for the shards that it changes.
func (c *Cache) route(w *storage.Write, revision uint64) {
	tail := len(w.Key) - len(search.ID{})

	switch key.SpaceID(w.Key) {
	case key.ObjectOwner.ID, key.ObjectOrg.ID, key.ProjectionType.ID, objects.ParentSpace.ID, grants.ReceiverSpace.ID:
		if s := c.shards[string(w.Key[:tail])]; s != nil {
			c.move(s, search.ID(w.Key[tail:]), !w.Delete, revision)
		}
	case key.Tuple.ID:
		c.routeTuple(w, revision)
	case key.Object.ID:
		id := search.ID(w.Key[tail:])
		c.changed(id, revision)
		if c.mayBeImport(id) && objects.IsErasedIn(w.Value) { // it has no key of its own
			c.purge(id)
		}
	case key.RuleRoster.ID:
		if id, ok := rules.BoundObject(w.Key).Bytes(); ok {
			c.changed(id, revision)
		}
	case key.ContentKey.ID: // the content of a destroyed key must not stay in memory
		_, parts := key.Decode(w.Key)
		if object := urn.ID(parts.String()); urn.IsValid(object, urn.PrefixObject) {
			id, _ := object.Bytes()
			if w.Delete {
				c.changed(id, revision)
				c.purge(id)
			}
			return
		}

		c.importKeyChanges++
		for _, s := range c.shards {
			if s.mayHaveImports() {
				c.drop(s)
			}
		}
	}
}

// move queues that an object is in a shard from a revision on, or is not.
func (c *Cache) move(s *shard, id search.ID, joins bool, revision uint64) {
	if joins {
		c.holders.add(id, s)
	} else {
		c.holders.remove(id, s)
	}

	c.enqueue(s, search.Change{ID: id, Revision: revision, Joins: joins, Leaves: !joins})
}

// mayBeImport reports whether an object is in a shard with imports.
func (c *Cache) mayBeImport(id search.ID) bool {
	for s := range c.holders.of(id) {
		if s.mayHaveImports() {
			return true
		}
	}

	return false
}

// mayHaveImports reports whether the shard can have the opened content of an import. The caller holds Cache.mu.
func (s *shard) mayHaveImports() bool { return s.source.Sealed || s.hasImports }

// countImportKeyChanges returns the argument for a later call of noteImports.
func (c *Cache) countImportKeyChanges() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.importKeyChanges
}

// noteImports records that a load has read an import into a shard. It drops the shard if the key of a connector has
// changed during that load, when route could not know about the import yet.
func (c *Cache) noteImports(s *shard, keyChanges uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	s.hasImports = true
	if c.importKeyChanges != keyChanges && !s.dropped {
		c.drop(s)
	}
}

func (c *Cache) changed(id search.ID, revision uint64) {
	for s := range c.holders.of(id) {
		c.enqueue(s, search.Change{ID: id, Revision: revision})
	}
}

// enqueue queues a change. If the queues take an eighth of the memory, it drops a shard that would be loaded as fast as updated.
func (c *Cache) enqueue(s *shard, change search.Change) {
	const changeSize, share, slack = 32, 8, 64
	s.queue = append(s.queue, change)
	c.queued++
	if len(s.queue) > s.rows+slack && c.queued*changeSize > c.Limit/share {
		c.drop(s)
	}
}

// holders finds the shards that have an object. Its large map has no pointers, so the garbage collector does not read it.
type holders struct {
	// numbers has the shards of each object at the positions from 0.
	numbers map[holder]uint32
	shards  map[uint32]*shard
	last    uint32
}

// holder has the serial of an object in two halves, which saves padding.
type holder struct{ high, low, position uint32 }

// holderSize is the average memory of an entry of holders.numbers.
const holderSize = 28

func firstHolder(id search.ID) holder {
	return holder{high: uint32(id.Serial() >> 32), low: uint32(id.Serial())}
}

// enroll returns a number for a new shard.
func (h *holders) enroll(s *shard) uint32 {
	if len(h.shards) == 0 { // also frees the memory of a map that was large
		h.numbers, h.shards = map[holder]uint32{}, map[uint32]*shard{}
	}
	for h.last++; h.last == 0 || h.shards[h.last] != nil; {
		h.last++
	}
	h.shards[h.last] = s
	return h.last
}

// find returns the position of a shard among the shards of an object, or else the first free one.
func (h *holders) find(at holder, number uint32) holder {
	for n := h.numbers[at]; n != 0 && n != number; n = h.numbers[at] {
		at.position++
	}
	return at
}

func (h *holders) add(id search.ID, s *shard) {
	h.numbers[h.find(firstHolder(id), s.number)] = s.number
}

func (h *holders) remove(id search.ID, s *shard) {
	at := h.find(firstHolder(id), s.number)
	if last := h.find(at, 0); last != at {
		last.position--
		h.numbers[at] = h.numbers[last]
		delete(h.numbers, last)
	}
}

// of returns the shards that have an object.
func (h *holders) of(id search.ID) iter.Seq[*shard] {
	return func(yield func(*shard) bool) {
		for at := firstHolder(id); h.numbers[at] != 0; at.position++ {
			if s := h.shards[h.numbers[at]]; s != nil && !yield(s) {
				return
			}
		}
	}
}
