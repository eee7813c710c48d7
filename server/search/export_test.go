package search

import (
	"context"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Load starts a large load.
func (c *Cache) Load(caller urn.ID, parts ...Part) (wait func(context.Context) error) {
	l := c.start(&load{cache: c, caller: caller, requests: requestsFor(parts)})
	return func(ctx context.Context) error { return l.wait(ctx, nil) }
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
