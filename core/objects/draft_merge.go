package objects

import (
	"bytes"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/urn"
)

// MergedFrom names the origin of a version that a merge has written.
type MergedFrom struct {
	EnvironmentID urn.ID   `cbor:"1,keyasint" json:"environment_id" doc:"the branch"`
	DraftID       urn.ID   `cbor:"2,keyasint" json:"draft_id" doc:"the draft, whose history has the single changes"`
	Authors       []Author `cbor:"3,keyasint" json:"authors" doc:"the principals and agents that changed the draft; at most 100"`
}

// The reasons in the versions and tombstones that a merge writes.
const (
	ReasonMerged   = "merged"
	ReasonRejected = "rejected"
)

// The members of the audit entries with which a merge changes an original.
const (
	FactBranch = "branch_id"
	FactDraft  = "draft_id"
)

var (
	changesHidden = fault.Reason("merge-hidden", "a part of the changes is hidden from you; reject them, or ask a principal that reads all of the object to merge them")
	inConflict    = fault.Reason("merge-conflict",
		"the draft conflicts with later changes of the object; "+
			"see environment.diff, and set resolve to draft, original or both")
	notCombined = fault.Reason("merge-not-combined",
		"resolve both covers only fields that the draft has changed by add, insert and remove, and it has other conflicts; "+
			"see environment.diff, and set resolve to draft or original")
)

// HiddenChanges returns the error for the merge of an object whose changes the caller cannot review.
func HiddenChanges(id urn.ID) error {
	return &op.AccessDenied{Fault: fault.New(fault.PermissionDenied, "%s", changesHidden), Action: "update", Target: op.Object(id), Decision: op.Decision{Visible: true}}
}

// Merge is the planned merge of a draft into its original.
type Merge struct {
	draft, original *Header
	// Effects are the changes of the original: Delete, or any of Restore and Update. There may be none.
	Effects change.Effect
	// content is the data after an update, and live the data before it.
	content, live op.Text
	// record is the encoded edit.Record of the update.
	record op.Text
}

// Resolution decides the conflicts of a merge.
type Resolution uint8

// The resolutions.
const (
	// Unresolved makes a conflict an error.
	Unresolved Resolution = iota
	KeepDraft
	KeepOriginal
	// KeepBoth applies the draft's add, insert and remove to the values of the original. Other conflicts are errors.
	KeepBoth
)

func (r Resolution) hasWinner() bool { return r == KeepDraft || r == KeepOriginal }

func (r Resolution) winner() threeway.Side {
	if r == KeepOriginal {
		return threeway.Original
	}

	return threeway.Draft
}

// PlanMerge returns the merge of an open draft that the caller reads.
func (h *Header) PlanMerge(tx *op.Tx, original *Header, resolve Resolution) (*Merge, error) {
	m, mask := &Merge{draft: h, original: original}, tx.View().Mask(h.ID)
	// One side has deleted the object, and the other one has changed it.
	contested := h.Deletes && h.deletesChanged(tx, original, mask)
	var found findings
	if !h.Deletes {
		var err error
		if found, err = m.examine(tx, mask, resolve); err != nil {
			return nil, err
		}
		contested = original.Lifecycle != Active && found&draftDiffers != 0
	}

	if found&partlyHidden != 0 {
		return nil, HiddenChanges(h.ID)
	}

	if err := m.checkConditions(tx, mask, resolve); err != nil {
		return nil, err
	}

	conflicts := contested || found&membersConflict != 0
	switch {
	case conflicts && resolve == Unresolved:
		return nil, fault.New(fault.MergeConflict, "%s", inConflict)
	case conflicts && resolve == KeepBoth:
		return nil, fault.New(fault.MergeConflict, "%s", notCombined)
	case contested && resolve == KeepOriginal:
	case h.Deletes && original.Lifecycle == Active:
		m.Effects = change.Delete
	case contested:
		m.Effects = change.Restore
	}
	if found&resultDiffers != 0 && (original.Lifecycle == Active || m.Effects == change.Restore) {
		m.Effects |= change.Update
	}
	return m, nil
}

// findings are the properties of a three-way merge that a command reads. They are stored in log entries.
type findings byte

const (
	// draftDiffers compares the draft with its base, and resultDiffers the result with the original.
	draftDiffers findings = 1 << iota
	resultDiffers
	membersConflict
	partlyHidden
)

