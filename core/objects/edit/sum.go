package edit

import (
	"maps"
	"math/big"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
)

// Sum is the net effect of some steps. Steps commute, since a list counts as a set. So a value that differs from an
// earlier one by more than the sum of the steps in between has been set or removed. The zero value is empty.
type Sum struct {
	totals []*total
	byPath map[string]*total
}

// total is the part of a Sum for one path.
type total struct {
	path    []string
	added   decimal
	created int64
	// counts has the values that were inserted more or less often than removed, by their keys.
	counts map[string]counted
}

// counted is a value in JSON with the number of its insertions less its removals.
type counted struct {
	text string
	n    int
}

// Add adds some steps.
func (s *Sum) Add(steps ...Step) {
	for _, step := range steps {
		t := s.totalOf(step.Path)
		t.created += step.Created
		if added, isNumber := parseDecimal(step.Added); step.Added != "" && isNumber {
			t.added = t.added.plus(added)
		}

		t.count(step.Inserted, 1)
		t.count(step.Removed, -1)
	}
}

// Subtract reverses Add.
func (s *Sum) Subtract(steps ...Step) {
	for _, step := range steps {
		s.Add(step.Inverse())
	}
}

func (s *Sum) totalOf(path []string) *total {
	var key []byte
	for _, name := range path {
		key = strconv.AppendQuoteToASCII(key, name)
	}

	t := s.byPath[string(key)]
	if t != nil {
		return t
	}

	if s.byPath == nil {
		s.byPath = map[string]*total{}
	}

	t = &total{path: path, added: decimal{units: new(big.Int)}, counts: map[string]counted{}}
	s.byPath[string(key)] = t
	s.totals = append(s.totals, t)

	return t
}

func (t *total) count(texts []string, n int) {
	for i, value := range parseEach(texts) {
		key := string(appendKey(nil, &value))
		t.counts[key] = counted{texts[i], t.counts[key].n + n}
		if t.counts[key].n == 0 {
			delete(t.counts, key)
		}
	}
}

// Explains reports whether the steps at a path lead from one value to another. Either can be nil.
func (s *Sum) Explains(path []string, before, after *canon.Value) bool {
	t := s.totalOf(path)
	if presence(after)-presence(before) != t.created {
		return false
	}

	was, wasNumber := numberIn(before)
	is, isNumber := numberIn(after)
	if wasNumber && isNumber {
		return was.plus(t.added).plus(is.negated()).units.Sign() == 0
	}

	had, wasList := listIn(before)
	has, isList := listIn(after)
	if !wasList || !isList {
		return false
	}

	inserted := lacking(had, has)
	removed := lacking(has, had)

	return len(inserted)+len(removed) == len(t.counts) && t.hasAll(inserted, 1) && t.hasAll(removed, -1)
}

// hasAll reports whether each of some values has a count.
func (t *total) hasAll(texts []string, n int) bool {
	return !slices.ContainsFunc(parseEach(texts), func(value canon.Value) bool {
		return t.counts[string(appendKey(nil, &value))].n != n
	})
}

// Steps returns a step for each path with an effect.
func (s *Sum) Steps() (steps []Step) {
	for _, t := range s.totals {
		if step := t.step(); step.Added != "" || step.Created != 0 || len(step.Inserted)+len(step.Removed) > 0 {
			steps = append(steps, step)
		}
	}

	return steps
}

func (t *total) step() Step {
	step := Step{Path: t.path, Created: t.created}
	if t.added.units.Sign() != 0 {
		step.Added = t.added.String()
	}

	for _, key := range slices.Sorted(maps.Keys(t.counts)) {
		c := t.counts[key]
		step.Inserted = append(step.Inserted, slices.Repeat([]string{c.text}, max(c.n, 0))...)
		step.Removed = append(step.Removed, slices.Repeat([]string{c.text}, max(-c.n, 0))...)
	}

	return step
}
