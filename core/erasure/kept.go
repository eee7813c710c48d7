package erasure

import (
	"iter"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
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

// SharedSince returns further arguments for personal.Keep: the scopes that are private in the restored state, but that their owner
// has shared or given away in the newer one.
func SharedSince(restored, newer state.View, at state.Time) iter.Seq2[urn.ID, urn.ID] {
	return func(yield func(owner, scope urn.ID) bool) {
		for e := range All(newer, "") {
			if e.Status == Cancelled {
				continue
			}
			earlier, later := privateScopesOf(restored, at, e.SubjectID), privateScopesOf(newer, at, e.SubjectID)
			earlier.enabled, later.enabled = true, true // the level can be raised before the erasure runs
			for scope := range earlier.all() {
				if _, known := tenancy.Find(newer, scope); known && !later.has(scope) && !yield(e.SubjectID, scope) {
					return
				}
			}
		}
	}
}

// ErasedScopes returns the arguments for Tx.MarkErased: the scopes of the restored state that the newer one has erased with a
// principal. They are erased again, also if they had other members at the time of the backup.
func ErasedScopes(restored, newer state.View) iter.Seq2[urn.ID, urn.ID] {
	return func(yield func(scope, subject urn.ID) bool) {
		for e := range All(newer, "") {
			if isOrg(e.SubjectID) || !exists(restored, e.SubjectID) {
				continue
			}
			for m := range tenancy.Of(newer, e.SubjectID).Each {
				with, _ := state.ErasedWith(newer, m.ScopeID)
				if _, known := tenancy.Find(restored, m.ScopeID); known && with == e.SubjectID && !yield(m.ScopeID, with) {
					return
				}
			}
		}
	}
}
