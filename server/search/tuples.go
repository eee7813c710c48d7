package search

import (
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
)

// routeTuple queues the write of a tuple. Its object gets a new row even if it stays, since its class has the terms of
// its tuples.
func (c *Cache) routeTuple(w *storage.Write, revision uint64) {
	r, sources := tuple.Written(w.Key, w.Value)
	for _, source := range sources {
		s := c.shards[string(source.Prefix())]
		if s == nil {
			continue
		}

		var err error
		stays := source.Has(r)
		if !stays {
			stays, err = c.contains(source, r.ObjectID, revision)
		}

		if err != nil { // the next load reports it
			c.drop(s)
			continue
		}

		id, _ := r.ObjectID.Bytes()
		c.move(s, search.ID(id), stays, revision)
	}
}

// contains reports whether an object has a tuple in a source at a revision.
func (c *Cache) contains(source tuple.Source, object urn.ID, revision uint64) (found bool, err error) {
	defer state.Guard(&err)
	v, release := c.open(revision)
	defer release()

	return source.Contains(v, object), nil
}