// examine merges the data, and sets the texts of an update.
func (m *Merge) examine(tx *op.Tx, mask *redaction.Mask, resolve Resolution) (findings, error) {
	renamed := m.draft.renamedInMerge(tx.View(), m.original)
	all := versionsOf(tx, m.draft)
	live := current(tx, m.original)
	texts := all.texts(tx, live)
	if renamed != nil {
		for _, x := range [...]*Version{all.followed, all.newest, live} {
			compareWork.Charge(tx, x.Size)
			lookUpWork.Charge(tx, (chargedBlock+x.Size)*uint64(len(renamed))) // each field can walk and copy it
		}
	}

	about := []string{"merge", string([]byte{byte(resolve.winner())}), mask.Encode()}
	for _, field := range renamed {
		about = append(about, field.Key())
	}

	if resolve == KeepBoth {
		about = append(about, "both")
		elementsWork.Charge(tx, all.followed.Size+all.newest.Size+live.Size)
	}

	var result *mergeResult
	merged := func(texts [][]byte) *mergeResult {
		if result == nil {
			result = newMergeResult(renamed, draftContentOf(texts), resolve, mask)
		}
		return result
	}
	answer, err := deriveValue(tx, about, func(texts [][]byte) []byte { return []byte{byte(merged(texts).found)} }, texts...)
	if err != nil {
		return 0, err
	}

	found := findings(answer[0])
	if !HasReadScope(tx.View(), m.original.ID) { // the result of the merge would confirm a guess of the content
		found |= draftDiffers | resultDiffers
	}

	if found&resultDiffers == 0 || found&partlyHidden != 0 || (found&membersConflict != 0 && !resolve.hasWinner()) {
		return found, nil
	}

	m.live = texts[2]
	m.content, err = Derive(about, func(texts [][]byte) ([]byte, error) { return merged(texts).data, merged(texts).err }, texts...)
	if err != nil || all.noted == nil {
		return found, err
	}

	elementsWork.Charge(tx, all.newest.Size+live.Size)
	steps := func(texts [][]byte) ([]byte, error) { return merged(texts).record, nil }
	m.record, err = Derive(append(about, "record"), steps, texts...)

	return found, err
}

// mergeResult has the data after a three-way merge and their encoded edit.Record, or the error if they exceed a limit.
type mergeResult struct {
	data, record []byte
	err          error
	found        findings
}

func newMergeResult(renamed rename.Fields, c *draftContent, resolve Resolution, mask *redaction.Mask) *mergeResult {
	m := mergeData(renamed, c.base, c.draft, c.live, resolve.winner())
	isHidden := m.isHiddenBy(mask)
	if resolve == KeepBoth {
		m.applySteps(c.notes.Stepped)
	}

	r := &mergeResult{}
	data, f := canon.Canonical(m.result.Append(nil))
	if f != nil || checkLimits(data) != nil {
		r.err = fault.New(fault.PayloadTooLarge, "the changes of both sides together would make the content too large; remove fields from the draft")
	} else {
		r.record = m.mergedSteps(c.notes.Stepped, c.live, data)
	}

	r.data = data
	all := [...]bool{!bytes.Equal(c.base, c.draft), !bytes.Equal(data, c.live), len(m.conflicts) > 0, isHidden}
	for finding, holds := range all {
		if holds {
			r.found |= 1 << finding
		}
	}

	return r
}

// Apply changes the original as the caller's own request would, and ends the draft. The caller checks the rights for the Effects. It
// returns the header of the original, and the bytes of the new data, or of the old ones if they are larger: a rollback writes them again.
func (m *Merge) Apply(tx *op.Tx) (h *Header, size uint64, err error) {
	h = new(*m.original)
	from := &MergedFrom{EnvironmentID: m.draft.EnvironmentID(), DraftID: m.draft.ID, Authors: AuthorsOf(tx, m.draft.ID)}
	for _, effect := range [...]change.Effect{change.Restore, change.Update, change.Delete} {
		if m.Effects&effect == 0 {
			continue
		}
		c := changeOf(h, change.Request, effect)
		c.reason = m.draft.reasonOfMerge(tx)
		c.merged = from
		switch effect {
		case change.Restore:
			c.from = current(tx, h)
		case change.Update:
			c.Content = m.content
			c.edit = m.record
			if c.Patch, err = m.patch(tx); err != nil {
				return nil, 0, err
			}
		default:
		}
		if err := commit(tx, c); err != nil {
			return nil, 0, err
		}
		if c.version != nil {
			size += c.version.Size
		}
	}

	if m.Effects != 0 {
		size = max(size, current(tx, m.original).Size)
	}

	end := changeOf(new(*m.draft), change.Cleanup, change.Delete)
	end.reason, end.endsMerged = op.PlainText([]byte(ReasonMerged)), true
	return h, size, commit(tx, end)
}

// patch returns the Mutation.Patch of the update, which checks need only for a caller that does not read all of the object.
func (m *Merge) patch(tx *op.Tx) (*op.Text, error) {
	if v := tx.View(); MayRead(v, m.original.ID) && v.Mask(m.original.ID) == nil {
		return nil, nil
	}

	if feature.DraftUpdates.Enabled(tx) {
		return patchBetween(m.live, m.content)
	}

	// At earlier levels, a null in the changes makes the patch name all paths.
	patch, err := Derive([]string{"merge patch"}, func(texts [][]byte) ([]byte, error) {
		if patch, ok := canon.MergePatch(parseContent(texts[0]), parseContent(texts[1])); ok {
			return patch.Append(nil), nil
		}
		return texts[1], nil
	}, m.live, m.content)
	return &patch, err
}
