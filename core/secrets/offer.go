package secrets

import (
	"cmp"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

var byOffer = state.IndexOn(key.SecretOffer, func(s *Row) []any { return state.If(s.OfferedBy != "" && !s.Archived, string(s.OwnerID), s.ID) })

// Offers is consent.Source.Candidates for the ownership of secrets.
var Offers = consent.Indexed(byOffer, Prefix)

// Accepted reports whether the owner has accepted the secret. A membership in its organization does not suffice, because the
// giver can read what the owner stores in it.
func (s *Row) Accepted(v state.View) bool {
	return consent.Accepted(v, consent.Grant{ReceiverID: s.OwnerID, OfferedBy: s.OfferedBy}, 0)
}

// Refused reports whether the ownership is an offer of a giver that the owner has blocked. Only the owner may learn that.
func (s *Row) Refused(v state.View) bool {
	return consent.Blocks(v, s.OwnerID, s.OfferedBy) && !s.Accepted(v)
}

// RefusedByCaller reports whether the caller is the owner, and refuses the ownership.
func (s *Row) RefusedByCaller(v *op.View) bool { return s.OwnerID == v.Caller.ID && s.Refused(v.Now) }

// assignOwner makes a principal the owner of a secret, or returns why it cannot own it.
func assignOwner(tx *op.Tx, s *Row, owner urn.ID) *fault.Fault {
	s.OwnerID, s.OfferedBy, s.OfferedAt = owner, "", 0
	if by := consent.OfferedBy(tx, owner, ""); by != "" && (tx.Offer || !identity.Manages(tx, "update", owner)) { // admins answer for their service accounts
		s.OfferedBy, s.OfferedAt = by, tx.Time()
	}
	return cmp.Or(checkPrincipal(tx, "owner_id", owner, s.OrgID), tenancy.CheckOwnership(tx, s.OrgID, owner, tx.Time()), s.CheckNameFree(tx))
}
