package offer

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// maxEnded is the number of shares, of relationships and of share links that the acceptance of an object ends. It keeps the
// command within the limits of a log entry.
const maxEnded = 100

var acceptsPublished = fault.Reason("offer-published-by-data", "the data of the object would publish it under your "+
	"name; first change the field of the grant or the reference with inherit, or decline it")

// The ownership of objects is declared here, because accepting it concerns the layers above them.
var _ = op.Declare(Ops, consent.Source{
	Prefix:     urn.PrefixObject,
	Candidates: objects.Offered,
	Find: func(v *op.View, id urn.ID) (consent.Offer, bool) {
		h, ok := objects.Find(v, id)
		if !ok || h.OfferedBy == "" || h.IsFile() || h.Lifecycle != objects.Active || h.OrgID != "" && !tenancy.IsMemberOf(v, h.OrgID, h.OwnerID, v.At) {
			return consent.Offer{}, false
		}
		return consent.Offer{
			ID: id, Kind: consent.KindOwnership, ReceiverID: h.OwnerID, TargetID: id, TargetName: h.Type, OrgID: h.OrgID,
			OfferedBy: h.OfferedBy, Accepted: h.Accepted(v, v.At),
		}, true
	},
	Accept: func(tx *op.Tx, o consent.Offer) error {
		if o.OrgID != "" && !o.Accepted {
			return fault.New(fault.PreconditionFailed, "the object belongs to an organization; accept the membership in it first").With("org_id", string(o.OrgID))
		}
		h, _ := objects.Find(tx, o.ID)
		if !o.Accepted && grants.IsPublished(tx, h) {
			return fault.New(fault.PreconditionFailed, "%s", acceptsPublished)
		}

		if err := h.Accept(tx); err != nil {
			return err
		}
		grants.SuspendAllOf(tx, h, "")
		if endGrants(tx, o.ID, "") {
			return nil
		}
		return fault.New(fault.LimitExceeded, "the object has more than %d shares, relation tuples or share links; end some of them first, or decline it", maxEnded).
			With("limit", int64(maxEnded))
	},
	Decline: func(tx *op.Tx, o consent.Offer) error {
		h, _ := objects.Find(tx, o.ID)
		previous := access.ReturnsTo(tx.View(), h)
		if previous == "" {
			h.Delete(tx, "declined")
			return nil
		}

		if endGrants(tx, o.ID, previous) {
			h.Return(tx, previous, "")
		} else { // the previous owner must not take the remaining grants for its own
			h.Return(tx, previous, consent.Reoffered(tx, previous, h.OrgID))
		}

		grants.SuspendAllOf(tx, h, previous)

		return nil
	},
})

// endGrants ends the shares, tuples and share links of an object, except those that a principal has made; its ID may be empty.
// It reports whether none is left.
func endGrants(tx *op.Tx, object, except urn.ID) (done bool) {
	return tenancy.UnprojectAll(tx, object, except, maxEnded) && tuple.EndAllOf(tx, object, except, maxEnded) && share.RevokeAllOf(tx, object, except, maxEnded)
}
