package invitation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Input names an invitation.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=inv" doc:"ID of the invitation"`
}

var staysRevoked = fault.Reason("an invitation that was revoked stays revoked; send a new one", "a revoked invitation cannot be restored; send a new one")

// Revoke ends a pending invitation.
var Revoke = op.NewCommand(Ops, op.Spec[Input, Invitation]{
	Name:    "revoke",
	Summary: "Revoke a pending invitation.",
	Doc:     "For owners and administrators of the organization, the sender and hosts.",
	Route:   "POST /v1/invitations/{id}/revoke",
	Access:  op.Anyone(actionRevoke),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvitationNotPending, fault.InvitationExpired},
	Example: Input{ID: exampleID},
	Result:  exampleIn(StatusRevoked),
	Undo:    op.Final(staysRevoked),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in Input) (Invitation, error) {
	r, o, ok := find(tx, in.ID)
	if !ok || !tx.View().InOrg(op.Scope(o.ID)) {
		return Invitation{}, system.MissingTarget(tx.View(), actionRevoke, op.Target{Entity: Entity, ID: in.ID})
	}

	if tx.Caller.ID == r.InvitedBy {
		if err := r.checkRules(tx.View(), actionRevoke); err != nil {
			return Invitation{}, err
		}
	} else {
		err := tx.RequireLevel(actionRevoke, op.Admin, op.Scope(r.OrgID))
		switch {
		case err == nil:
		case r.isVisible(tx.View()):
			err = denied(actionRevoke, r.ID, "only the sender, or an owner or administrator of the organization, can revoke an invitation")
		case feature.UniformNotFound.Enabled(tx):
			err = hidden(actionRevoke, r.ID)
		}
		if err != nil {
			return Invitation{}, err
		}
	}

	if f := r.ended(tx, o, tx.Time()).checkPending(); f != nil {
		return Invitation{}, f
	}

	r.finish(tx, actionRevoke, revokedByCaller(tx))
	return r.shown(tx, o, tx.Time()), nil
})
