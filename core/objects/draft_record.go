package objects

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
)

// sealProposed is seal. For a draft, it also gives the new version its Proposed and its notes.
func (c *Mutation) sealProposed(tx *op.Tx) error {
	if !c.After.IsDraft() || c.takesOver || !feature.DraftUpdates.Enabled(tx) {
		return c.seal(tx)
	}

	if c.revert != nil {
		c.Content = c.revert.data
		c.edit = c.revert.record
	}

	proposed, err := c.proposed(tx)
	if err != nil {
		return err
	}

	if c.revert != nil && c.from != nil { // the undo has built its version without the notes
		if c.from, err = c.After.newEditedVersion(tx, c.Content, c.reason, c.edit); err != nil {
			return err
		}
	}

	if err := c.seal(tx); err != nil {
		return err
	}

	if c.version != nil {
		c.version.Proposed = proposed
	}

	return nil
}

// proposed returns the Proposed of the next version of a draft. If that needs new notes, it adds them to c.edit.
func (c *Mutation) proposed(tx *op.Tx) (Proposed, error) {
	if c.from != nil && c.revert == nil {
		return c.from.Proposed, nil
	}

	newest := current(tx, c.Before)
	if c.Effects()&change.Update == 0 {
		return newest.Proposed, nil
	}

	all := draftVersions{followed: newest, newest: newest}
	if !c.startsDraft() {
		all = versionsOf(tx, c.Before)
	}

	proposed := newest.Proposed
	reverted := c.revertedNotesOf(tx)
	if own, plain := c.edit.Plain(); all.noted == nil && plain && len(own) == 0 && len(reverted.texts) == 0 {
		return proposed, nil
	}

	record, err := c.recordWithNotes(tx, all, reverted)
	if err != nil {
		return proposed, err
	}

	// While earlier content is being sealed, a plain version can have a sealed base. It then keeps the earlier notes.
	_, plainData := c.Content.Plain()
	if _, plain := record.Plain(); plainData && !plain {
		return proposed, nil
	}

	c.edit = record
	proposed.NotesIn = c.After.Version + 1
	proposed.Tests = proposed.Tests || reverted.tests || (c.request != nil && c.request.tests)

	return proposed, nil
}

// recordWithNotes returns the encoded record of a write to a draft, with the notes after it.
func (c *Mutation) recordWithNotes(tx *op.Tx, all draftVersions, reverted revertedNotes) (op.Text, error) {
	r := c.request
	if r == nil {
		r = &draftRequest{}
	}

	var tested, seen, patch op.Text
	if r.seen != nil {
		patchWork.Charge(tx, r.seen.Size)
		seen = r.seen.UnmaskedText(tx)
		patch = *c.Patch // only a call that names its paths has a takeover
	}

	about := []string{"draft notes", strconv.FormatBool(c.request != nil)}
	for _, mask := range reverted.masks {
		about = append(about, "mask", mask.Encode())
	}

	if r.tests {
		var err error
		if tested, err = testedPaths(tx, c.edit); err != nil {
			return op.Text{}, err
		}

		about = append(about, strconv.FormatUint(r.read.Version, 10), strconv.FormatUint(r.follows, 10))
	}

	patchWork.Charge(tx, all.followed.Size+2*all.newest.Size)
	followed := all.followed.UnmaskedText(tx)
	before := all.newest.UnmaskedText(tx)

	from := []op.Text{followed, before, c.Content, all.notesText(tx), c.edit, tested, seen, patch}
	from = append(from, reverted.texts...)

	return Derive(about, func(texts [][]byte) ([]byte, error) {
		record, err := edit.Decode(texts[4])
		if err != nil {
			return nil, err
		}

		w := draftWrite{notes: notesIn(texts[3]), steps: record.Steps}
		w.followed = parseContent(texts[0])
		w.base = parseContent(w.notes.base(texts[0]))
		w.before = parseContent(texts[1])
		w.after = parseContent(texts[2])
		if r.tests {
			w.addCondition(r, record.If, texts[5])
			record.If = ""
		}

		w.updateStepped()
		w.revertNotes(texts[8:], reverted.masks)
		if c.request != nil {
			w.updateBase(texts[6])
		}

		if r.seen != nil {
			w.keepCounted(parseContent(texts[6]), parseContent(texts[7]))
		}

		w.notes.Base = threeway.DeltaOf(w.followed, w.base)
		if !canHold(w.base, w.notes.Base) {
			return nil, fault.New(fault.PayloadTooLarge, "%s", conflictsTooLarge)
		}

		return w.notes.addTo(record), nil
	}, from...)
}

var conflictsTooLarge = fault.Reason("draft-conflicts-large",
	"the write conflicts with too much data that the original has changed; merge or reject the draft first")

// draftWrite computes the notes after a write to a draft.
type draftWrite struct {
	notes                         draftNotes
	followed, base, before, after canon.Value
	steps                         []edit.Step
}

// steppedNow returns the paths of the write's add, insert and remove.
func (w *draftWrite) steppedNow() pathSet {
	paths := make([][]string, len(w.steps))
	for i := range w.steps {
		paths[i] = w.steps[i].Path
	}

	return newPathSet(paths)
}

// updateStepped removes the paths that the write sets, and adds those that a step is the first to change.
func (w *draftWrite) updateStepped() {
	now := w.steppedNow()
	kept := slices.DeleteFunc(slices.Clone(w.notes.Stepped), func(path []string) bool {
		return !now.has(path) && !sameAt(path, w.before, w.after)
	})

	all := slices.Clone(kept)
	for _, path := range now {
		if sameAt(path, w.base, w.before) {
			all = append(all, path)
		}
	}

	w.notes.Stepped = newPathSet(all)
	if !fitsIn(maxSteppedBytes, w.notes.Stepped) {
		w.notes.Stepped = kept
	}
}

// updateBase corrects the base at the paths that the write sets. seenData are the data that the caller has stated to
// know, if they differ from before.
func (w *draftWrite) updateBase(seenData []byte) {
	seen := w.before
	stepped := w.steppedNow()
	if len(seenData) > 0 {
		seen = parseContent(seenData)
	}

	w.base = threeway.Amend(w.base, w.before, w.after, func(path []string, has *canon.Value) *canon.Value {
		switch {
		case stepped.has(path):
			return has
		case threeway.Equal(has, edit.At(w.after, path)) && !threeway.Equal(has, edit.At(w.followed, path)):
			// The merge would take the earlier value of the base for no change, and drop the write. The caller has
			// replaced the draft's value and not the original's, so the conflict stays.
			return edit.At(w.before, path)
		case !sameAt(path, seen, w.before) && !sameAt(path, seen, w.after):
			// The caller relies on a value that the original has changed, so this is a conflict.
			return edit.At(seen, path)
		}

		return has
	})
}

// keepCounted restores the base of each number that a patch sets to the value which the takeover has just brought. The
// caller has seen another value, so both sides may have counted, and that is a conflict.
func (w *draftWrite) keepCounted(seen, patch canon.Value) {
	stepped := w.steppedNow()

	w.base = threeway.Amend(w.base, seen, w.before, func(path []string, has *canon.Value) *canon.Value {
		set := edit.At(patch, path)
		if set == nil || set.Kind != canon.Number || stepped.has(path) || !threeway.Equal(set, edit.At(w.before, path)) {
			return has
		}

		return edit.At(seen, path)
	})
}

func sameAt(path []string, a, b canon.Value) bool {
	return threeway.Equal(edit.At(a, path), edit.At(b, path))
}
