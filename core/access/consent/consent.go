// Package consent decides whether the receiver of a grant has accepted it. Any principal can give another one a
// membership, a relationship, a reference or an ownership. Until it is accepted, such a grant is an offer: it gives access,
// and has no effect on the receiver's defaults, duties, names and inputs.
package consent

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Grant is the part of a grant that decides whether it is accepted.
type Grant struct {
	ReceiverID urn.ID
	// OrgID is the organization that the grant lies within. It is empty if there is none, for the membership in the
	// organization itself, and for the ownership of a secret.
	OrgID urn.ID
	// OfferedBy is the result of the function OfferedBy, which is stored with the grant and cleared when it is accepted.
	OfferedBy urn.ID
}

// Accepted reports whether a grant is accepted. It reads no row for a grant that was stored as accepted.
func Accepted(v state.View, g Grant, at state.Time) bool {
	return g.OfferedBy == "" || TrustsAll(v) || g.OrgID != "" && state.Wired[Wiring](v).Joined(v, g.OrgID, g.ReceiverID, at)
}

// TrustsAll reports whether the cluster accepts every grant.
func TrustsAll(v state.View) bool { return system.LimitsOf(v).TrustAllUsers }

// OfferedBy returns the value to store with a grant that the caller makes: the caller's ID for an offer, and an empty one
// for an accepted grant. org is Grant.OrgID.
func OfferedBy(tx *op.Tx, receiver, org urn.ID) urn.ID {
	if c := &tx.Caller; !tx.Offer && (c.Host != "" || c.HoldsAny(op.ActAsHost, op.Administer)) {
		return ""
	}
	return Reoffered(tx, receiver, org)
}

// Reoffered is OfferedBy for a rollback that restores a grant that its receiver ended or never accepted. Hosts and cluster
// administrators make an offer then too.
func Reoffered(tx *op.Tx, receiver, org urn.ID) urn.ID {
	if receiver == tx.Caller.ID || !feature.Offers.Enabled(tx) {
		return ""
	}

	if Accepted(tx, Grant{receiver, org, tx.Caller.ID}, tx.Time()) {
		return ""
	}

	return tx.Caller.ID
}

// Shown returns the member accepted of a reply. It is nil below feature.Offers, because replies are stored under
// their idempotency keys.
func Shown(v state.View, accepted bool) *bool {
	if !feature.Offers.Enabled(v) {
		return nil
	}
	return &accepted
}

// Sees reports whether the caller can read a target by more than an offer.
func Sees(v *op.View, target op.Target) bool {
	return state.Wired[Wiring](v).Accepted(v, op.Read, target)
}
