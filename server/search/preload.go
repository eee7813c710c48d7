package search

import (
	"context"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
)

// Part is a shard with some of its columns, and perhaps its words. Nodes send it to each other.
type Part struct {
	objects.Source
	Paths []search.Path `json:"paths"`
	Words bool          `json:"words,omitempty"`
}

// maxParts is the number of parts that InUse returns.
const maxParts = 5000

// InUse returns the most recently used parts of each tenant, except for imports.
func (c *Cache) InUse() []Part {
	var shards []*shard
	c.mu.Lock()
	for _, t := range c.tenants {
		for e, n := t.shards.Front(), 0; e != nil && n <= maxParts/len(c.tenants); e, n = e.Next(), n+1 {
			shards = append(shards, e.Value.(*shard))
		}
	}
	c.mu.Unlock()
	var parts []Part
	for _, s := range shards[:min(len(shards), maxParts)] {
		s.mu.Lock()
		if !s.source.Sealed && s.table.Len() > 0 {
			parts = append(parts, Part{s.source, s.usage.Paths(), s.table.HasWords()})
		}
		s.mu.Unlock()
	}
	return parts
}

// Preload loads the parts that another node uses. It returns early when ctx ends, and the load continues.
func (c *Cache) Preload(ctx context.Context, parts []Part, sealer op.Sealer) error {
	return c.start(&load{cache: c, requests: requestsFor(parts), sealer: sealer}).wait(ctx, nil)
}

func requestsFor(parts []Part) []request {
	requests := make([]request, len(parts))
	for i, p := range parts {
		requests[i] = newRequest([]objects.Source{p.Source}, search.NewNeeds(p.Paths, p.Words))
	}
	return requests
}
