package search

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/weir-store/weir/core/objects/search"
)

// purge has the values and words of an object removed from all shards, also from those that it has left. The caller holds c.mu.
// Queries do not wait for that, because the change of the object makes them skip its earlier rows.
func (c *Cache) purge(id search.ID) {
	c.purged = append(c.purged, id)
	if !c.purging && !c.isStopped() {
		c.purging = true
		c.running.Go(c.removePurged)
	}
}

// removePurged works until no purged object is left. After each round it rests as long as it has worked, up to a second, so that
// a series of purges rewrites each block only a few times.
func (c *Cache) removePurged() {
	for {
		c.mu.Lock()
		ids, shards := c.purged, slices.Collect(maps.Values(c.shards))
		c.purged, c.purging = nil, len(ids) > 0
		c.mu.Unlock()
		if len(ids) == 0 {
			return
		}
		slices.SortFunc(ids, func(a, b search.ID) int { return bytes.Compare(a[:], b[:]) })
		ids = slices.Compact(ids)
		start, l, b := time.Now(), &load{cache: c}, &background{cache: c, own: make(chan struct{}, 1)}
		for _, s := range shards {
			if t, _ := s.current(); t.Has(ids) && b.run(l, func() { l.removeFrom(s, ids) }) != nil {
				c.discard(s)
			}
		}
		select {
		case <-time.After(min(time.Since(start), time.Second)):
		case <-c.stopped:
		}
	}
}

// removeFrom removes the earlier rows of some sorted objects from a shard.
func (l *load) removeFrom(s *shard, ids []search.ID) {
	s.mu.Lock()
	current := s.revision != 0 && l.cache.update(s)
	l.cache.resize(s, l)
	s.mu.Unlock()
	if !current {
		return
	}
	for {
		t, _ := s.current()
		u := t.Purge(ids, l.spend)
		if u == nil {
			return
		}
		l.install(s, u)
	}
}

// discard drops a shard unless it was dropped before.
func (c *Cache) discard(s *shard) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !s.dropped {
		c.drop(s)
	}
}
