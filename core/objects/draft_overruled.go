package objects

import (
	"slices"

	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
)

// Outcome describes the changes of one write to a draft after a merge: Kept if some are merged, and Lost if some are
// not.
type Outcome struct{ Kept, Lost bool }

// OutcomesAgainst returns the Outcome of some versions of a draft, by their number, if a version of the original wins
// all conflicts. It omits the paths that are hidden from the caller.
func (h *Header) OutcomesAgainst(v *op.View, live uint64, writes []*Version) (map[uint64]Outcome, error) {
	stored, _ := Find(v, h.OriginalID)
	original := new(*stored)
	original.Version = live
	texts, err := versionsOf(v, h).open(v, current(v, original))
	if err != nil {
		return nil, err
	}

	c := draftContentOf(texts)
	m := mergeData(h.renamedInMerge(v, original), c.base, c.draft, c.live, threeway.Draft)

	var paths [][]string
	for _, conflict := range m.conflicts {
		paths = append(paths, conflict.Path)
	}

	lost := newPathSet(paths)
	mask := v.Mask(h.ID)
	outcomes := map[uint64]Outcome{}
	for _, x := range writes {
		op.TurnOf(v).Yield()
		changed, err := h.pathsChangedBy(v, x)
		if err != nil {
			return nil, err
		}

		changed = slices.DeleteFunc(changed, mask.Affects)
		kept := slices.DeleteFunc(slices.Clone(changed), lost.overlaps)
		outcomes[x.Number] = Outcome{Kept: len(kept) > 0, Lost: len(kept) < len(changed)}
	}

	return outcomes, nil
}

// pathsChangedBy returns the paths at which a version of a draft differs from the data before it.
func (h *Header) pathsChangedBy(v *op.View, x *Version) ([][]string, error) {
	before, _, err := versionOf(v, h, x.Number-1).OpenUnmasked(v)
	if err != nil {
		return nil, err
	}

	after, _, err := x.OpenUnmasked(v)
	if err != nil {
		return nil, err
	}

	return threeway.Changes(parseContent(before), parseContent(after)), nil
}

// overlaps reports whether the set has a path, or one above or below it.
func (s pathSet) overlaps(path []string) bool {
	i, _ := slices.BinarySearchFunc(s, path, slices.Compare)
	if i < len(s) && len(s[i]) >= len(path) && slices.Equal(s[i][:len(path)], path) {
		return true
	}

	return s.hasPrefixOf(path)
}
