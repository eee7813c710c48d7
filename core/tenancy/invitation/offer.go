package invitation

import (
	"iter"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// byInvitee lists the pending invitations to an identifier.
var byInvitee = state.IndexOn(key.InvitationInvitee, func(r *Row) []any {
	return state.If(r.Listed && r.waits(), string(r.Identifier.Login[:]), r.ID)
})

// A pending invitation is an offer to the user who has verified its identifier.
var _ = op.Declare(Ops, consent.Source{
	Prefix:     urn.PrefixInvitation,
	Candidates: sentTo,
	Find:       findOffer,
	Accept: func(tx *op.Tx, o consent.Offer) error {
		r, _, _ := find(tx, o.ID)
		_, err := op.Execute(Accept.Operation, tx, AcceptInput{ID: r.ID, Named: &r.Identifier})
		return err
	},
	Decline: func(tx *op.Tx, o consent.Offer) error {
		r, _, _ := find(tx, o.ID)
		r.finish(tx, actionDecline, end{status: StatusDeclined, at: tx.Time(), by: o.ReceiverID})
		return nil
	},
})

// sentTo merges the invitations to the verified identifiers of a user.
func sentTo(v state.View, user, after urn.ID) iter.Seq[urn.ID] {
	following := func(last urn.ID) (next urn.ID) {
		identifier.Each(v, user, func(id op.Identifier) bool {
			r, ok := state.First(byInvitee.After(v, last, string(id.Login[:])))
			if ok && (next == "" || r.ID < next) && identifier.IsVerified(v, id) {
				next = r.ID
			}
			return true
		})
		return next
	}
	return func(yield func(urn.ID) bool) {
		for id := following(after); id != "" && yield(id); {
			id = following(id)
		}
	}
}

func findOffer(v *op.View, id urn.ID) (consent.Offer, bool) {
	r, o, ok := find(v, id)
	if !ok || r.ended(v, o, v.At).status != "" || !identifier.IsVerified(v.Now, r.Identifier) {
		return consent.Offer{}, false
	}
	invitee, _ := identifier.Holder(v.Now, r.Identifier)
	return consent.Offer{
		ID: r.ID, Kind: consent.KindInvitation, ReceiverID: invitee, TargetID: o.ID, TargetName: o.Name, Role: string(r.Role), OrgID: o.ID,
		OfferedBy: r.InvitedBy, OfferedAt: r.CreatedAt, ExpiresAt: r.ExpiresAt,
	}, true
}

// admit gives the invitee an accepted membership. One that was offered before continues, with the higher of both roles:
// an invitation must not demote a member that its sender could not demote.
func (r *Row) admit(tx *op.Tx, o *tenancy.Header, user urn.ID) (*tenancy.Membership, error) {
	m, ok := tenancy.Current(tx, o, user, tx.Time())
	if ok && m.Status == tenancy.StatusActive && !m.IsAccepted(tx, tx.Time()) {
		m.Accept(tx)
		if role := tenancy.Highest([]tenancy.Role{m.Role, r.Role}); role != m.Role {
			m = m.ReplaceRole(tx, role)
		}
		return m, nil
	}
	m, f := tenancy.Join(tx, o, user, r.Role, r.InvitedBy, 0)
	if f != nil {
		return nil, f
	}
	return m, nil
}
