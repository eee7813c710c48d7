package erasure

import (
	"iter"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// GivenAway returns the arguments for personal.Keep: the objects and secrets of erased subjects that have another owner in the newer
// state. It reads whole tables.
func GivenAway(restored, newer state.View) iter.Seq2[urn.ID, urn.ID] {
	requested := func(subject urn.ID) bool {
		e, ok := bySubject.Find(newer, string(subject))
		return ok && e.Status != Cancelled
	}
	reached := func(owner, org urn.ID) bool {
		p, ok := identity.Find(restored, owner)
		return ok && org == "" && (requested(owner) || p.OrgID != "" && requested(p.OrgID))
	}
	return func(yield func(owner, id urn.ID) bool) {
		keep := func(id, was, is, org urn.ID) bool {
			return is == was && org == "" && !personal.IsKept(newer, was, id) || yield(was, id)
		}
		for h := range objects.HeadersAfter(restored, "") {
			if h.IsFile() || !reached(h.OwnerID, h.OrgID) {
				continue
			}
			n, ok := objects.Find(newer, h.ID)
			if !ok || n.ErasedAt != 0 {
				continue
			}
			owner := n.OwnerID
			if onlyOffered(newer, n) && !onlyOffered(restored, h) {
				owner = ""
			}
			if !keep(h.ID, h.OwnerID, owner, n.OrgID) {
				return
			}
		}
		for s := range secrets.All(restored, "").Each {
			if !reached(s.OwnerID, s.OrgID) || state.IsFinal(newer, s.ID) {
				continue
			}
			if n, ok := secrets.Find(newer, s.ID); ok && !keep(s.ID, s.OwnerID, n.OwnerID, n.OrgID) {
				return
			}
		}
	}
}
