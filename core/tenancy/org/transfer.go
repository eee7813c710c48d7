package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// TransferInput is the input of Transfer.
type TransferInput struct {
	ID          urn.ID       `json:"id" op:"path,id=org" doc:"ID of the organization"`
	FromMemID   urn.ID       `json:"from_mem_id" op:"required,id=mem" doc:"ID of the current owner's membership"`
	ToMemID     urn.ID       `json:"to_mem_id" op:"required,id=mem" doc:"ID of the new owner's membership"`
	FromNewRole tenancy.Role `json:"from_new_role,omitempty" op:"suggest=admin|member" doc:"new role of the current owner: admin or member; member if absent"`
}

// Transferred contains both memberships after a transfer.
type Transferred struct {
	FromMembership Membership `json:"from_membership" doc:"new membership of the previous owner"`
	ToMembership   Membership `json:"to_membership" doc:"membership of the new owner"`
}

// Transfer transfers ownership of an organization to another member in one step.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, Transferred]{
	Name:    "transfer_ownership",
	Summary: "Transfer ownership of an organization to another member.",
	Doc:     "For the owner and for hosts. The reply contains the current memberships of both. If the new owner already was one, their membership does not change.",
	Route:   "POST /v1/orgs/{id}/transfer-ownership",
	Access:  op.May("ownership_transfer", op.Read, func(in TransferInput) op.Target { return op.Scope(in.ID) }),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.OrgMismatch, fault.FromNotActive, fault.ToNotActive, fault.FromNotOwner,
		fault.SelfTransfer, fault.OrgNotActive, fault.ScopeFrozen, fault.SoleOwner, fault.InvalidRole, fault.PreconditionFailed,
	},
	Example: TransferInput{ID: sample.Org, FromMemID: exampleMember.ID, ToMemID: exampleNext.ID, FromNewRole: tenancy.Member},
	Result:  Transferred{FromMembership: exampleFormerOwner(), ToMembership: exampleAdmin()},
	Undo:    op.Reversible("org.transfer_ownership in the other direction"),
	Validate: func(in *TransferInput) *fault.Fault {
		switch in.FromNewRole {
		case "":
			in.FromNewRole = tenancy.Member
		case tenancy.Member, tenancy.Admin:
		default:
			detail := "must be admin or member"
			return fault.New(fault.InvalidRole, "from_new_role %s", detail).At(fault.Item{Pointer: "/from_new_role", Code: string(fault.InvalidRole), Detail: detail})
		}
		return nil
	},
	Options: []op.Option{op.WithCheck(tenancy.CheckTransferable)},
}, func(tx *op.Tx, in TransferInput) (Transferred, error) {
	h, ok := find(tx, in.ID)
	if !ok {
		return Transferred{}, op.NotFound()
	}
	from, err := findVisible(tx, in.FromMemID)
	if err != nil {
		return Transferred{}, err
	}
	to, err := findVisible(tx, in.ToMemID)
	if err != nil {
		return Transferred{}, err
	}
	if from, to, err = h.Transfer(tx, from, to, in.FromNewRole); err != nil {
		return Transferred{}, err
	}
	return Transferred{Shown(tx, from, tx.Time()), Shown(tx, to, tx.Time())}, nil
})

// findVisible returns a membership that the caller can see, as currently in effect.
func findVisible(tx *op.Tx, id urn.ID) (*tenancy.Membership, error) {
	row, ok := tenancy.FindMembership(tx, id)
	if !ok {
		return nil, op.NotFound()
	}
	if err := tx.RequireLevel("read", op.Read, tenancy.TargetMembership(id)); err != nil {
		return nil, err
	}
	m := row.Effective(tx, tx.Time())
	return &m, nil
}
