package search

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"
)

const (
	// maxGroups is the number of values that a count returns.
	maxGroups = 100
	fewGroups = 8
)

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
	for i := s.home(serial); ; i = (i + 1) & (len(s.slots) - 1) {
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

// home returns the first slot to look at.
func (s *serialSet) home(serial uint64) int {
	const golden = 0x9E3779B97F4A7C15
	return int(serial * golden >> bits.LeadingZeros64(uint64(len(s.slots)-1)))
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
	// waiting has the objects that flush has not counted yet.
	waiting []counted
	// touched keeps the compiler from removing the first loop of flush.
	touched uint64
}

type counted struct {
	serial uint64
	value  Value
}

// add counts an object with its value, which must stay valid. It returns the work of the objects that it has flushed.
func (t *tally) add(id ID, v Value) (work int) {
	const batch = 128
	t.waiting = append(t.waiting, counted{id.Serial(), v})
	if len(t.waiting) < batch && len(v) <= maxCell {
		return 0
	}
	return t.flush()
}

// flush counts the waiting objects. It first touches their slots, so that the processor waits for all of that memory at once.
func (t *tally) flush() (work int) {
	for i := 0; i < len(t.waiting) && len(t.objects.slots) > 0; i++ {
		t.touched += t.objects.slots[t.objects.home(t.waiting[i].serial)]
	}
	for _, c := range t.waiting {
		if t.objects.add(c.serial) {
			work += t.addValue(c.value)
		}
	}
	t.waiting = t.waiting[:0]
	return work
}

type group struct {
	value string
	count uint64
}

// addValue counts a value or the elements of a list, except for maps.
func (t *tally) addValue(v Value) (work int) {
	if len(t.groups) <= fewGroups { // comparing is faster than hashing
		for i := range t.groups {
			if t.groups[i].value == string(v) {
				t.groups[i].count++
				return 0
			}
		}
	}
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
