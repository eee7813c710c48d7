package owned

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ActionTransfer is the action of the commands that give a record another owner.
const ActionTransfer = "ownership_transfer"

// TransferInput is the part of the input that these commands share.
type TransferInput struct {
	OwnerID urn.ID `json:"owner_id,omitempty" op:"id=principal" doc:"the new owner, who must have accepted a membership in the organization; by default you"`
}

// TransferUndo is their undo.
var TransferUndo = op.Final("the credentials of the former owner are gone; transfer it back")

// TransferFaults returns the codes that NewOwner returns, and more.
func TransferFaults(more ...fault.Code) []fault.Code {
	return append([]fault.Code{fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen}, more...)
}

// NewOwner checks the transfer of a record that the caller can manage, and returns its new owner.
func (in TransferInput) NewOwner(tx *op.Tx, r Record) (urn.ID, error) {
	org, ok := tenancy.Find(tx, r.OrgID)
	if !ok {
		return "", fault.New(fault.PreconditionFailed, "only the records of an organization can be transferred; let the other principal create its own")
	}

	if err := tx.RequireLevel(ActionTransfer, op.Own, op.Scope(org.ID)); err != nil {
		return "", err
	}

	if f := org.CheckOpen(tx); f != nil {
		return "", f
	}

	op.EndProbe(tx)
	switch to := cmp.Or(in.OwnerID, tx.Caller.ID); {
	case !tenancy.Belongs(tx, org, to, tx.Time()), relation.IsGroup(tx, to), to != tx.Caller.ID && !tenancy.Joined(tx, org.ID, to, tx.Time()):
		return "", fault.New(fault.OrgMismatch, "the new owner must be a user or service that has accepted a membership in the organization; set owner_id to one")
	case to == r.OwnerID:
		return "", fault.New(fault.PreconditionFailed, "this principal is already the owner; set owner_id to another one")
	default:
		return to, nil
	}
}
