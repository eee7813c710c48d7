package objects

import (
	"bytes"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A sorted list with all_data shares the tables of the cache with the owners' own queries. The objects of one owner,
// organization and type all get the same decision and the same mask, unless they have rules of their own. So the
// list decides for one of them, and uses the table only if nothing is denied or hidden. It reads all others singly.

// minSourceSize is the number of objects from which a table costs a query less than reading them.
const minSourceSize = 8

// allDataTenant is the name under which the cache counts the tables that it loads for all_data. The cache evicts from
// its largest tenant, so these tables do not displace the tables of smaller ones.
const allDataTenant urn.ID = "all data"

// findObjects divides the objects of the type between the sources and the others, from the indexes of owners. deleted
// is the admission of deleted objects.
func (s *allSelection) findObjects(deleted search.Admission) {
	s.gate = state.Wired[Wiring](s.q.v).Selector.AllDataGate(deleted)
	s.q.collected = append(s.q.collected, func() int { return cap(s.others) * len(search.ID{}) })

	for _, typ := range s.types {
		after := s.findSource(typ, nil)
		for after != nil {
			after = s.findSource(typ, after)
		}
	}
}

// findSource adds the objects after a position to the others, until it finds a source. It returns the position after
// that source, or nil at the end.
func (s *allSelection) findSource(typ string, after key.Key) key.Key {
	org := s.q.v.OrgID()
	if org == op.Personal {
		org = ""
	}

	var prefix key.Key
	size := 0
	collect := func(rows *state.Rows[Header]) *Header {
		k := rows.Key()
		if own := k[:len(k)-len(lastID)]; !bytes.Equal(own, prefix) {
			prefix = own
			size = 0
		}

		s.others = append(s.others, rows.Tail())
		size++
		if size != minSourceSize || !s.q.sortsAllData {
			return nil
		}

		return rows.Row()
	}

	steps := 0
	for _, h := range ofType(s.q.v.Now, typ, org, after, collect) {
		s.pace(steps)
		steps++
		if h == nil || !s.readsAllLike(h) {
			continue
		}

		source := Source{Prefix: prefix, Tenant: allDataTenant}
		s.sources = append(s.sources, source)
		s.others = s.others[:len(s.others)-size]
		s.recordRead(h)

		return source.Key(objectID(lastID))
	}

	return nil
}

// readsAllLike reports whether the caller reads an object and all that the query needs of it, and whether that holds
// for each object in its source that has no rules of its own.
func (s *allSelection) readsAllLike(h *Header) bool {
	v := *s.q.v
	v.Masks = &op.MaskBudget{}

	return s.gate.Plain(0, state.Wired[Wiring](&v).Selector.ClassOf(v.Now, h)) &&
		v.Decide("read", op.Read, op.Object(h.ID)).Allowed &&
		!s.q.IsAffectedBy(v.Mask(h.ID))
}

// pace lets other calls compute at the first step of a loop, and regularly after it.
func (s *allSelection) pace(step int) {
	if step%rowsPerYield == 0 {
		s.q.yielder(0)()
	}
}
