package objects

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Source is a range of an index with the objects of one type that one grant makes readable: an ownership, or the shares into a scope.
// The files of an object are one too, and so are the objects of a subject's tuples.
type Source struct {
	// Prefix is followed by the ID of an object in each key. For tuples, it only names the source.
	Prefix key.Key `json:"prefix"`
	// Tenant is the organization or principal for which the cache counts its memory.
	Tenant urn.ID `json:"tenant"`
	// Sealed reports that the content needs a key.
	Sealed bool `json:"sealed,omitempty"`
}

// IDs returns the objects of the source after one, which may be empty.
func (s *Source) IDs(v state.View, after urn.ID, reverse bool) iter.Seq[search.ID] {
	if key.SpaceID(s.Prefix) == key.TupleSubject.ID {
		return state.Wired[Wiring](v).Selector.TupleObjects(v, s.Prefix, after, reverse)
	}

	return func(yield func(search.ID) bool) {
		r := state.Range{Prefix: s.Prefix, Reverse: reverse}
		if id, ok := after.Bytes(); ok {
			r.After = slices.Clip(s.Prefix).Fixed16(id)
		}
		rows := byOwner.Open(v, r) // any index can read keys
		defer rows.Close()
		for rows.Next() {
			if !yield(rows.Tail()) {
				return
			}
		}
	}
}

// IsEmpty reports whether the source has no object.
func (s *Source) IsEmpty(v state.View) bool {
	for range s.IDs(v, "", false) {
		return false
	}
	return true
}

// Key returns the index key that an object has in the source.
func (s *Source) Key(id urn.ID) key.Key {
	b, _ := id.Bytes()
	return slices.Clip(s.Prefix).Fixed16(b)
}

// Contains reports whether an object is in the source.
func (s *Source) Contains(v state.View, id urn.ID) bool {
	return headers.Has(v, s.Key(id)) // any table can read keys
}

// Source returns the source in which queries find the object through its owner, its home or its parent.
func (h *Header) Source() *Source {
	if h.IsFile() {
		return &Source{Prefix: FilesPrefix(h.ParentID)}
	}
	return &Source{Prefix: OwnedPrefix(h.holder(), h.Position().OrgID).String(h.Type)}
}

// OwnedPrefix returns the beginning of the keys of a principal's objects in an organization, or without one. The type and the ID follow.
func OwnedPrefix(owner, org urn.ID) key.Key { return holding{owner, org}.key() }

// TypesUnder returns the types in the index keys that consist of a prefix, a type and an ID. It costs one seek for each type.
func TypesUnder(v state.View, prefix key.Key) []string { return firstTypes(v, prefix, math.MaxInt) }

// firstTypes is TypesUnder for at most n types.
func firstTypes(v state.View, prefix key.Key, n int) (types []string) {
	for r := (state.Range{Prefix: prefix}); len(types) < n; {
		rows := byOwner.Open(v, r)
		if !rows.Next() {
			rows.Close()
			return types
		}
		k := rows.Key()
		rows.Close()
		types = append(types, key.DecodeParts(k[len(prefix):]).String())
		r.After = k[:len(k)-len(lastID)].Fixed16(lastID)
	}
	return types
}

// Selector is implemented by the op.Authorizer of a store.
type Selector interface {
	// Select returns the objects that op.Authorizer.Visible returns. With a scope, only those that are readable as its shares
	// count. deleted is the admission of the principal's deleted objects.
	Select(v state.View, g op.ObjectQuery, scope urn.ID, deleted search.Admission, affected Affected) Selection
	// HidesImports reports whether a member of an incoming scope would find imports, if their lease had not ended.
	HidesImports(v state.View, g op.ObjectQuery, scope urn.ID) bool
	// ClassOf returns the property search.Class of an object in a source without tuples.
	ClassOf(v state.View, h *Header) search.Value
	// Classifier returns the classifier for the objects of a source that r reads from v.
	Classifier(r *Reader, v state.View, source *Source) Classifier
	// TupleObjects is Source.IDs for tuples.
	TupleObjects(v state.View, prefix key.Key, after urn.ID, reverse bool) iter.Seq[search.ID]
	// SelectFiles returns the files of an object that the principal reads. deleted is the admission of deleted ones for its owner.
	SelectFiles(v state.View, g op.ObjectQuery, parent urn.ID, deleted search.Admission, affected Affected) Selection
	// AllDataGate returns the gate for sources in which the caller reads all objects that have no rules of their own.
	// deleted is the admission of deleted objects.
	AllDataGate(deleted search.Admission) search.Gate
}

