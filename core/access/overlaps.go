package access

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
)

// unknownWays is the result of overlaps.of for an object whose ways only a decision finds.
const unknownWays = -1

const (
	// keysPerDecision is the number of keys of an index that can be read in the time that one object and its mask take.
	keysPerDecision = 64
	// maxDecisionsForOffers is the number of objects that a query reads singly, about a second, because offered sources are too large.
	maxDecisionsForOffers = 50_000
)

// overlaps has the objects that a principal reads in several ways. A path is hidden only if all of them hide it, also those that a
// query does not select.
type overlaps struct {
	// sets are sets of sources, and numbers has the position of each. The first one is empty.
	sets    []sourceSet
	numbers map[sourceSet]int
	// shared has the objects that are in several sources, and setOf the sets of these by serial.
	shared search.IDSet
	setOf  map[uint64]int
	// unknown has the shared objects with a tuple or a grant that may not count, and those with a later change.
	// With allUnknown, there were too many objects to look at.
	unknown    search.IDSet
	allUnknown bool
}

// sourceSet is an earlier set with a further source.
type sourceSet struct {
	earlier int
	grant   *grant
}

// members are the objects of one source.
type members struct {
	grant *grant
	ids   iter.Seq[search.ID]
}

// of returns the number of the ways in which the principal reads an object; 0 if it is in one source only.
func (o *overlaps) of(id search.ID) int {
	switch {
	case o.allUnknown, o.unknown.Has(id):
		return unknownWays
	case o.shared.Has(id):
		return o.setOf[id.Serial()]
	}
	return 0
}

// ways returns the ways with a number.
func (o *overlaps) ways(number int) (all []op.Reason) {
	for ; number != 0; number = o.sets[number].earlier {
		all = append(all, o.sets[number].grant.ways...)
	}
	return all
}

// findOverlaps looks at the IDs in all sources that the principal has for the type of the query. It reads no content, so the time
// of a query does not depend on hidden values.
func (g *gate) findOverlaps() *overlaps {
	o := &overlaps{sets: []sourceSet{{}}, numbers: map[sourceSet]int{}, setOf: map[uint64]int{}}
	all := g.membersOf(g.unrestricted(), o)
	if o.allUnknown || len(all) < 2 {
		return o
	}

	var seen search.IDSet
	overlap := false
	for _, m := range all {
		for id := range m.ids {
			if !seen.Add(id) {
				o.shared.Add(id)
				overlap = true
			}
		}
	}
	for i := 0; overlap && i < len(all); i++ {
		o.addSource(all[i])
	}
	return o
}

// addSource adds a source to the sets of its shared objects.
func (o *overlaps) addSource(m members) {
	mayNotCount := m.grant.tuples != nil || m.grant.needsObject(classOffered)

	last, next := sourceSet{}, 0
	for id := range m.ids {
		if !o.shared.Has(id) {
			continue
		}

		if mayNotCount {
			o.unknown.Add(id)
			continue
		}

		if set := (sourceSet{o.setOf[id.Serial()], m.grant}); set != last {
			if o.numbers[set] == 0 {
				o.numbers[set], o.sets = len(o.sets), append(o.sets, set)
			}
			last, next = set, o.numbers[set]
		}
		o.setOf[id.Serial()] = next
	}
}

// unrestricted returns the selection of the query without its scope, its environment and its restriction to owned objects.
func (s *selection) unrestricted() *selection {
	if s.scope == "" && !s.query.Owned && !s.query.OnlyThrough {
		return s
	}
	query := s.query
	query.Owned, query.HomeID, query.Homed, query.PublicIn = false, "", op.OmitHomed, ""
	query.Drafts, query.BranchID = false, ""
	query.OnlyThrough = false
	if query.Omitted != nil {
		query.Omitted = new(false)
	}
	return Authorizer{}.Select(s.view, query, "", s.deleted, s.affected).(*selection)
}

// membersOf returns the objects in the sources of the query and of another selection. It takes them from the tables where it can.
func (g *gate) membersOf(whole *selection, o *overlaps) (all []members) {
	done, rows := map[string]bool{}, 0
	for i, t := range g.tables {
		if t == nil {
			continue
		}
		done[string(g.sources[i].Prefix)] = true
		all, rows = append(all, members{&g.grants[i], t.IDs()}), rows+t.Len()
		for _, c := range t.ChangedAfter(g.view.Revision()) {
			o.unknown.Add(c.ID)
		}
	}
	// Offered sources come last. If they are too large and so is the query, their ways are left out, which can only hide more.
	keys := keysPerDecision * rows
	for _, offered := range []bool{false, true} {
		for _, s := range []*selection{g.selection, whole} {
			for i := range s.sources {
				if prefix := string(s.sources[i].Prefix); !done[prefix] && s.IsOffered(i) == offered {
					done[prefix] = true
					all = append(all, members{&s.grants[i], g.readIDs(&s.sources[i], &keys)})
				}
			}
		}
		o.allUnknown = o.allUnknown || keys < 0 && (!offered || rows <= maxDecisionsForOffers)
	}
	return all
}

// readIDs reads the objects of a source from its index, and subtracts them from a number. It stops when that is negative.
func (g *gate) readIDs(source *objects.Source, keys *int) iter.Seq[search.ID] {
	var ids []search.ID
	*keys -= keysPerDecision // for the seek
	if *keys < 0 {
		return slices.Values(ids)
	}
	for id := range source.IDs(g.view, "", false) {
		*keys--
		if *keys < 0 {
			break
		}
		ids = append(ids, id)
	}
	return slices.Values(ids)
}
