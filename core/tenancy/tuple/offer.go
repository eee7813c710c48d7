package tuple

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// byOffer lists the relationships of a principal that were offered and have not ended.
var byOffer = state.IndexOn(key.TupleOffer, func(r *Row) []any {
	return state.If(r.OfferedBy != "" && r.EndedAt == 0, string(r.SubjectID), r.ID)
})

// IsAccepted reports whether the subject has accepted the relationship.
func (r *Row) IsAccepted(v state.View, at state.Time) bool {
	return r.OfferedBy == "" || consent.Accepted(v, consent.Grant{ReceiverID: r.SubjectID, OrgID: orgOf(v, r.ObjectID), OfferedBy: r.OfferedBy}, at)
}

// AcceptedBy reports whether the relationship is accepted for a principal that has it. For a member of the subject, its way
// to that group must be accepted too.
func (r *Row) AcceptedBy(v state.View, principal urn.ID, at state.Time) bool {
	joined := func(g relation.Group) bool { return g.ID == r.SubjectID && !g.Offered }
	return r.IsAccepted(v, at) && (principal == r.SubjectID || slices.ContainsFunc(tenancy.SubjectOf(v, principal).Groups, joined))
}

// RefusedByCaller reports whether the relationship is an offer to the caller, which has blocked its giver.
func (r *Row) RefusedByCaller(v *op.View) bool {
	if r.SubjectID != v.Caller.ID {
		return false
	}
	return consent.Blocks(v.Now, r.SubjectID, r.OfferedBy) && !r.IsAccepted(v.Now, v.Time)
}

// accept stores that the relationship is accepted, and adds an audit record.
func (r *Row) accept(tx *op.Tx) {
	before := *r
	r.OfferedBy = ""
	r.put(tx)
	r.record(tx, "update", &before)
}

var _ = op.Declare(Ops, consent.Source{
	Prefix: urn.PrefixTuple, Kind: consent.KindRelationship,
	Candidates: consent.Indexed(byOffer, urn.PrefixTuple), Find: findOffer,
	Accept: answer((*Row).accept), Decline: answer((*Row).end),
})

func answer(change func(*Row, *op.Tx)) func(*op.Tx, consent.Offer) error {
	return func(tx *op.Tx, o consent.Offer) error {
		r, _ := Find(tx, o.ID)
		change(r, tx)
		return nil
	}
}

func findOffer(v *op.View, id urn.ID) (consent.Offer, bool) {
	r, ok := Find(v, id)
	if !ok || r.EndedAt != 0 || r.OfferedBy == "" || r.Lapsed(v, v.At) {
		return consent.Offer{}, false
	}
	o := consent.Offer{
		ID: r.ID, Kind: consent.KindRelationship, ReceiverID: r.SubjectID, TargetID: r.ObjectID, TargetName: r.Type, Role: r.Relation,
		OrgID: orgOf(v, r.ObjectID), OfferedBy: r.OfferedBy, OfferedAt: r.CreatedAt, Accepted: r.IsAccepted(v, v.At),
	}
	if isScope(r.ObjectID) {
		if h, ok := tenancy.Find(v, r.ObjectID); ok {
			o.TargetName = h.Name
		}
	}
	return o, true
}

// isOwnOffer reports whether a relationship is an offer to the caller.
func isOwnOffer(v *op.View, in DeleteInput) bool {
	r, ok := Find(v.Now, in.ID)
	return ok && r.SubjectID == v.Caller.ID && !r.IsAccepted(v.Now, v.Time)
}