// Classifier computes the properties by which a gate admits the objects of a source.
type Classifier interface {
	// Classify returns search.Class and search.Since. The IDs of the objects must ascend.
	Classify(h *Header) (class, since search.Value)
	Close()
}

// Affected reports whether a query looks at content that a mask hides.
type Affected func(mask *redaction.Mask) bool

// Selection is the set of objects that a principal reads. Its parts can overlap.
type Selection interface {
	Sources() []Source
	// IsOffered reports whether the principal reads a source only by offers, and the query does not name it.
	IsOffered(source int) bool
	// Cacheable reports whether the Gate can decide for the objects.
	Cacheable() bool
	// Gate returns the gate for the tables of the sources, of which any can be nil.
	Gate(tables []*search.Table) search.Gate
	// Others returns the objects outside of the sources that the principal may read.
	Others() iter.Seq[urn.ID]
	// Required returns the objects of an offered source that count even if it exceeds the budget of offers; it may be nil.
	// all reports that the query selects no others from it.
	Required(source int) (ids iter.Seq[urn.ID], all bool)
	// Reads decides for one object.
	Reads(h *Header) bool
}

// Cache is the service of a node that keeps the values and words of sources in memory. Queries also work without it.
type Cache interface {
	// Tables returns a table for each source that is valid at v.Now, or nil for one that does not fit. done must be called after their use.
	Tables(v *op.View, sources []Source, needs *search.Needs) (tables []*search.Table, done func(), err error)
	// OfferedTables is Tables for offered sources. It waits only briefly, and returns nil for those that are still being loaded.
	OfferedTables(v *op.View, sources []Source, needs *search.Needs) ([]*search.Table, error)
	// ReadyTables is Tables without waiting, so it can be called during a run. It returns nil for the sources that it
	// goes on to load.
	ReadyTables(v *op.View, sources []Source, needs *search.Needs) []*search.Table
	// Has reports whether an earlier query has brought a source into the cache.
	Has(source *Source) bool
}

// cacheOf returns the cache of the node, if it has one.
func cacheOf(v *op.View) (Cache, bool) {
	cache, ok := v.Services[op.ServiceOf[Cache]()].(Cache)

	return cache, ok
}

// OffersOf returns the name under which the cache counts the memory and the loads for the offers to a principal.
func OffersOf(principal urn.ID) urn.ID { return "offers to " + principal }

// FirstOwnerID returns the principal that owned the object when it was created. No transfer changes it.
func (h *Header) FirstOwnerID() urn.ID { return cmp.Or(h.OnBehalfOf, h.CreatedBy) }

// Property returns the value of one of search.Properties, or of search.FirstOwnerID.
func (h *Header) Property(name string) search.Value {
	switch name {
	case "id":
		return search.Text(string(h.ID))
	case "type":
		return search.Text(h.Type)
	case "owner_id":
		return search.Text(string(h.OwnerID))
	case search.FirstOwnerID:
		return search.Text(string(h.FirstOwnerID()))
	case "version":
		return search.ValueOf(canon.Value{Kind: canon.Number, Text: strconv.FormatUint(h.Version, 10)})
	case "created_at":
		return timeValue(h.CreatedAt)
	case "updated_at":
		return timeValue(h.UpdatedAt)
	}
	return search.Text(string(h.CreatedBy))
}

// emptyText is the beginning of the value of each text.
var emptyText = search.Text("")

// timeValue returns search.Text(t.String()) without formatting the time twice; nil for none.
func timeValue(t state.Time) search.Value {
	if t == 0 {
		return nil
	}
	v := append(make(search.Value, 0, len(emptyText)+len(time.RFC3339Nano)), emptyText...)
	v = time.UnixMicro(int64(t)).UTC().AppendFormat(v, time.RFC3339) // the only layout that is fast
	zone := len(v) - 1
	v = strconv.AppendInt(v[:zone], int64(state.Second+t%state.Second), 10)
	v[zone] = '.' // replaces the 1 that has kept the leading zeros
	return append(v, "000Z"...)
}
