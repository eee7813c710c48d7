package objects

import (
	"bytes"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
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
	inConflict    = fault.Reason("merge-conflict", "the draft conflicts with later changes of the object; see environment.diff, and set resolve to draft or original")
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
}

// PlanMerge returns the merge of an open draft that the caller reads. winner decides the conflicts; if it is nil, they are an error.
func (h *Header) PlanMerge(tx *op.Tx, original *Header, winner *threeway.Side) (*Merge, error) {
	m, mask := &Merge{draft: h, original: original}, tx.View().Mask(h.ID)
	// One side has deleted the object, and the other one has changed it.
	contested := h.Deletes && h.deletesChanged(tx, original, mask)
	var found findings
	if !h.Deletes {
		var err error
		if found, err = m.examine(tx, mask, winner); err != nil {
			return nil, err
		}
		contested = original.Lifecycle != Active && found&draftDiffers != 0
	}
	switch {
	case found&partlyHidden != 0:
		return nil, HiddenChanges(h.ID)
	case winner == nil && (contested || found&membersConflict != 0):
		return nil, fault.New(fault.MergeConflict, "%s", inConflict)
	case contested && *winner == threeway.Original:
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
func (m *Merge) examine(tx *op.Tx, mask *redaction.Mask, winner *threeway.Side) (findings, error) {
	renamed := m.draft.renamedInMerge(tx.View(), m.original)
	var texts []op.Text
	for _, x := range [...]*Version{baseOf(tx, m.draft), current(tx, m.draft), current(tx, m.original)} {
		patchWork.Charge(tx, x.Size)
		if renamed != nil {
			compareWork.Charge(tx, x.Size)
			lookUpWork.Charge(tx, (chargedBlock+x.Size)*uint64(len(renamed))) // each field can walk and copy it
		}
		texts = append(texts, x.UnmaskedText(tx))
	}

	side := threeway.Draft
	if winner != nil {
		side = *winner
	}

	about := []string{"merge", string([]byte{byte(side)}), mask.Encode()}
	for _, field := range renamed {
		about = append(about, field.Key())
	}

	var result *mergeResult
	merged := func(texts [][]byte) *mergeResult {
		if result == nil {
			result = newMergeResult(renamed, texts[0], texts[1], texts[2], side, mask)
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
	if found&resultDiffers == 0 || found&partlyHidden != 0 || found&membersConflict != 0 && winner == nil {
		return found, nil
	}
	m.live = texts[2]
	m.content, err = Derive(about, func(texts [][]byte) ([]byte, error) { return merged(texts).data, merged(texts).err }, texts...)
	return found, err
}

// mergeResult has the data after a three-way merge, or the error if they exceed a limit.
type mergeResult struct {
	data  []byte
	err   error
	found findings
}

func newMergeResult(
	renamed rename.Fields, base, draft, original []byte, winner threeway.Side, mask *redaction.Mask,
) *mergeResult {
	m := mergeData(renamed, base, draft, original, winner)
	r := &mergeResult{}
	data, f := canon.Canonical(m.result.Append(nil))
	if f != nil || checkLimits(data) != nil {
		r.err = fault.New(fault.PayloadTooLarge, "the changes of both sides together would make the content too large; remove fields from the draft")
	}
	r.data = data
	for finding, holds := range [...]bool{!bytes.Equal(base, draft), !bytes.Equal(data, original), len(m.conflicts) > 0, m.isHiddenBy(mask)} {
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
		c.reason, c.merged = op.PlainText([]byte(ReasonMerged)), from
		switch effect {
		case change.Restore:
			c.from = current(tx, h)
		case change.Update:
			c.Content = m.content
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
	patch, err := Derive([]string{"merge patch"}, func(texts [][]byte) ([]byte, error) {
		if patch, ok := canon.MergePatch(parseContent(texts[0]), parseContent(texts[1])); ok {
			return patch.Append(nil), nil
		}
		return texts[1], nil
	}, m.live, m.content)
	return &patch, err
}
