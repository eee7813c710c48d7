package objects

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
)

// A merge can make its caller the owner of a new object, and an owner may read more of it, including its history. So a
// caller with hidden paths merges only an object that has never had a value at one of them.

// maxUnmasked is the number of versions that are examined for hidden values.
const maxUnmasked = 20

// examinedVersions returns all versions of an object; nil if it must count as hidden without an examination.
func (h *Header) examinedVersions(v state.View) (all []*Version) {
	if h.Version > maxUnmasked || h.FilesVersion != 0 || !feature.DraftUpdates.Enabled(v) {
		return nil
	}

	for n := range h.Version {
		x, ok := FindVersion(v, h.ID, n+1)
		if !ok {
			return nil
		}

		all = append(all, x)
	}

	return all
}

func hidesValueOf(mask *redaction.Mask, data []byte) bool { return !bytes.Equal(mask.Omit(data), data) }

// hasHiddenValues reports whether a mask, which may be nil, hides a value in some version of an object.
func (h *Header) hasHiddenValues(v *op.View, mask *redaction.Mask) (bool, error) {
	if mask == nil {
		return false, nil
	}

	all := h.examinedVersions(v.Now)
	for _, x := range all {
		data, _, err := x.OpenUnmasked(v)
		if err != nil || hidesValueOf(mask, data) {
			return true, err
		}
	}

	return all == nil, nil
}

// HidesValues is hasHiddenValues for the caller of a command.
func (h *Header) HidesValues(tx *op.Tx, mask *redaction.Mask) (bool, error) {
	if mask == nil {
		return false, nil
	}

	var texts []op.Text
	for _, x := range h.examinedVersions(tx) {
		patchWork.Charge(tx, x.Size)
		texts = append(texts, x.UnmaskedText(tx))
	}

	if texts == nil {
		return true, nil
	}

	return Holds(tx, []string{"hidden values", mask.Encode()}, func(all [][]byte) bool {
		return slices.ContainsFunc(all, func(data []byte) bool { return hidesValueOf(mask, data) })
	}, texts...)
}

// requireShown is op.View.RequireUnredacted for a move of an object. One that enters or leaves a branch passes too if
// it has no hidden values.
func (h *Header) requireShown(tx *op.Tx, action string, ofBranch bool) error {
	denied := tx.View().RequireUnredacted(action, h.ID)
	if denied == nil || !ofBranch || !feature.DraftUpdates.Enabled(tx) {
		return denied
	}

	if hides, err := h.HidesValues(tx, tx.View().MaskFor(action, h.ID)); err != nil || !hides {
		return err
	}

	return denied
}
