package auth

import (
	"github.com/weir-store/weir/core/auth/lockout"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// UnlockInput is the input of Unlock.
type UnlockInput struct {
	ID urn.ID `json:"id" op:"path,id=principal" doc:"ID of the user"`
}

// Unlock clears the failed attempts of a user, so that the user can log in immediately.
var Unlock = op.NewCommand(Ops, op.Spec[UnlockInput, op.Nothing]{
	Name:    "unlock",
	Since:   feature.Accounts,
	Summary: "Unlock a user after too many failed login attempts.",
	Route:   "POST /v1/admin/users/{id}/unlock",
	Access:  op.Holding("unlock", op.UnlockUsers, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: UnlockInput{ID: sample.User},
	Undo:    op.Final(fault.Reason("wrong passwords lock the user again", "further wrong passwords lock the account again")),
	Frozen:  op.ByOperator,
}, func(tx *op.Tx, in UnlockInput) (op.Nothing, error) {
	if _, ok := identity.Find(tx, in.ID); !ok {
		return op.Nothing{}, op.NotFound()
	}
	clearFailures(tx, in.ID)
	tx.Record(op.Record{Action: "unlock", Entity: op.EntityPrincipal, TargetID: in.ID})
	return op.Nothing{}, nil
})

// clearFailures deletes the failed attempts that count against a principal.
func clearFailures(tx *op.Tx, principal urn.ID) {
	if feature.DeviceTokens.Enabled(tx) {
		loginStateOf(tx, callerDigest(principal)).clearFailures(tx)
	}
	identifier.Each(tx, principal, func(id op.Identifier) bool {
		loginStateOf(tx, id.Login).clearFailures(tx)
		return true
	})
}

// succeed clears failed attempts after a successful login.
func (x *loginState) succeed(tx *op.Tx, principal urn.ID) {
	if !feature.DeviceTokens.Enabled(tx) {
		clearFailures(tx, principal)
		return
	}
	x.clearFailures(tx)
}

// clearFailures deletes the failed attempts under one digest.
func (x *loginState) clearFailures(tx *op.Tx) {
	if x.Misses.Count > 0 {
		x.Misses = lockout.Failures{}
		x.save(tx)
	}
}
