package search

import (
	"cmp"
	"slices"
	"strings"
)

const (
	// maxGroups is the number of values that a count returns.
	maxGroups = 100
	fewGroups = 8
)

// Group is a value with the number of objects that have it.
type Group struct {
	Value Value
	Count uint64
}

// Tally counts the values of objects.
type Tally struct {
	position map[string]int
	groups   []group
}

// NewTally returns an empty tally.
func NewTally() *Tally { return &Tally{position: map[string]int{}} }

type group struct {
	value string
	count uint64
}

// Add is an Options.Collect that counts the first value or its elements, except for maps.
func (t *Tally) Add(_ ID, values []Value) (work int) {
	v := values[0]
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

// Top returns the most frequent values. Equal counts are in the order of the values, with null last.
func (t *Tally) Top() []Group {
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
