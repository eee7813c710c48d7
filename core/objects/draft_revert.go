package objects

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
)

func (r *Revert) isOpenDraft() bool { return r.header.IsDraft() && !r.IsDeleted() }

// revertsFirstWrite reports whether the plan has the data of an open draft without the write that has started it.
func (r *Revert) revertsFirstWrite() bool { return r.isOpenDraft() && slices.Contains(r.versions, 1) }

// SettleDraft corrects the plan for a draft that has later changes than the reverted ones. While one of its writes
// stays, the undo of the first one is an update. If none stays, the draft ends, provided that mayEnd returns true.
func (r *Revert) SettleDraft(v state.View, mayEnd func() bool) {
	if !r.isOpenDraft() || len(r.versions) == 0 {
		return
	}

	writes, more := r.header.writesWithout(v, r.whollyUndone(v))
	r.isEmptied = len(writes) == 0 && !more && (r.isUncreated || mayEnd())
	if r.isEmptied || r.revertsFirstWrite() {
		r.isUncreated = r.isEmptied
		r.target.deleted = r.isEmptied
	}
}

// whollyUndone returns the versions that Header.Writes ignores after the revert.
func (r *Revert) whollyUndone(v state.View) (numbers []uint64) {
	if !r.LeavesHidden {
		return r.versions
	}

	if !r.revertsUndo {
		return nil
	}

	// The writes behind a chain of undos may be partly in effect, so none of these undos counts. Takeovers can double
	// the versions that Writes reads.
	chain := slices.Clone(r.versions)
	copied := r.header.Version
	for n := r.header.Version; n > 0 && r.header.Version-n < 2*maxWrites; n-- {
		x := versionOf(v, r.header, n)
		state.ChargeExempt(v, state.RecordWork+int(x.Size/8))
		if x.isUndo() && (n > copied || slices.Contains(chain, n)) {
			numbers = append(numbers, n)
			chain = append(chain, x.Reverts...)
			copied = min(copied, cmp.Or(x.Copies, copied))
		}
	}

	return numbers
}

// isUndo reports whether a version of an object in a branch cancels earlier ones.
func (x *Version) isUndo() bool { return len(x.Reverts) > 0 || x.Copies != 0 }

// IsEmptied reports whether the revert ends a draft all of whose writes are undone.
func (r *Revert) IsEmptied() bool { return r.isEmptied }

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
