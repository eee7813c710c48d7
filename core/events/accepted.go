package events

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// Wanted reports whether a visible event belongs into a list, a stream or a webhook with a scope filter, which may be empty.
// A custom or inbound event does so only if the caller has accepted its scope, or names it.
func Wanted(v *op.View, e *Event, scope urn.ID) bool {
	return e.Entry.Entity != Entity || scope != "" || v.Caller.Holds(op.ReadAudit) || access.Accepted(v, op.Read, op.Scope(e.ScopeID))
}

// Accepted is Visible without the grants that the caller has not accepted.
func Accepted(v *op.View, e *Event) bool {
	if !feature.Offers.Enabled(v.Now) || consent.TrustsAll(v.Now) {
		return Visible(v, e)
	}
	return (v.Caller.Holds(op.ReadAudit) || !aboutOffer(v, e)) && Visible(access.OnlyAccepted(v), e)
}

// omitted reports whether an event is about an offer itself, in a list that omits offers.
func omitted(v *op.View, e *Event) bool {
	if !v.OmitsOffers() || !aboutOffer(v, e) {
		return false
	}
	v.NoteOmitted()
	return true
}

// refused reports whether an event is about a grant that a blocked giver has offered to the caller.
func refused(v *op.View, e *Event) bool {
	switch e.Entry.Entity {
	case tuple.Entity:
		t, ok := tuple.Find(v.Now, e.TargetID)
		return ok && t.RefusedByCaller(v)
	case relation.EntityRelationship:
		r, ok := relation.Find(v.Now, e.TargetID)
		return ok && r.RefusedBy(v.Now, v.Caller.ID)
	case tenancy.EntityMembership:
		m, ok := tenancy.FindMembership(v.Now, e.TargetID)
		return ok && m.RefusedByCaller(v)
	}
	return false
}

// aboutOffer reports whether the caller can see the target of an event only as the receiver of an offer, which is not a decision
// of the authorizer.
func aboutOffer(v *op.View, e *Event) bool {
	switch e.Entry.Entity {
	case tenancy.EntityMembership:
		m, ok := tenancy.FindMembership(v.Now, e.TargetID)
		return ok && m.PrincipalID == v.Caller.ID && !m.IsAccepted(v.Now, v.Time)
	case tuple.Entity:
		t, ok := tuple.Find(v.Now, e.TargetID)
		return ok && t.SubjectID == v.Caller.ID && !t.AcceptedBy(v.Now, v.Caller.ID, v.Time)
	case secrets.Entity:
		s, ok := secrets.Find(v.Now, e.TargetID)
		return ok && !secrets.VisibleByAccepted(v, s)
	case secrets.EntityRef:
		r, ok := reference.Find(v.Now, e.TargetID)
		if !ok || r.GrantedBy == v.Caller.ID || r.HolderID == v.Caller.ID && r.Accepted(v.Now, v.Time) {
			return false
		}
		s, _ := secrets.Find(v.Now, r.SecretID)
		return !secrets.VisibleByAccepted(v, s)
	case invitation.Entity:
		return !access.Accepted(v, op.Read, op.Scope(e.ScopeID))
	}
	return false
}
