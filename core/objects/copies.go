package objects

import (
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// An import keeps the IDs that its partner has sent. Such an ID names the import of the same connector that has it as
// its origin, or nothing. It must never be looked up as a local ID, because the partner chooses it.

// importer returns the principal of the connector that has received an import; empty for other objects.
func (h *Header) importer() urn.ID {
	if !h.IsImport() {
		return ""
	}

	return h.OwnerID
}

// ClassFlags returns the flags in search.Class that queries read themselves.
func (h *Header) ClassFlags() byte {
	if !h.IsImport() {
		return 0
	}

	flags := search.ClassCopy
	if h.Origin.Redacted {
		flags |= search.ClassRedactedCopy
	}
	if h.Origin.Outdated {
		flags |= search.ClassOutdatedCopy
	}

	return flags
}

// importOf returns the local ID for an ID in the data of a connector's import. It decides no access.
func (f *targetFinder) importOf(connector, origin urn.ID) (urn.ID, bool) {
	newest, _ := state.Newest(f.v.Now) // the mapping has no history, and an entry never changes

	id, ok := state.Wired[Wiring](newest).ImportOf(newest, connector, origin)
	if !ok && f.log != nil {
		f.log.NoteTarget(origin, "")
	}

	return id, ok
}

// queryCopies implements search.Copies for a query.
type queryCopies query

// copies returns the translation of IDs for the caller of the query.
func (q *query) copies() search.Copies { return (*queryCopies)(q) }

// CopyOf implements search.Copies.
func (c *queryCopies) CopyOf(importer urn.ID, origin search.ID) (search.ID, bool) {
	op.TurnOf(c.v).Yield()

	finder := newTargetFinder(c.v, c.in)
	id, _ := finder.importOf(importer.WithPrefix(urn.PrefixConnector), objectID(origin))

	return id.Bytes()
}

// OriginOf implements search.Copies.
func (c *queryCopies) OriginOf(id search.ID) (importer urn.ID, origin search.ID, ok bool) {
	op.TurnOf(c.v).Yield()

	h, ok := Find(c.v.Now, objectID(id))
	if !ok || !h.IsImport() {
		return "", search.ID{}, false
	}

	origin, ok = h.Origin.ObjectID.Bytes()

	return h.OwnerID, origin, ok
}

// Reads implements search.Copies.
func (c *queryCopies) Reads(id search.ID) bool { return c.in.Reaches(c.v, objectID(id)) }

// Target returns the key in the member included for an ID in the data of the object, or an empty one if there is none.
// An import has the partner's IDs, so only its Origin.References can name its targets.
func (o *Object) Target(id urn.ID) urn.ID {
	switch {
	case o.Origin == nil:
		return id
	case o.Origin.References == nil:
		return ""
	}

	return (*o.Origin.References)[string(id)]
}
