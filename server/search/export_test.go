package search

import (
	"context"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Load starts a large load.
func (c *Cache) Load(caller urn.ID, parts ...Part) Started {
	return Started{c.start(&load{cache: c, caller: caller, requests: requestsFor(parts)})}
}

// Started is a large load.
type Started struct{ b *background }

// Wait returns the result of the load.
func (s Started) Wait(ctx context.Context) error { return s.b.wait(ctx, nil) }

// Ended reports whether Wait would return at once.
func (s Started) Ended() bool {
	select {
	case <-s.b.done:
		return true
	default:
		return false
	}
}

// TakeTurn keeps large loads waiting until release is called.
func (c *Cache) TakeTurn() (release func()) {
	c.turn <- struct{}{}
	return func() { <-c.turn }
}

// NewScanLimit returns the function that takes a place of a new limit.
func NewScanLimit() func(context.Context, op.Turn) (func(), error) { return newScanLimit().take }

// Holders returns the number of entries that route changes to shards.
func (c *Cache) Holders() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.holders.numbers)
}

// HasEarlierRows reports whether any shard has a row of an object that is not its current one.
func (c *Cache) HasEarlierRows(object urn.ID) bool {
	id, _ := object.Bytes()
	c.mu.Lock()
	shards := slices.Collect(maps.Values(c.shards))
	c.mu.Unlock()
	return slices.ContainsFunc(shards, func(s *shard) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return c.update(s) && s.table.Purge([]search.ID{id}, func(int) {}) != nil
	})
}
