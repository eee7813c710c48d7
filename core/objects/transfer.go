package objects

import (
	"cmp"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// TransferInput selects an object and its new owner.
type TransferInput struct {
	ID      urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	OwnerID urn.ID `json:"owner_id" op:"required,id=principal" doc:"the new owner, an active principal"`
	Offer   bool   `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the receiver has to accept, as other callers do"`
}

// Ownership is the result of a transfer.
type Ownership struct {
	ObjectID        urn.ID `json:"object_id" doc:"the object"`
	OwnerID         urn.ID `json:"owner_id" doc:"the new owner"`
	PreviousOwnerID urn.ID `json:"previous_owner_id" doc:"the previous owner"`
	Accepted        *bool  `json:"accepted,omitempty" doc:"false if the ownership is an offer, which the new owner can accept or decline; absent below feature level 11"`
}

// Transfer changes the owner of an object. Its shares stay in effect, unless the new owner accepts an offer. The response has no
// content, since cluster administrators can transfer objects but not read them.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, Ownership]{
	Name:    "transfer",
	Schema:  2,
	Summary: "Transfer an object to another owner.",
	Doc: "For the owner and cluster administrators. If the object belongs to an organization and its owner is not an active member any more, " +
		"also for the owners of the organization. The new owner must then be an active member. " +
		"Until an offer is accepted or used, the previous owner can undo it by a rollback with the mode fields.",
	Route: "POST /v1/objects/{id}/transfer",
	Access: op.May("ownership_transfer", op.Own, func(in TransferInput) op.Target { return op.Object(in.ID) }).
		OrHolding(op.Administer),
	Faults: []fault.Code{
		fault.NotFound, fault.IsolationViolation, fault.PrincipalInactive, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen,
		fault.PreconditionFailed, fault.ImportedObject,
	},
	Example: TransferInput{ID: sample.Object, OwnerID: "bob"},
	Result:  Ownership{ObjectID: sample.Object, OwnerID: "bob", PreviousOwnerID: "alice"},
	Undo:    op.Reversible("object.transfer"),
	Options: []op.Option{op.TestsContent},
}, func(tx *op.Tx, in TransferInput) (Ownership, error) {
	h, ok := Find(tx, in.ID)
	if !ok {
		return Ownership{}, op.NotFound()
	}
	if h.IsImport() { // the cluster permission does not apply, and no principal has the level
		return Ownership{}, tx.RequireLevel("ownership_transfer", op.Own, op.Object(h.ID))
	}
	if f := CheckOutside(tx, h.ID); f != nil {
		return Ownership{}, f
	}
	if h.Lifecycle == Tombstoned {
		return Ownership{}, fault.New(fault.IsolationViolation, "the object is deleted; restore it first")
	}
	out := Ownership{ObjectID: h.ID, OwnerID: in.OwnerID, PreviousOwnerID: h.OwnerID}
	if in.OwnerID == h.OwnerID {
		out.Accepted = consent.Shown(tx, h.Accepted(tx, tx.Time()))
		return out, nil
	}
	op.EndProbe(tx)
	unknown := fault.New(fault.NotFound, "owner_id is not an existing principal")
	if _, known := identity.Find(tx, in.OwnerID); !known {
		return Ownership{}, unknown
	}
	if f := cmp.Or(identity.CheckReceiver(tx, in.OwnerID), identity.CheckGrantee(tx.View(), in.OwnerID, h.OrgID, unknown)); f != nil {
		return Ownership{}, f
	}
	if !identity.IsActive(tx, in.OwnerID) {
		return Ownership{}, fault.New(fault.PrincipalInactive, "the new owner is not active; choose an active principal")
	}
	if d := tx.Decide("ownership_transfer", op.Own, op.Object(h.ID)); !d.Allowed { // the caller has only the cluster permission
		if err := tx.RequireGrantable("ownership_transfer", op.Object(h.ID), op.Administer); err != nil {
			return Ownership{}, err
		}
	}
	if err := tx.View().RequireUnredacted("ownership_transfer", h.ID); err != nil {
		return Ownership{}, err
	}
	if err := h.setOwner(tx, in.OwnerID, consent.OfferedBy(tx, in.OwnerID, h.OrgID)); err != nil {
		return Ownership{}, err
	}
	out.Accepted = consent.Shown(tx, h.Accepted(tx, tx.Time()))
	return out, nil
})

// IsTransferable reports whether Transfer accepts the object.
func (h *Header) IsTransferable() bool {
	return h.Lifecycle == Active && h.HomeID == "" && !h.IsFile() && !h.IsImport()
}

// IsTransferOf reports whether the object differs from an earlier state by its owner alone.
func (h *Header) IsTransferOf(was *Header) bool {
	return h.IsTransferable() && was.IsTransferable() && h.OwnerID != was.OwnerID && h.Version == was.Version
}

// UndoTransfer is op.Entity.Revert for the owner alone. It leaves the check of the rights to its caller.
func UndoTransfer(tx *op.Tx, id urn.ID, past state.View) error {
	h, _ := Find(tx, id)
	was, existed := Find(past, id)
	if !existed || !h.IsTransferable() || was.OwnerID == h.OwnerID {
		return op.NothingToRevert("the object has this content already")
	}

	if err := tx.View().RequireUnredacted("rollback", id); err != nil {
		return err
	}

	inactive := fault.New(fault.PreconditionFailed, "%s", inactiveOwner)
	if identity.CheckPluginManager(tx.View(), was.OwnerID, inactive) != nil || !identity.IsActive(tx, was.OwnerID) {
		return inactive
	}

	c := changeOf(h, change.Rollback, change.Transfer)
	h.offerTo(tx, was.OwnerID, consent.Reoffered(tx, was.OwnerID, h.OrgID))
	if err := commit(tx, c); err != nil {
		return err
	}

	return tx.RunCallbacks(Transfer.Operation, TransferInput{ID: h.ID, OwnerID: h.OwnerID})
}

// setOwner changes the ownership of an object. The caller checks the rights to the object and to the owner.
func (h *Header) setOwner(tx *op.Tx, owner, offeredBy urn.ID) error {
	c := changeOf(h, change.Request, change.Transfer)
	h.offerTo(tx, owner, offeredBy)
	return commit(tx, c)
}

// SetOrg gives an object to an organization, to which it then belongs permanently. After an error nothing is written.
func (h *Header) SetOrg(tx *op.Tx, org urn.ID) error {
	c := changeOf(h, change.Adoption, change.Enter)
	h.OrgID = org
	return tx.Attempt(func() error { return commit(tx, c) })
}
