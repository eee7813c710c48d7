package events

import (
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/state"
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

// omitsNotice reports whether a stream with Accepted has no access.changed for an event, because the event can only
// change what the caller reads by offers. With all_data, that also holds in an organization.
func (in *StreamInput) omitsNotice(v *op.View, e *Event) bool {
	if !in.Accepted || (!v.OmitsOffers() && !in.AllData) {
		return false
	}

	before, after := around(v, e, func(past state.View) bool { return lacksConsent(past, v.Caller.ID, e) })

	return before && after
}

// lacksConsent reports whether an event is about a grant or a group that has no accepted way to a principal in a state.
func lacksConsent(past state.View, principal urn.ID, e *Event) bool {
	joined := func(id urn.ID) bool {
		return id == principal || slices.ContainsFunc(relation.Groups(past, principal), func(g relation.Group) bool {
			return g.ID == id && !g.Offered
		})
	}

	switch e.Entry.Entity {
	case tenancy.EntityMembership:
		m, ok := tenancy.FindMembership(past, e.TargetID)
		return !ok || !m.IsAccepted(past, e.Time) || !joined(m.PrincipalID)
	case tuple.Entity:
		t, ok := tuple.Find(past, e.TargetID)
		return !ok || !t.IsAccepted(past, e.Time) || !joined(t.SubjectID)
	case relation.EntityRelationship:
		r, ok := relation.Find(past, e.TargetID)
		return !ok || !relation.IsAccepted(past, r.ParentID, r.Label, r.ChildID) || !joined(r.ChildID)
	case op.EntityPrincipal:
		return !joined(e.TargetID)
	case consent.Entity:
		return !joined(urn.ID(e.Fact(factReceiver)))
	}

	return false
}
