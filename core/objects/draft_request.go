package objects

import (
	"bytes"
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

// draftRequest describes an update, a patch or a modification that goes to a draft.
type draftRequest struct {
	// read is the header before the takeover, by which the caller's preconditions are judged.
	read *Header
	// follows is the version of the original that the draft had taken over then.
	follows uint64
	// tests reports that the call has a condition.
	tests bool
	// seen is the version that the caller has stated, if a takeover has followed it.
	seen *Version
	// starts reports that the branch has no draft yet, and behind that the draft lacks changes of its original.
	starts, behind bool
}

var draftBehind = fault.Reason("draft-behind",
	"the draft does not have the later changes of its original, and the merge keeps them in each field that the draft "+
		"leaves as it was; see environment.diff, and use object.patch to set such a field")

// beginRequest prepares a write whose preconditions hold. If it goes to a draft, that first takes over the changes of
// its original, and the result has the header afterwards. The draftRequest is nil for other objects.
//
// A call that does not name its paths replaces all data by a copy of those that its caller has read. After a takeover
// it would propose to revert the changes of the original, so it has none.
func (h *Header) beginRequest(tx *op.Tx, names bool, stated uint64) (*Header, *draftRequest, error) {
	isOutside := tx.Branch() != "" && h.HomeID == ""
	if (!isOutside && !h.IsDraft()) || !feature.DraftUpdates.Enabled(tx) {
		return h, nil, nil
	}

	r := &draftRequest{read: new(*h)}
	draft := h
	if isOutside {
		draft = h.draft
	}

	if draft == nil {
		r.starts = true
		r.follows = h.Version

		return h, r, nil
	}

	newest := current(tx, draft)
	original, _ := Find(tx, draft.OriginalID)
	r.follows = max(newest.Proposed.Follows, draft.BaseVersion)

	var err error
	if r.behind, err = draft.isBehind(tx, original); err != nil || !r.behind || !names {
		return h, r, err
	}

	draft = new(*draft)
	if done, err := draft.takeOver(tx, original); !done || err != nil {
		return h, r, err
	}

	r.behind = false
	if stated != 0 || tx.Conditional() {
		r.seen = newest
	}

	if isOutside {
		return original.withDraft(draft), r, nil
	}

	return draft, r, nil
}

var errNoEffect = errors.New("objects: the write has no effect")

// commitRequest commits an update, and returns its output. r is the result of beginRequest.
func (c *Mutation) commitRequest(tx *op.Tx, r *draftRequest) (Object, error) {
	c.request = r
	var err error
	if r.mayLeaveNoDraft(tx) {
		err = tx.Attempt(func() error { return c.commitIfChanged(tx) })
	} else {
		err = commit(tx, c)
	}

	if errors.Is(err, errNoEffect) {
		unchanged := Mutation{After: r.read, version: current(tx, r.read)}
		return unchanged.output(tx), nil
	}

	if err == nil && r != nil && r.behind {
		err = c.WarnOf(tx, draftBehind)
	}

	if err == nil && r != nil && r.tests {
		err = c.warnOfOmitted(tx)
	}

	if err != nil {
		return Object{}, err
	}

	return c.output(tx), nil
}

// mayLeaveNoDraft reports whether a write must change data to start a draft. A condition has to be stored, and for a
// caller that cannot read, a missing draft would confirm a guess.
func (r *draftRequest) mayLeaveNoDraft(tx *op.Tx) bool {
	return r != nil && r.starts && !r.tests && MayRead(tx.View(), r.read.ID)
}

// commitIfChanged is commit, so the write passes all checks. It then returns errNoEffect if the data are the same.
func (c *Mutation) commitIfChanged(tx *op.Tx) error {
	if err := commit(tx, c); err != nil {
		return err
	}

	isSame := func(texts [][]byte) bool { return bytes.Equal(texts[0], texts[1]) }
	same, err := Holds(tx, []string{"no effect"}, isSame, c.contentBefore(tx, ReadWork), c.Content)
	if same {
		return errNoEffect
	}

	return err
}
