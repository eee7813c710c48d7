package lifecycle

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Verify compares a version with its object and its part in the newest state. It returns the difference, which is empty if there is none.
func Verify(v state.View, id urn.ID, number uint64) (problem string) {
	h, _ := objects.Find(v, id)
	x, ok := objects.FindVersion(v, id, number)
	if h == nil || !ok {
		return ""
	}

	_, hasKey := objects.WrappedKey(v, string(id))
	removed := h.ErasedAt != 0 && !removals.Has(v, removals.Key(h.ErasedAt, id)) && (!h.IsFile() || !removals.Has(v, removals.Key(h.ErasedAt, h.ParentID)))
	_, hasDraft := objects.AnyDraftOf(v, id)
	switch {
	case removed && hasDraft:
		return "it is purged, but one of its drafts is not"
	case h.ErasedAt != 0 && !h.IsFile() && (hasKey || h.Lifecycle == objects.Active):
		return "it is purged, but is active or has its content key"
	case removed && (hasKey || x.StoredSize() > 0 || len(x.Reason)+len(x.SealedReason)+len(x.Edit) > 0):
		return "it is purged, but a version still has content"
	case x.Body.Cold == nil:
	case h.Lifecycle == objects.Active && number == h.Version:
		return "its newest version is cold"
	case !blob.HasPart(v, x.Body.Cold.Part):
		return "a cold version is in a part that the cluster does not keep"
	}
	return ""
}

// Oldest returns the time of the earliest purge whose remains exist, and the earliest time at which a rule is due; 0 for none.
func Oldest(v state.View) (purge, run state.Time) {
	if r, ok := state.First(removals.Under(v)); ok {
		purge = r.PurgedAt
	}
	if s, ok := state.First(byDue.Under(v)); ok {
		run = s.DueAt
	}
	return purge, run
}
