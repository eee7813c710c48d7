package objects

import (
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// FindInBranch is Find followed by InBranch.
func FindInBranch(v *op.View, id urn.ID) (*Header, bool) {
	h, ok := Find(v, id)
	if !ok {
		return nil, false
	}
	return h.InBranch(v)
}

// InBranch returns the header of an object as the call sees it. If the call is in a branch that has a draft of the object, that is a copy
// which continues the base version with the versions of the draft. It returns false if the caller may not read that draft.
func (h *Header) InBranch(v *op.View) (*Header, bool) {
	shown := h.withDraftIn(v, v.Branch())
	return shown, shown.draft == nil || v.Decide("read", op.Read, op.Object(shown.draft.ID)).Allowed
}

// withDraftIn is InBranch for a branch, which may be empty, without the decision.
func (h *Header) withDraftIn(v state.View, branch urn.ID) *Header {
	if branch == "" || h.HomeID != "" {
		return h
	}
	d, ok := FindDraft(v, HomeOf(branch), h.ID)
	if !ok {
		return h
	}
	return h.withDraft(d)
}

// withDraft returns the header of an original with the state of its draft. It must not be stored.
func (h *Header) withDraft(d *Header) *Header {
	shown := *h
	shown.draft, shown.Version, shown.UpdatedAt = d, d.BaseVersion+d.Version, d.UpdatedAt
	if d.Deletes {
		shown.Lifecycle = Tombstoned
	}
	return &shown
}

// FindVersion returns a version of the object. After the base of a draft that the header shows, it is a version of that draft.
func (h *Header) FindVersion(v state.View, n uint64) (*Version, bool) {
	if d := h.draft; d != nil && n > d.BaseVersion {
		return FindVersion(v, d.ID, n-d.BaseVersion)
	}
	return FindVersion(v, h.ID, n)
}

// NumberOf reverses Header.FindVersion.
func (h *Header) NumberOf(x *Version) uint64 {
	if h.showsDraft(x) {
		return h.draft.BaseVersion + x.Number
	}
	return x.Number
}

// showsDraft reports whether a version belongs to the draft that the header shows.
func (h *Header) showsDraft(x *Version) bool { return h.draft != nil && x.ObjectID == h.draft.ID }

// DraftInfo describes a draft in a response.
type DraftInfo struct {
	ID          urn.ID `json:"id" doc:"the draft's own ID, for its history, audit entries and rollbacks"`
	BaseVersion uint64 `json:"base_version" doc:"the version of the original that the draft started from"`
	OriginalID  urn.ID `json:"original_id,omitempty" doc:"if the draft is shown under its own ID: the object that it stands for"`
	Deletes     bool   `json:"deletes,omitempty" doc:"if the draft is shown under its own ID: true if it proposes to delete the original"`
}

// draftInfo returns the member draft for a version of the object; nil if the version is not a draft's.
func (h *Header) draftInfo(x *Version) *DraftInfo {
	switch {
	case h.IsDraft():
		return &DraftInfo{ID: h.ID, BaseVersion: h.BaseVersion, OriginalID: h.OriginalID, Deletes: h.Deletes}
	case h.showsDraft(x):
		return &DraftInfo{ID: h.draft.ID, BaseVersion: h.draft.BaseVersion}
	}
	return nil
}

// AppendJSON implements op.JSONAppender.
func (d DraftInfo) AppendJSON(b []byte) []byte {
	b = canon.AppendText(append(b, `{"id":`...), string(d.ID))
	b = strconv.AppendUint(append(b, `,"base_version":`...), d.BaseVersion, 10)
	if d.OriginalID != "" {
		b = canon.AppendText(append(b, `,"original_id":`...), string(d.OriginalID))
	}
	if d.Deletes {
		b = append(b, `,"deletes":true`...)
	}
	return append(b, '}')
}

// storedVersion returns the object and the number under which the version in a response is stored.
func (o *Object) storedVersion() (id urn.ID, n uint64) {
	if d := o.Draft; d != nil && d.ID != o.ID {
		return d.ID, o.Version - d.BaseVersion
	}
	return o.ID, o.Version
}
