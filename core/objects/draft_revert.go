package objects

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
)

// revertedNotes are the versions of a draft that an undo by field reverts, as far as they have changed its notes or
// its base. The undo reverts these changes too, or it would leave conditions and proposals that no write has made.
type revertedNotes struct {
	// texts has four for each version: the followed version and the notes after it, and both before it.
	texts []op.Text
	masks []*redaction.Mask
	// tests reports that the draft had conditions before one of the versions.
	tests bool
}

// revertedNotesOf returns the revertedNotes of a change of a draft. They are empty unless it is an undo by field.
func (c *Mutation) revertedNotesOf(tx *op.Tx) (all revertedNotes) {
	if c.revert == nil {
		return all
	}

	all.masks = c.revert.masks
	for _, n := range c.revert.versions {
		after := versionsAt(tx, c.Before, n)
		before := versionsAt(tx, c.Before, n-1)
		if after.newest.Proposed == before.newest.Proposed {
			continue
		}

		all.tests = all.tests || before.newest.Proposed.Tests
		for _, side := range [...]draftVersions{after, before} {
			patchWork.Charge(tx, side.followed.Size)
			all.texts = append(all.texts, side.followed.UnmaskedText(tx), side.notesText(tx))
		}
	}

	return all
}

// revertNotes reverts the changes of the notes in the opened texts of revertedNotes, except for hidden paths.
func (w *draftWrite) revertNotes(texts [][]byte, masks []*redaction.Mask) {
	hasMask := slices.ContainsFunc(masks, func(mask *redaction.Mask) bool { return mask != nil })
	isHidden := func(path []string) bool {
		return slices.ContainsFunc(masks, func(mask *redaction.Mask) bool { return mask.Affects(path) })
	}

	for version := range slices.Chunk(texts, 4) {
		after := notesIn(version[1])
		before := notesIn(version[3])
		is := parseContent(after.base(version[0]))
		was := parseContent(before.base(version[2]))
		w.base = threeway.Amend(w.base, is, was, func(path []string, has *canon.Value) *canon.Value {
			if isHidden(path) || !threeway.Equal(has, edit.At(is, path)) {
				return has
			}

			return edit.At(was, path)
		})

		for _, c := range after.conditionsSince(before.Conditions) {
			if !slices.ContainsFunc(c.Paths, isHidden) {
				c.Uses = -c.Uses
				w.notes.countCondition(c)
			}
		}

		// An omitted condition may test a hidden path, so a caller with a mask can only add it again.
		if omitted := after.Omitted - before.Omitted; omitted < 0 || !hasMask {
			w.notes.Omitted = max(0, w.notes.Omitted-omitted)
		}
	}
}

// conditionsSince returns the conditions whose Uses differ from an earlier list, with the difference.
func (n *draftNotes) conditionsSince(earlier []storedCondition) []storedCondition {
	changed := slices.Clone(n.Conditions)
	for _, c := range earlier {
		c.Uses = -c.Uses
		changed = withCondition(changed, c)
	}

	return changed
}
