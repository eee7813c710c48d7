package objects

import (
	"cmp"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// OfferedOrg takes the place of the organization in the index for personal objects whose ownership is an offer. They thus
// count towards no limit of their owner, and a list of owned objects does not read them.
const OfferedOrg urn.ID = "org_00000000000070008000000000000000"

// Position returns the place of the object among the objects of its owner.
func (h *Header) Position() Position {
	if h.HomeID != "" {
		return Position{Type: h.Type, ID: h.ID}
	}
	if h.OrgID == "" && h.OfferedBy != "" {
		return Position{OfferedOrg, h.Type, h.ID}
	}
	return Position{h.OrgID, h.Type, h.ID}
}

// byOffer lists the active objects whose ownership is an offer.
var byOffer = &state.Index[Header]{
	Space: key.ObjectOffer,
	Keys: func(h *Header, add func(key.Key)) {
		if h.OfferedBy != "" && h.Lifecycle == Active {
			add(state.Key(key.ObjectOffer, string(h.OwnerID), h.ID))
		}
	},
}

// Offered is consent.Source.Candidates for objects.
var Offered = consent.Indexed(byOffer, urn.PrefixObject)

// Accepted reports whether the owner has accepted the ownership.
func (h *Header) Accepted(v state.View, at state.Time) bool {
	return consent.Accepted(v, consent.Grant{ReceiverID: h.OwnerID, OrgID: h.OrgID, OfferedBy: h.OfferedBy}, at)
}

// IsOfferOf reports whether a principal has offered its own object, and the receiver has not accepted it.
func (h *Header) IsOfferOf(tx *op.Tx, giver urn.ID) bool {
	return h.OfferedBy == giver && h.PreviousOwnerID == giver && !h.Accepted(tx, tx.Time())
}

// Accept marks the ownership as accepted.
func (h *Header) Accept(tx *op.Tx) error { return h.setOwner(tx, h.OwnerID, "") }

// offerTo sets the owner in a header that is not stored yet. The ownership is an offer unless offeredBy is empty.
func (h *Header) offerTo(tx *op.Tx, owner, offeredBy urn.ID) {
	switch {
	case offeredBy == "":
		h.PreviousOwnerID = ""
	case feature.Effects.Enabled(tx) && h.Accepted(tx, tx.Time()):
		h.PreviousOwnerID = h.OwnerID
	}
	h.OwnerID, h.OfferedBy = owner, offeredBy
}

// ReturnsTo returns the principal that gets an offered object back if it is declined: its previous owner, if that is active and a
// rule denies it the deletion. It is empty if the object is deleted instead.
func (h *Header) ReturnsTo(v *op.View) urn.ID {
	previous := cmp.Or(h.PreviousOwnerID, h.OfferedBy)
	mayDelete := v.CheckEffectOf(previous, "delete", op.None, op.Object(h.ID)) == nil
	if mayDelete || !identity.IsActive(v.Now, previous) {
		return ""
	}
	return previous
}

// Return gives a declined object to its previous owner, as an offer unless offeredBy is empty. It cannot be refused.
func (h *Header) Return(tx *op.Tx, owner, offeredBy urn.ID) {
	c := changeOf(h, change.Cleanup, change.Transfer)
	h.offerTo(tx, owner, offeredBy)
	mustCommit(tx, c)
}

// PassOn gives one of many objects to another principal. The caller checks the rights to both. An offer stays one, so that a
// stranger's object does not become an accepted one of a successor.
func (h *Header) PassOn(tx *op.Tx, owner urn.ID) error {
	if h.Accepted(tx, tx.Time()) {
		return h.setOwner(tx, owner, consent.OfferedBy(tx, owner, h.OrgID))
	}
	return h.setOwner(tx, owner, consent.Reoffered(tx, owner, h.OrgID))
}
