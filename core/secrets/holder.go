package secrets

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// maxSearch is the number of rows that a search for the caller's reference reads at most.
const maxSearch = 1000

// holder finds the references of the caller in the current state.
type holder struct {
	view *op.View
	// fits selects among the references that are in effect; nil accepts all.
	fits func(r *reference.Row) bool
	// acceptedOnly ignores offered references.
	acceptedOnly bool
	budget       int
}

func newHolder(v *op.View) *holder {
	now := *v
	now.View, now.At = v.Now, v.Time
	return &holder{view: &now, budget: maxSearch}
}

// IsHeld reports whether the caller has a live reference to a secret.
func IsHeld(v *op.View, id urn.ID) bool {
	h := newHolder(v)
	s, ok := Find(h.view, id)
	if !ok || s.Archived || !s.inOrg(h.view) {
		return false
	}
	_, live := h.refTo(s)
	return live
}

// live reports whether a reference is active, and its holder is a member of its scope and is not barred.
func (h *holder) live(r *reference.Row, s *Row) bool {
	return r.Status(h.view, s.Cutoff, s.OrgID) == reference.Active && (r.ScopeID == "" || h.memberOf(r.ScopeID)) && !h.barred(s)
}

// barred reports whether the caller has no access in the organization of a secret, for example as a suspended member.
func (h *holder) barred(s *Row) bool {
	org, ok := tenancy.Find(h.view, s.OrgID)
	return ok && tenancy.Barred(h.view, org, h.view.Caller.ID, h.view.Time)
}

func (h *holder) memberOf(scope urn.ID) bool {
	return tenancy.IsMemberOf(h.view, scope, h.view.Caller.ID, h.view.Time)
}

// ignores reports whether a reference is an offer that does not count.
func (h *holder) ignores(r *reference.Row) bool {
	return h.acceptedOnly && !r.Accepted(h.view, h.view.Time) || r.Refused(h.view, h.view.Time)
}

// refTo returns the newest live reference to a secret, preferring one that fits. Without a live one it
// returns one that explains the refusal, or nil.
func (h *holder) refTo(s *Row) (found *reference.Row, live bool) {
	for _, revoked := range [...]bool{false, true} {
		for r := range reference.Held(h.view, h.view.Caller.ID, s.ID, revoked) {
			state.Charge(h.view, 2*state.RecordWork)
			h.budget--
			if h.ignores(r) {
				if h.budget <= 0 {
					break
				}
				continue
			}
			isLive := h.live(r, s)
			fits := isLive && (h.fits == nil || h.fits(r))
			if found == nil || isLive && !live || fits {
				found, live = r, isLive
			}
			// All references before one that a cutoff has revoked are revoked too.
			if fits || h.budget <= 0 || r.RevokedSince(h.view, s.Cutoff) != 0 {
				break
			}
		}
		if found != nil {
			break
		}
	}
	return found, live
}

// refByName returns the reference to the secret with a name, like refTo. If owner is empty, only accepted references count.
func (h *holder) refByName(name string, owner urn.ID) (found *reference.Row, _ *fault.Fault) {
	v := h.view
	var matches []urn.ID
	try := func(s *Row) (more bool) {
		if s.inOrg(v) && matchesName(v, s, owner) && !slices.Contains(matches, s.ID) {
			r, live := h.refTo(s)
			if live {
				matches = append(matches, s.ID)
			}
			if live || found == nil {
				found = r
			}
		}
		return len(matches) < 2 && h.budget > 0
	}
	if active := findNamed(v, owner, name, v.OrgID()); len(active) > 0 {
		for _, s := range active {
			if !try(s) {
				break
			}
		}
	} else {
		h.acceptedOnly = true
		reference.EachNamed(v, v.Caller.ID, name, v.Time, func(id urn.ID) bool {
			h.budget--
			state.Charge(v, state.RecordWork)
			s, _ := Find(v, id)
			return try(s)
		})
	}
	switch {
	case owner == "" && (len(matches) > 1 || h.budget <= 0):
		return nil, fault.Invalid("/owner_id", "is required, because you have references to several secrets with this name")
	case len(matches) > 1:
		return nil, fault.Invalid("/name", "belongs to secrets of this owner in several organizations; name one in the header Weir-Org, or send secret_id")
	}
	return found, nil
}
