package erasure

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// countHeld returns the number of private scopes that a legal hold covers, or that are among the homes of held objects.
func (p *privateScopes) countHeld(homes map[urn.ID]bool) uint64 {
	holds := slices.Collect(audit.HoldsInForce(p.v))
	if !p.enabled || len(holds) == 0 {
		return 0
	}
	held := uint64(len(homes))
	for scope := range p.all() {
		var lineage []urn.ID
		for h := range tenancy.Lineage(p.v, scope) {
			lineage = append(lineage, h.ID)
		}
		if !homes[scope] && slices.ContainsFunc(holds, func(h *audit.Hold) bool { return p.isCovered(h, lineage) }) {
			held++
		}
	}
	return held
}

// isCovered reports whether a hold covers a private scope, which is followed by the scopes above it.
func (p *privateScopes) isCovered(h *audit.Hold, lineage []urn.ID) bool {
	if h.TargetID+h.ActorID+h.ScopeID == "" || h.ActorID == p.subject || scopeOf(h.TargetID) == lineage[0] {
		return true
	}
	return slices.Contains(lineage, scopeOf(h.ScopeID))
}

// scopeOf returns the scope of an environment, and any other ID unchanged.
func scopeOf(id urn.ID) urn.ID {
	if urn.IsValid(id, urn.PrefixEnvironment) {
		return id.WithPrefix(urn.PrefixScope)
	}
	return id
}

// digestOfHolds returns a digest of the holds in force; nil if there are none, or if the erasure cannot have private scopes.
func (e *Row) digestOfHolds(v state.View) []byte {
	if isOrg(e.SubjectID) || !feature.ScopeErasure.Enabled(v) {
		return nil
	}
	var text []byte
	for h := range audit.HoldsInForce(v) {
		state.Charge(v, state.RecordWork)
		text = fmt.Appendf(text, "%q %q %q %d\n", h.TargetID, h.ActorID, h.ScopeID, int64(h.PlacedAt))
	}
	if text == nil {
		return nil
	}
	digest := sha256.Sum256(text)
	return digest[:]
}

// refreshHolds updates HoldsDigest. It reports whether the leader must search for held scopes again, since it may have missed a hold.
func (e *Row) refreshHolds(tx *op.Tx) (outdated bool) {
	searched := e.HoldsDigest
	e.HoldsDigest = e.digestOfHolds(tx)
	if e.HoldsDigest == nil || bytes.Equal(e.HoldsDigest, searched) {
		return false
	}
	state.AsLeftovers(tx, func() {
		for range privateScopesOf(tx, tx.Time(), e.SubjectID).all() {
			outdated = true
			break
		}
	})
	return outdated
}

// mayDelay reports whether a hold can protect an object or a private scope of the subject. It does not search the objects, so it
// can be true for other holds too.
func (e *Row) mayDelay(h *audit.Hold, s *personal.Subject) bool {
	isAffected := func(object urn.ID) bool {
		header, ok := objects.Find(s.View, object)
		return s.HasObject(object) || ok && s.HasScope(header.HomeID)
	}
	switch {
	case e.HeldObjects > 0 && objects.AnyDraft(s.View): // a hold reaches from a draft to its original and back
		return true
	case h.TargetID+h.ActorID+h.ScopeID == "" || s.Is(h.ActorID) || isAffected(h.TargetID) || s.HasScope(scopeOf(h.TargetID)):
		return true
	case h.ActorID != "" && e.HeldScopes > 0: // the actor may have created objects in an environment
		return true
	case h.ScopeID != "" && (!isOrg(s.ID) || s.In(h.ScopeID)):
		return true
	}
	return lifecycle.MayKeep(s.View, h, isAffected)
}
