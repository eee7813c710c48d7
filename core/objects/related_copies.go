package objects

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/urn"
)

// originReferenceBytes is the size of an entry in OriginInfo.References.
const originReferenceBytes = len(`"":"",`) + 2*len(urn.PrefixObject+"_"+"0123456789abcdef0123456789abcdef")

// originKey names an object of a partner.
type originKey struct{ connector, id urn.ID }

// copyReferences has the references that expand has followed from imports.
type copyReferences struct {
	// local has the results of importOf, and missing counts the empty ones.
	local   map[originKey]urn.ID
	missing int
	// fitted has the imports that were added to the included objects.
	fitted map[urn.ID]bool
	// followed maps the ID of an import to its OriginInfo.References.
	followed map[urn.ID]map[string]urn.ID
}

// setIn sets an entry in a map, which may be nil.
func setIn[K comparable, V any](m *map[K]V, k K, v V) {
	if *m == nil {
		*m = map[K]V{}
	}

	(*m)[k] = v
}

// localID returns the object that a reference names; empty if an import refers to an object that has no import.
func (r *relations) localID(ref reference) urn.ID {
	if ref.connector == "" {
		return ref.id
	}

	key := originKey{ref.connector, ref.id}
	id, known := r.copies.local[key]
	if known {
		return id
	}

	id, ok := r.importOf(key.connector, key.id)
	if !ok {
		r.copies.missing++
	}

	setIn(&r.copies.local, key, id)

	return id
}

// noteFollowed records the target of a reference from an import, if it is included. It returns false if the entry does
// not fit. The entries count as included bytes, since fields can remove the data that would limit their number.
func (r *relations) noteFollowed(ref reference, target urn.ID) (fits bool) {
	followed := r.copies.followed[ref.from]
	if ref.connector == "" || !r.copies.fitted[target] || followed[string(ref.id)] != "" {
		return true
	}

	if r.bytes+originReferenceBytes > maxIncludedBytes {
		r.exceeded = true
		return false
	}

	r.bytes += originReferenceBytes
	setIn(&followed, string(ref.id), target)
	setIn(&r.copies.followed, ref.from, followed)

	return true
}

// setOriginReferences sets OriginInfo.References for the imports among some objects. It omits the targets that left the
// answer with the item that did not fit.
func (r *relations) setOriginReferences(list []Object, included map[urn.ID]Object) {
	for i := 0; i < len(list) && r.copies.followed != nil; i++ {
		var references map[string]urn.ID
		followed := r.copies.followed[list[i].ID]
		for _, origin := range slices.Sorted(maps.Keys(followed)) {
			if _, ok := included[followed[origin]]; ok {
				setIn(&references, origin, followed[origin])
			}
		}

		if references != nil {
			list[i].Origin.References = &references // the entry in included has the same Origin
		}
	}
}
