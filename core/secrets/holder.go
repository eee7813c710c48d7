package secrets

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// holding records that a principal was granted a secret, to find it by its name.
type holding struct {
	HolderID urn.ID `cbor:"1,keyasint"`
	Name     string `cbor:"2,keyasint"`
	SecretID urn.ID `cbor:"3,keyasint"`
}

var holdings = state.NewTable(state.Spec[holding]{
	Space:      key.SecretHolding,
	Key:        func(h *holding) key.Key { return state.Key(key.SecretHolding, string(h.HolderID), h.Name, h.SecretID) },
	References: func(h *holding, to func(key.Key)) { to(state.Key(key.Secret, h.SecretID)) },
})

// maxSearch is the number of rows that a search for the caller's reference reads at most.
const maxSearch = 1000

// holder finds the references of the caller in the current state.
type holder struct {
	view *op.View
	// fits selects among the references that are in effect; nil accepts all.
	fits   func(r *Ref) bool
	budget int
}

func newHolder(v *op.View) *holder {
	now := *v
	now.View, now.At = v.Now, v.Time
	return &holder{view: &now, budget: maxSearch}
}

// live reports whether a reference is active, and its holder is a member of its scope.
func (h *holder) live(r *Ref, s *Row) bool {
	return r.status(h.view, s) == statusActive && (r.ScopeID == "" || h.memberOf(r.ScopeID))
}

func (h *holder) memberOf(scope urn.ID) bool {
	return tenancy.IsMemberOf(h.view, scope, h.view.Caller.ID, h.view.Time)
}

// refTo returns the newest live reference to a secret, preferring one that fits. Without a live one it
// returns one that explains the refusal, or nil.
func (h *holder) refTo(s *Row) (found *Ref, live bool) {
	for _, part := range [...]string{partOpen, partRevoked} {
		prefix := state.Key(key.SecretRefHolder, part, string(h.view.Caller.ID), s.ID)
		byHolder.Scan(h.view, state.Range{Prefix: prefix, Reverse: true}).Each(func(r *Ref) bool {
			isLive := h.live(r, s)
			fits := isLive && (h.fits == nil || h.fits(r))
			if found == nil || isLive && !live || fits {
				found, live = r, isLive
			}
			h.budget--
			// All references before one that a cutoff has revoked are revoked too.
			return !fits && h.budget > 0 && r.revokedAt(h.view, s) == 0
		})
		if found != nil {
			break
		}
	}
	return found, live
}

// refByName returns the reference to the secret with a name, like refTo. owner may be empty.
func (h *holder) refByName(name string, owner urn.ID) (*Ref, *fault.Fault) {
	if s, ok := findByName(h.view, owner, name); ok && s.inOrg(h.view) {
		r, _ := h.refTo(s)
		return r, nil
	}
	var found *Ref
	matches := 0
	prefix := state.Key(key.SecretHolding, string(h.view.Caller.ID), name)
	holdings.Scan(h.view, state.Range{Prefix: prefix, Reverse: true}).Each(func(held *holding) bool {
		h.budget--
		if s, _ := Find(h.view, held.SecretID); s.inOrg(h.view) && (owner == "" || s.OwnerID == owner) {
			r, live := h.refTo(s)
			if live {
				matches++
			}
			if live || found == nil {
				found = r
			}
		}
		return matches < 2 && h.budget > 0
	})
	if owner == "" && (matches > 1 || h.budget <= 0) {
		return nil, invalid("owner_id", "is required, because you have references to several secrets with this name")
	}
	return found, nil
}
