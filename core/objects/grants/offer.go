package grants

import (
	"crypto/sha256"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

var offerSpace = space(0xE3E3, "grant_offer", false)

// byOffer lists the offers of personal objects by their receiver, and under an empty one by their ID alone. In an
// organization, a principal answers the offer of its membership instead.
var byOffer = &state.Index[row]{
	Space: offerSpace,
	Keys: func(r *row, add func(key.Key)) {
		for e, to := range r.active {
			if to.Offered && r.OrgID == "" {
				id := offerID(r.ObjectID, e.Name, to)
				add(state.Key(offerSpace, "", id))
				add(state.Key(offerSpace, string(to.ID), id))
			}
		}
	},
}

// offerID derives the ID of an offer. A new ID would leave a gap in the command's IDs, from which the writer
// could learn that the receiver exists. It has the prefix of tuples, which released clients accept.
func offerID(object urn.ID, grant string, to *Receiver) urn.ID {
	sum := sha256.Sum256([]byte(string(object) + " " + grant + " " + string(to.ID)))

	return urn.Make(urn.PrefixTuple, to.GivenAt.Millis(), 0, [8]byte(sum[:]))
}

var _ = op.Declare(contract.Ops, consent.Source{
	Prefix:     urn.PrefixTuple,
	Kind:       consent.KindGrant,
	Candidates: consent.Indexed(byOffer, urn.PrefixTuple),
	Find:       findOffer,
	Accept: func(tx *op.Tx, o consent.Offer) error {
		answer(tx, "accept", o, func(to *Receiver) { to.Offered = false })
		return nil
	},
	Decline: func(tx *op.Tx, o consent.Offer) error {
		answer(tx, "revoke", o, func(to *Receiver) { to.Suspended = true })
		return nil
	},
})

func findOffer(v *op.View, id urn.ID) (consent.Offer, bool) {
	r, ok := byOffer.Find(v, "", id)
	if !ok {
		return consent.Offer{}, false
	}

	h, ok := objects.Find(v, r.ObjectID)
	if !ok || h.Lifecycle != objects.Active || consent.TrustsAll(v) {
		return consent.Offer{}, false
	}

	for held := range Of(v, h) {
		for _, to := range held.Receivers {
			if to.Offered && offerID(h.ID, held.Name, &to) == id {
				return consent.Offer{
					ID: id, Kind: consent.KindGrant, ReceiverID: to.ID, TargetID: h.ID, TargetName: h.Type,
					Role: held.Name, OfferedBy: to.GivenBy, OfferedAt: to.GivenAt,
				}, true
			}
		}
	}

	return consent.Offer{}, false
}

// answer changes the receiver of an offer, and records that.
func answer(tx *op.Tx, action string, o consent.Offer, change func(to *Receiver)) {
	was := load(tx, o.TargetID)
	was.edited(func(e *entry, to *Receiver) {
		if e.Name == o.Role && to.ID == o.ReceiverID {
			change(to)
		}
	}).replace(tx, was)

	tx.Record(op.Record{Action: action, Entity: consent.Entity, TargetID: o.ID, Metadata: []fault.Member{
		{Name: "object_id", Value: string(o.TargetID)},
		{Name: "grant", Value: o.Role},
		{Name: "receiver_id", Value: string(o.ReceiverID)},
	}})
}

// SuspendAllOf suspends the grants to principals of a personal object, except those that one principal has given,
// which may be empty. The command must record a change of the object.
func SuspendAllOf(tx *op.Tx, h *objects.Header, except urn.ID) {
	if _, used := PolicyOf(tx, h.Type); !used || h.OrgID != "" {
		return
	}

	was := load(tx, h.ID)
	next := was.edited(func(_ *entry, to *Receiver) {
		if to.GivenBy != "" && to.GivenBy != except && to.ID != h.OwnerID {
			to.Suspended = true
		}
	})

	next.Type = h.Type
	if except == "" && (!Applies(tx, h.Type, "") || isBuilding(tx, h.Type)) {
		next.AcceptedUnbuilt = true
	}

	next.replace(tx, was)
}

// edited returns a copy of the row, after a call of change for each receiver.
func (r *row) edited(change func(e *entry, to *Receiver)) *row {
	next := *r
	next.Entries = slices.Clone(r.Entries)
	for i := range next.Entries {
		e := &next.Entries[i]
		e.Receivers = slices.Clone(e.Receivers)
		for k := range e.Receivers {
			change(e, &e.Receivers[k])
		}
	}

	return &next
}
