package erasure

import (
	"iter"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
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

// ErasedScope is a scope of a restored state that a newer state has erased with a principal.
type ErasedScope struct {
	ID, SubjectID urn.ID
	// Shared is set if it is not archived in the restored state, and has other members there. It then only loses its texts.
	Shared bool
}

// Mark makes the repeated erasure cover the scope.
func (s ErasedScope) Mark(tx *op.Tx) {
	tx.MarkErased(s.ID, s.SubjectID)
	if s.Shared {
		personal.Keep(tx, s.SubjectID, s.ID)
	}
}

// ErasedScopes returns the scopes that the newer state has erased with a principal, and the restored one has not.
func ErasedScopes(restored, newer state.View, at state.Time) (erased []ErasedScope) {
	for e := range All(newer, "") {
		if isOrg(e.SubjectID) || !exists(restored, e.SubjectID) {
			continue
		}
		earlier, later := privateScopesOf(restored, at, e.SubjectID), privateScopesOf(newer, at, e.SubjectID)
		var last urn.ID // the roles in a scope follow each other
		for m := range tenancy.Of(newer, e.SubjectID).Each {
			h, known := tenancy.Find(restored, m.ScopeID)
			if known && h.ID != last && later.isErased(h.ID) && !earlier.isErased(h.ID) {
				erased = append(erased, ErasedScope{ID: h.ID, SubjectID: e.SubjectID, Shared: !h.Archived && earlier.isShared(h)})
				last = h.ID
			}
		}
	}
	return erased
}

// NeedsLevel reports whether an erasure of a newer state covers more than one below feature.ScopeErasure would.
func (e *Row) NeedsLevel(newer state.View) bool {
	return feature.ScopeErasure.Enabled(newer) || personal.IsKept(newer, e.SubjectID, e.ID)
}

// AwaitLevel makes the unfinished erasure of a subject wait for feature.ScopeErasure, and reports whether it has to.
// The mark is a row of personal.Keep with the ID of the erasure, because released nodes would drop a new field of Row.
func AwaitLevel(tx *op.Tx, subject urn.ID) bool {
	e, ok := bySubject.Find(tx, string(subject))
	if !ok || e.Step == "" || e.ErasedAt != 0 || feature.ScopeErasure.Enabled(tx) {
		return false
	}
	personal.Keep(tx, subject, e.ID)
	return true
}

// awaitsLevel reports whether the leader must not propose the next step because of AwaitLevel. Apply does not check it, so
// released nodes compute the same outcomes.
func (e *Row) awaitsLevel(v state.View) bool {
	return e.Step != "" && e.Step != StepWait && e.ErasedAt == 0 && !feature.ScopeErasure.Enabled(v) &&
		personal.IsKept(v, e.SubjectID, e.ID)
}
