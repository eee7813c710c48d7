package objects

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
)

// reasonRebased is the reason of the version of a takeover.
const reasonRebased = "updated from the original"

// isBehind reports whether a takeover may change a draft. Even if it has followed the newest version of its original,
// it lacks the values of the paths that conflicted then, and have since returned to their base. Only the paths that the
// caller reads decide that.
func (h *Header) isBehind(tx *op.Tx, original *Header) (bool, error) {
	follows := current(tx, h).Proposed.Follows
	switch {
	case original.Lifecycle != Active:
		return false, nil
	case original.Version != max(follows, h.BaseVersion):
		return true, nil
	case follows == 0:
		return false, nil
	case !MayRead(tx.View(), h.ID):
		return true, nil
	}

	all := versionsOf(tx, h)
	mask := tx.View().Mask(h.ID)
	renamed, about := h.renamedInTakeover(tx, original, all)
	lacksValues := func(texts [][]byte) bool {
		c := draftContentOf(texts)
		if len(c.notes.Base) == 0 {
			return false
		}

		draft := parseContent(mask.Omit(c.draft))
		_, next := threeway.Rebase(renamed, parseContent(mask.Omit(c.base)), draft, parseContent(mask.Omit(c.live)))

		return !next.Equal(draft)
	}

	return Holds(tx, append(about, "behind", mask.Encode()), lacksValues, all.texts(tx, all.followed)...)
}

// renamedInTakeover returns the renamed fields that a takeover follows and the name of its questions, and charges the
// work on these fields.
func (h *Header) renamedInTakeover(tx *op.Tx, original *Header, all draftVersions) (rename.Fields, []string) {
	renamed := h.renamedInMerge(tx.View(), original)
	about := []string{"takeover"}
	for _, field := range renamed {
		about = append(about, field.Key())
		size := chargedBlock + all.followed.Size + all.newest.Size + current(tx, original).Size
		lookUpWork.Charge(tx, size*uint64(len(renamed)))
	}

	return renamed, about
}

// takeOver writes a version of a draft that has the original's changes of the paths which the draft has not changed.
// It returns false, and writes nothing, if the result would be too large.
//
// The version proposes nothing, so it has no checks. It is written even if the data stay the same, since that can
// depend on hidden values.
func (h *Header) takeOver(tx *op.Tx, original *Header) (done bool, err error) {
	if err := state.Wired[Wiring](tx).MayPropose(tx, changeOf(h, change.Request, change.Update)); err != nil {
		return false, err
	}

	all := versionsOf(tx, h)
	live := current(tx, original)
	renamed, about := h.renamedInTakeover(tx, original, all)

	var result *rebased
	rebase := func(texts [][]byte) *rebased {
		if result == nil {
			result = draftContentOf(texts).rebase(renamed)
		}

		return result
	}

	texts := all.texts(tx, live)
	fits, err := Holds(tx, about, func(texts [][]byte) bool { return rebase(texts).fits }, texts...)
	if !fits {
		return false, err
	}

	// Neither function fails.
	data, _ := Derive(about, func(texts [][]byte) ([]byte, error) { return rebase(texts).data, nil }, texts...)
	about = append(about, "notes")
	record, _ := Derive(about, func(texts [][]byte) ([]byte, error) { return rebase(texts).record, nil }, texts...)

	c := changeOf(h, change.Cleanup, change.Update)
	c.takesOver = true
	if c.version, err = h.newEditedVersion(tx, data, op.PlainText([]byte(reasonRebased)), record); err != nil {
		return false, err
	}

	c.version.Proposed = Proposed{Follows: original.Version, NotesIn: h.Version + 1, Tests: all.newest.Proposed.Tests}

	return true, commit(tx, c)
}

// rebased has the data and the encoded record of a takeover.
type rebased struct {
	data, record []byte
	fits         bool
}

func (c *draftContent) rebase(renamed rename.Fields) *rebased {
	live := parseContent(c.live)
	base, draft := threeway.Rebase(renamed, parseContent(c.base), parseContent(c.draft), live)

	notes := c.notes
	notes.Base = threeway.DeltaOf(live, base)
	r := &rebased{data: draft.Append(nil), record: notes.addTo(edit.Record{})}
	r.fits = checkLimits(r.data) == nil && canHold(base, notes.Base)

	return r
}

// canHold reports whether the notes of a draft can describe a base.
func canHold(base canon.Value, delta threeway.Delta) bool {
	if len(delta) == 0 {
		return true
	}

	_, f := canon.Canonical(base.Append(nil)) // the names of two versions together can exceed the limit

	return f == nil && fitsIn(maxBaseBytes, delta)
}
