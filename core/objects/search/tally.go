package search

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"
)

// maxGroups is the number of values that a count returns.
const maxGroups = 100

// serialSet is a hash table of serials, which are never 0. It is several times as fast as a map.
type serialSet struct {
	slots []uint64
	len   int
}

// add adds a serial and reports whether it is new.
func (s *serialSet) add(serial uint64) bool {
	if 3*s.len >= 2*len(s.slots) {
		old := *s
		*s = serialSet{slots: make([]uint64, max(8*len(old.slots), 1<<6))}
		for _, known := range old.slots {
			if known != 0 {
				s.add(known)
			}
		}
	}
	const golden = 0x9E3779B97F4A7C15
	mask := uint64(len(s.slots) - 1) //nolint:gosec // not empty
	for i := serial * golden >> bits.LeadingZeros64(mask); ; i = (i + 1) & mask {
		switch s.slots[i] {
		case serial:
			return false
		case 0:
			s.slots[i] = serial
			s.len++
			return true
		}
	}
}

// Group is a value with the number of objects that have it.
type Group struct {
	Value Value
	Count uint64
}

// tally counts objects, each once, and their values.
type tally struct {
	objects  serialSet
	position map[string]int
	groups   []group
}

type group struct {
	value string
	count uint64
}

// addValue counts a value or the elements of a list, except for maps.
func (t *tally) addValue(v Value) (work int) {
	for e := range v.elements() {
		work += workPerLookup
		i, known := t.position[string(e)]
		switch {
		case known:
			t.groups[i].count++
		case e.tag() != tagMap:
			t.groups = append(t.groups, group{string(e), 1})
			t.position[t.groups[len(t.groups)-1].value] = len(t.groups) - 1
			work += workPerGroup + len(e)
		}
	}
	return work
}

// top returns the most frequent values. Equal counts are in the order of the values, with null last.
func (t *tally) top() []Group {
	order := func(a, b group) int {
		return cmp.Or(cmp.Compare(b.count, a.count), strings.Compare(cmp.Or(a.value, "\xff"), cmp.Or(b.value, "\xff")))
	}
	var top []group
	for _, g := range t.groups {
		if len(top) < maxGroups || order(g, top[maxGroups-1]) < 0 {
			i, _ := slices.BinarySearchFunc(top, g, order)
			top = slices.Insert(top[:min(len(top), maxGroups-1)], i, g)
		}
	}
	groups := make([]Group, len(top))
	for i, g := range top {
		groups[i] = Group{Value(g.value), g.count}
	}
	return groups
}
