package portable

import (
	"bytes"
	"errors"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// merge merges an item into the object that has its key.
func (m *importer) merge(h *objects.Header, item ImportItem) (ImportResult, error) {
	if err := m.mayMerge(h); err != nil {
		return ImportResult{}, err
	}
	state.Charge(m.tx, itemWork)
	same, err := m.isUnchanged(h, item)
	if err != nil || same && objects.MayRead(m.tx.View(), h.ID) {
		return ImportResult{Status: Unchanged, ID: h.ID}, err
	}
	// For other callers Unchanged would confirm a guess. They get the result of the patch, which is undone if it changes nothing.
	var result ImportResult
	err = m.tx.AttemptOrPreview(same, func() (err error) {
		result, err = m.update(objects.Patch.Operation, objects.PatchInput{ID: h.ID, Patch: item.Data, Reason: item.Reason})
		return err
	})
	return result, err
}

// mayMerge is mayUpdate for an object that was found by its key. The error for a hidden object is the same as for one that is not trusted.
func (m *importer) mayMerge(h *objects.Header) error {
	if m.trusts(h) {
		err := m.mayUpdate(h.ID)
		if denied, ok := errors.AsType[*op.AccessDenied](err); !ok || denied.Decision.Visible {
			return err
		}
	}
	f := fault.New(fault.AlreadyExists, "another object has this key, and it is neither your own nor shared into scope_id with the level write")
	return unique.NameHolder(m.tx, f, h.ID)
}

// trusts reports whether imported data may go into an object that was found by its key. Another principal could otherwise
// collect the data by taking the key first, and sharing or offering the object to the caller.
func (m *importer) trusts(h *objects.Header) bool {
	if h.OwnerID == m.tx.Caller.ID && h.Accepted(m.tx, m.tx.Time()) {
		return true
	}
	if m.in.ScopeID == "" {
		return false
	}
	p, ok := tenancy.Projected(m.tx, m.in.ScopeID, h.ID)
	return ok && p.Live() && p.Level >= op.Write && !p.Moderated // each user can make a moderated share
}

// isUnchanged reports whether the content that the caller sees already contains an item.
func (m *importer) isUnchanged(h *objects.Header, item ImportItem) (bool, error) {
	data := m.tx.TextOf(item.Data)
	mask, err := m.maskForComparison(h.ID, data)
	if err != nil {
		return false, err
	}
	v := m.tx.View()
	x, _ := objects.FindVersion(v, h.ID, h.Version)
	objects.ScanWork.Charge(v, x.Size)
	if mask != nil {
		objects.RedactWork.Charge(v, x.Size)
	}
	return objects.Holds(m.tx, []string{"contains", mask.Encode()}, func(texts [][]byte) bool {
		return contains(v.Redact(mask, texts[0]), texts[1])
	}, x.UnmaskedText(m.tx), data)
}

// maskForComparison returns the caller's mask of an object. From feature.WorkBudget it returns nil if the mask cannot
// change the result of contains, since redaction takes five times as long as the comparison.
func (m *importer) maskForComparison(object urn.ID, data op.Text) (*redaction.Mask, error) {
	if !state.IsBounded(m.tx) {
		return m.tx.View().Mask(object), nil
	}
	mask := m.tx.View().MaskFor(objects.Update.Action, object) // computed once for the comparison and the patch
	if mask == nil {
		return nil, nil
	}
	matters, err := objects.Holds(m.tx, []string{"depends-on-mask", mask.Encode()}, func(texts [][]byte) bool {
		return dependsOnMask(texts[0], mask)
	}, data)
	if !matters {
		return nil, err
	}
	return mask, nil
}

// contains reports whether content is equal to data, or would not be changed by data as a merge patch.
func contains(content, data op.JSON) bool {
	if bytes.Equal(content, data) {
		return true
	}
	patch, f := canon.Parse(data)
	return f == nil && canon.Contains(content, patch)
}

// dependsOnMask reports whether contains can have different results for stored and redacted content. That is so if data names a hidden
// path, or is not contained in itself: only content that equals it as a whole then contains it.
func dependsOnMask(data op.JSON, mask *redaction.Mask) bool {
	patch, f := canon.Parse(data)
	return f != nil || mask.Protects(patch, canon.Value{}) || !canon.Contains(data, patch)
}
