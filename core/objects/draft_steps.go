package objects

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/threeway"
)

// withBoth returns the value of the original in a conflict after the draft's add, insert and remove. It returns false
// if the draft has set the path, or if the original has a value of another kind. The value is nil if it stays absent.
func withBoth(c threeway.Conflict, stepped pathSet) (*canon.Value, bool) {
	if c.Draft == nil || !stepped.has(c.Path) {
		return nil, false
	}

	step, changes := edit.StepBetween(c.Path, c.Base, c.Draft)
	if changes {
		return step.Apply(c.Original)
	}

	// The steps have canceled each other, unless the difference is too long.
	return c.Original, len(step.Added) <= canon.MaxNumber
}

// applySteps resolves the conflicts that withBoth can resolve, and leaves the others.
func (m *mergedData) applySteps(stepped pathSet) {
	var resolved []threeway.Conflict // Draft has the result
	m.conflicts = slices.DeleteFunc(m.conflicts, func(c threeway.Conflict) bool {
		value, ok := withBoth(c, stepped)
		if ok {
			resolved = append(resolved, threeway.Conflict{Path: c.Path, Draft: value})
		}

		return ok
	})

	if len(resolved) == 0 {
		return
	}

	result, f := canon.ParseObjects(m.result.Append(nil)) // in canonical order
	if f != nil {
		return // the caller reports that the result is too large
	}

	byPath := func(c threeway.Conflict, path []string) int { return slices.Compare(c.Path, path) }
	slices.SortFunc(resolved, func(a, b threeway.Conflict) int { return byPath(a, b.Path) })
	m.result = threeway.Amend(result, m.base, m.draft, func(path []string, has *canon.Value) *canon.Value {
		if i, found := slices.BinarySearchFunc(resolved, path, byPath); found {
			return resolved[i].Draft
		}

		return has
	})
}

// mergedSteps returns the encoded edit.Record for the version that a merge writes, so that an undo reverts the draft's
// add, insert and remove by their inverse. A conflict that is left was resolved by setting its path.
func (m *mergedData) mergedSteps(stepped pathSet, live, result []byte) []byte {
	if len(stepped) == 0 {
		return nil
	}

	var set [][]string
	for _, c := range m.conflicts {
		set = append(set, c.Path)
	}

	var record edit.Record
	conflicts := newPathSet(set)
	before := parseContent(live)
	after := parseContent(result)
	for _, path := range stepped {
		if conflicts.hasPrefixOf(path) {
			continue
		}

		if step, changes := edit.StepBetween(path, edit.At(before, path), edit.At(after, path)); changes {
			record.Steps = append(record.Steps, step)
		}
	}

	return record.Encode()
}

func (s pathSet) hasPrefixOf(path []string) bool {
	for depth := range path {
		if s.has(path[:depth+1]) {
			return true
		}
	}

	return false
}
