package session

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// DisableInput contains the reason, and new owners for the caller's scopes and organizations.
type DisableInput struct {
	Reason     string               `json:"reason,omitempty" op:"max=1024" doc:"reason for the change, recorded in the audit trail"`
	TransferTo urn.ID               `json:"transfer_to,omitempty" op:"id=principal,schema=2,since=7" doc:"new owner of each scope and organization that would be left without an owner"`
	Successors []identity.Successor `json:"successors,omitempty" op:"max=100,schema=2,since=7" doc:"new owners for individual organizations and scopes, instead of transfer_to; at most 100"`
}

// Disable suspends the caller's own account.
var Disable = op.NewCommand(account.Ops, op.Spec[DisableInput, op.Nothing]{
	Name:    "disable",
	Schema:  2,
	Since:   feature.AccountDisabling,
	Summary: "Disable your account until an administrator enables it again.",
	Doc: "This requires a session that started, or passed multi-factor authentication, within the last 30 minutes. Your sessions and API " +
		"keys are rejected immediately on every node. Your data is kept. The last active cluster administrator cannot disable their account. If " +
		"you are the only active owner of a scope or organization that is not archived, set transfer_to, or successors for your organizations: " +
		"they become owners in the same step. Scopes that were only offered to you need no successor.",
	Route: "POST /v1/auth/account/disable",
	Access: op.Always(op.Anyone("lifecycle_change"), func(v *op.View, _ DisableInput) bool {
		return feature.Leaving.Enabled(v.Now)
	}),
	Faults: []fault.Code{
		fault.StepUpRequired, fault.PreconditionFailed, fault.SoleOwner, fault.NotFound, fault.PrincipalInactive, fault.MembershipNotActive,
		fault.OrgNotActive, fault.ScopeFrozen,
	},
	Undo:   op.Final(fault.Reason("sessions stay ended; an administrator opens the account again", "ended sessions cannot be restored; an administrator can reactivate the account")),
	Relief: true,
	Frozen: op.EndsAccess,
}, func(tx *op.Tx, in DisableInput) (op.Nothing, error) {
	if f := CheckRecent(tx.View(), false); f != nil {
		return op.Nothing{}, f
	}
	return op.Nothing{}, identity.Disable(tx, identity.LifecycleInput{ID: tx.Caller.ID, Reason: in.Reason})
})
