// Package offers declares the ownership of secrets and the references to them as offers, which their receivers accept or decline.
package offers

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Ops is secrets.Ops with the declarations of this package.
var Ops = secrets.Ops

var _ = op.Declare(Ops, consent.Source{
	Prefix:     secrets.Prefix,
	Candidates: secrets.Offers,
	Find: func(v *op.View, id urn.ID) (consent.Offer, bool) {
		s, ok := secrets.Find(v, id)
		if !ok || s.Archived || s.Accepted(v) {
			return consent.Offer{}, false
		}
		return consent.Offer{
			ID: id, Kind: consent.KindOwnership, ReceiverID: s.OwnerID, TargetID: id, TargetName: s.Name, OrgID: s.OrgID, OfferedBy: s.OfferedBy, OfferedAt: s.OfferedAt,
		}, true
	},
	Accept: acceptOwnership,
	Decline: func(tx *op.Tx, o consent.Offer) error {
		s, _ := secrets.Find(tx, o.ID)
		secrets.End(tx, s)
		return nil
	},
})

// acceptOwnership ends each way by which another principal could read the next value.
func acceptOwnership(tx *op.Tx, o consent.Offer) error {
	s, _ := secrets.Find(tx, o.ID)
	if s.OrgID != "" && !tenancy.Joined(tx, s.OrgID, s.OwnerID, tx.Time()) {
		return fault.New(fault.PreconditionFailed, "the secret belongs to an organization; accept the membership in it first").With("org_id", string(s.OrgID))
	}
	if f := tenancy.CheckOwnership(tx, s.OrgID, s.OwnerID, tx.Time()); f != nil {
		return f
	}
	s.OfferedBy, s.OfferedAt = "", 0
	if s.CheckNameFree(tx) != nil {
		return fault.New(fault.AlreadyExists, "you already have an active secret with this name; archive that one first, or decline the offer")
	}
	s.ScopeID, s.Rotation, s.Acceptances = "", nil, s.Acceptances+1
	s.Cutoff = reference.NewCutoff(tx)
	s.Cutoff.LastID = tx.NewID(secrets.PrefixRef)
	s.Save(tx, secrets.ActionUpdate)
	return nil
}

var _ = op.Declare(Ops, consent.Source{
	Prefix:     secrets.PrefixRef,
	Candidates: reference.Offers,
	Find: func(v *op.View, id urn.ID) (consent.Offer, bool) {
		r, ok := reference.Find(v, id)
		if !ok || r.Offer.By == "" {
			return consent.Offer{}, false
		}
		status := r.Status(v, secrets.Of(v, r).Cutoff, r.Offer.OrgID)
		return consent.Offer{
			ID: id, Kind: consent.KindReference, ReceiverID: r.HolderID, TargetID: r.SecretID, TargetName: r.Offer.Name, OrgID: r.Offer.OrgID,
			OfferedBy: r.Offer.By, OfferedAt: r.CreatedAt, ExpiresAt: r.ExpiresAt, Accepted: r.Accepted(v, v.At),
		}, status == reference.Active || status == reference.Pending
	},
	Accept: func(tx *op.Tx, o consent.Offer) error {
		r, _ := reference.Find(tx, o.ID)
		s, before := secrets.Of(tx, r), secrets.RefState(r)
		r.Offer = reference.Offer{}
		r.Put(tx, s.Name)
		secrets.RecordRef(tx, r, s, secrets.ActionUpdate, before)
		return nil
	},
	Decline: func(tx *op.Tx, o consent.Offer) error {
		r, _ := reference.Find(tx, o.ID)
		secrets.EndRef(tx, r)
		return nil
	},
})
