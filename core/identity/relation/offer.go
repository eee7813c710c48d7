package relation

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Limits of the relationships that one principal offers another.
const (
	maxOfferedGroups = 1000
	maxOfferedLabels = 100
)

// byOffer lists the offered relationships of a child that were not removed.
var byOffer = state.IndexOn(key.RelationshipOffer, func(r *Relationship) []any {
	return state.If(r.OfferedBy != "" && r.Lifecycle == identity.Active, string(r.ChildID), r.ID)
})

// byGiver lists the offers that count towards a limit of their giver. Those with other labels than MemberOf also count after
// their removal, because a giver could otherwise leave a row for every label, which searches from the child read.
var byGiver = state.IndexOn(key.RelationshipGiver, func(r *Relationship) []any {
	return state.If(r.OfferedBy != "" && (r.Lifecycle == identity.Active || r.Label != MemberOf), append(r.offerClass(), r.ID)...)
})

// offerClass returns the key parts that the offers under one limit have in common.
func (r *Relationship) offerClass() []any {
	label := ""
	if r.Label == MemberOf {
		label = MemberOf
	}
	return []any{string(r.OfferedBy), string(r.ChildID), label}
}

// checkOffers returns a fault if the giver of an offered relationship has reached its limit.
func (r *Relationship) checkOffers(v state.View) *fault.Fault {
	limit, n := maxOfferedLabels, 0
	if r.Label == MemberOf {
		limit = maxOfferedGroups
	}
	for other := range byGiver.Under(v, r.offerClass()...) {
		state.Charge(v, state.RecordWork/2)
		if other.ID != r.ID {
			n++
		}
	}
	if n < limit {
		return nil
	}
	return fault.New(fault.LimitExceeded, "you have offered this principal %d such relationships that it has not accepted; ask it to accept some", limit).With("limit", int64(limit))
}

// accepted reports whether the child has accepted the relationship. Those within an organization are stored as accepted.
func (r *Relationship) accepted(v state.View) bool {
	return consent.Accepted(v, consent.Grant{ReceiverID: r.ChildID, OfferedBy: r.OfferedBy}, 0)
}

// RefusedBy reports whether the relationship is an offer to a principal that has blocked its giver.
func (r *Relationship) RefusedBy(v state.View, principal urn.ID) bool {
	return r.ChildID == principal && consent.Refused(v, principal, consent.Grant{ReceiverID: r.ChildID, OfferedBy: r.OfferedBy}, 0)
}

// IsAccepted is IsActive for a relationship that its child has accepted.
func IsAccepted(v state.View, parent urn.ID, label string, child urn.ID) bool {
	r, ok := relationships.Get(v, at(parent, label, child))
	return ok && r.isActive(v) && r.accepted(v)
}

var _ = op.Declare(Ops, consent.Source{
	Prefix:     urn.PrefixRelation,
	Candidates: consent.Indexed(byOffer, urn.PrefixRelation),
	Find: func(v *op.View, id urn.ID) (consent.Offer, bool) {
		r, ok := Find(v, id)
		if !ok || r.accepted(v) || r.effective(v, v.At).Lifecycle == identity.Archived {
			return consent.Offer{}, false
		}
		parent, _ := identity.Find(v, r.ParentID) // exists as long as its relationships
		return consent.Offer{
			ID: r.ID, Kind: consent.KindRelationship, ReceiverID: r.ChildID, TargetID: r.ParentID, TargetName: parent.DisplayName, Role: r.Label,
			OfferedBy: r.OfferedBy, OfferedAt: r.activeSince(),
		}, true
	},
	Accept: func(tx *op.Tx, o consent.Offer) error {
		r, _ := Find(tx, o.ID)
		before := *r
		r.OfferedBy = ""
		if f := r.checkLimits(tx); f != nil {
			return f
		}
		r.change(tx, "update", &before)
		return nil
	},
	Decline: func(tx *op.Tx, o consent.Offer) error {
		r, _ := Find(tx, o.ID)
		r.remove(tx)
		return nil
	},
})
