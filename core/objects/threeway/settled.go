package threeway

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/edit"
)

// ChangedPath is a path at which two versions differ. The zero value overlaps all paths.
type ChangedPath struct {
	Path []string
	// values are those that only one version has, if the path has a list.
	values map[string]bool
}

// ChangedPaths returns the paths of a change and of its reverse. Stored rows refer to their positions, so the order
// must not change.
func ChangedPaths(before, after []byte) (all []ChangedPath) {
	was, _ := canon.ParseObjects(before) // content is valid
	is, _ := canon.ParseObjects(after)
	for _, path := range slices.Concat(Changes(was, is), Changes(is, was)) {
		changed := ChangedPath{Path: path}
		step, _ := edit.StepBetween(path, at(was, path), at(is, path))
		for _, value := range valuesOf(step) {
			if changed.values == nil {
				changed.values = map[string]bool{}
			}

			changed.values[value] = true
		}

		all = append(all, changed)
	}

	return all
}

// NearestPath returns the position of the longest changed path with which a path begins; -1 if there is none.
func NearestPath(all []ChangedPath, path []string) int {
	for length := len(path); length > 0; length-- {
		if i := slices.IndexFunc(all, func(c ChangedPath) bool { return slices.Equal(c.Path, path[:length]) }); i >= 0 {
			return i
		}
	}

	return -1
}

// valuesOf returns the values that a step inserts or removes.
func valuesOf(s edit.Step) []string { return slices.Concat(s.Inserted, s.Removed) }

// findSettled adds the paths that the revert of a change finds settled, and its conflicts with Reverter.Settled.
func (u *Reverter) findSettled(c Change, all versions, out *Reverted) {
	for _, path := range Changes(all.base, all.draft) {
		before := u.valueOf(all.draft, path)
		after := u.valueOf(all.base, path)
		live := u.valueOf(all.original, path)

		switch {
		case Equal(before, after): // the change has only moved a renamed field
		case Equal(before, live):
			out.Settled = append(out.Settled, path)
		case Equal(after, live) && u.isSettled(c, path):
			out.Conflicts = append(out.Conflicts, path)
		}
	}
}

// valueOf is at for a field that may have been renamed.
func (u *Reverter) valueOf(v canon.Value, path []string) *canon.Value {
	found := at(v, path)
	for _, alias := range u.Renamed.Aliases(path) {
		if found == nil {
			found = at(v, alias)
		}
	}

	return found
}

// isSettled reports whether the change of a path touches Reverter.Settled. Steps of other values in a list do not.
func (u *Reverter) isSettled(c Change, path []string) bool {
	return slices.ContainsFunc(u.Settled, func(settled ChangedPath) bool {
		overlaps := func(alias []string) bool {
			n := min(len(alias), len(settled.Path))
			return slices.Equal(alias[:n], settled.Path[:n])
		}
		if !slices.ContainsFunc(u.Renamed.Of(path), overlaps) {
			return false
		}

		i := slices.IndexFunc(c.Steps, func(s edit.Step) bool { return slices.Equal(s.Path, path) })
		isSettledValue := func(value string) bool { return settled.values[value] }

		return i < 0 || settled.values == nil || slices.ContainsFunc(valuesOf(c.Steps[i]), isSettledValue)
	})
}
