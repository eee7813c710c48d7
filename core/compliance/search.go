package compliance

import (
	"bytes"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// checkSearch compares objects and shares with the sources of queries, in both directions. A query and the cache of a node take
// the type and the grant of an object from its key in a source, without reading the row.
func checkSearch(c *checkRun) bool {
	spaces := []key.Space{key.Object, key.ObjectOwner, key.ObjectOrg, objects.ParentSpace, key.Projection, key.ProjectionType}
	return c.walk(c.v, spaces, func(k key.Key, _ []byte, row any) {
		switch x := row.(type) {
		case *objects.Header:
			checkSearchedObject(c, x)
		case *tenancy.Projection:
			checkSearchedShare(c, x)
		default:
			checkSourceKey(c, k)
		}
	})
}

func checkSearchedObject(c *checkRun, h *objects.Header) {
	if !h.Source().Contains(c.v, h.ID) {
		c.violation(h.ID, "the queries of its owner do not find it")
	}
	// Queries about the past use the cached data of an object unless this time is later.
	if x, ok := objects.FindVersion(c.v, h.ID, h.Version); ok && x.CreatedAt != h.UpdatedAt {
		c.violation(h.ID, "queries use the time %s for it, but its newest version was written at %s", h.UpdatedAt, x.CreatedAt)
	}
}

func checkSearchedShare(c *checkRun, p *tenancy.Projection) {
	h, ok := objects.Find(c.v, p.ObjectID)
	if ok && p.Live() && !sharedSource(p.ScopeID, h).Contains(c.v, h.ID) {
		c.violation(h.ID, "it is shared into %s, but queries there do not find it under its type", p.ScopeID)
	}
}

// checkSourceKey verifies that a key in a source belongs to an object with that type and grant.
func checkSourceKey(c *checkRun, k key.Key) {
	id := state.TailID(urn.PrefixObject, k)
	h, ok := objects.Find(c.v, id)
	if !ok {
		c.violation(id, "queries find it, but it does not exist")
		return
	}
	source := h.Source()
	if space, parts := key.Decode(k); space == key.ProjectionType.ID {
		p, ok := tenancy.Projected(c.v, urn.FromBytes(urn.PrefixScope, parts.Fixed16()), id)
		if !ok || !p.Live() {
			c.violation(id, "queries find it in a scope into which it is not shared")
			return
		}
		source = sharedSource(p.ScopeID, h)
	}
	if !bytes.Equal(k, source.Key(id)) {
		c.violation(id, "queries find it under another type, owner or parent than its own")
	}
}

// sharedSource returns the source in which the members of a scope find an object that is shared into it.
func sharedSource(scope urn.ID, h *objects.Header) *objects.Source {
	return &objects.Source{Prefix: tenancy.SharedPrefix(scope).String(h.Type)}
}
