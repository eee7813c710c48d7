package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
)

// Suspend makes everything that an organization grants ineffective, immediately on all nodes.
// Memberships are not changed, and owners and administrators can still read the organization's
// own records.
var Suspend = op.NewCommand(Ops, op.Spec[Input, Org]{
	Name:      "suspend",
	Schema:    2,
	Summary:   "Suspend an organization; its members lose all access through it until it is reinstated.",
	Route:     "POST /v1/orgs/{id}/suspend",
	Access:    op.On(op.Holding("lifecycle_change", op.ActAsHost, op.Administer), target),
	Faults:    []fault.Code{fault.NotFound, fault.AlreadyTerminal, fault.VersionConflict},
	Example:   Input{ID: sample.Org},
	Result:    exampleIn(tenancy.StatusSuspended),
	Undo:      op.Reversible("org.reinstate"),
	Relief:    true,
	Versioned: true,
	Frozen:    op.ChangesState,
}, func(tx *op.Tx, in Input) (Org, error) { return transition(tx, in, (*tenancy.Header).Suspend) })

// Reinstate ends a suspension. Everything that was in effect before is in effect again.
var Reinstate = op.NewCommand(Ops, op.Spec[Input, Org]{
	Name:      "reinstate",
	Schema:    2,
	Summary:   "End the suspension of an organization.",
	Route:     "POST /v1/orgs/{id}/reinstate",
	Access:    op.On(op.Holding("lifecycle_change", op.ActAsHost, op.Administer), target),
	Faults:    []fault.Code{fault.NotFound, fault.InvalidTransition, fault.VersionConflict},
	Example:   Input{ID: sample.Org},
	Result:    example,
	Undo:      op.Reversible("org.suspend"),
	Versioned: true,
	Frozen:    op.ChangesState,
}, func(tx *op.Tx, in Input) (Org, error) { return transition(tx, in, (*tenancy.Header).Reinstate) })

// AdminSuspend and AdminReinstate require a permission in the cluster.
var (
	AdminSuspend   = op.AdminCommand(Ops, Suspend, 4, "POST /v1/admin/tenants/{id}/suspend", op.WriteOrgs, op.ActAsHost, op.Administer)
	AdminReinstate = op.AdminCommand(Ops, Reinstate, 4, "POST /v1/admin/tenants/{id}/reactivate", op.WriteOrgs, op.ActAsHost, op.Administer)
)

// Revoke ends an organization permanently, with its memberships, pending invitations and
// everything they grant. Its slug becomes available. The rows are not rewritten and stay
// readable.
var Revoke = op.NewCommand(Ops, op.Spec[Input, Org]{
	Name:      "revoke",
	Schema:    2,
	Summary:   "Revoke an organization with all its memberships. This cannot be undone.",
	Route:     "POST /v1/orgs/{id}/revoke",
	Access:    op.May("scope_dissolve", op.Own, target),
	Faults:    []fault.Code{fault.NotFound, fault.AlreadyTerminal, fault.VersionConflict},
	Example:   Input{ID: sample.Org},
	Result:    exampleIn(tenancy.StatusRevoked),
	Undo:      op.Final(fault.Reason("a revoked organization stays revoked; create another, which may have its slug", "a revoked organization cannot be restored; create a new one, which can reuse the slug")),
	Relief:    true,
	Versioned: true,
	Frozen:    op.ChangesState,
}, func(tx *op.Tx, in Input) (Org, error) { return transition(tx, in, (*tenancy.Header).Archive) })

// Freeze makes an organization read-only. Members can still be removed.
var Freeze = op.NewCommand(Ops, op.Spec[Input, Org]{
	Name:      "freeze",
	Schema:    2,
	Summary:   "Make an organization read-only, except for the removal of members.",
	Route:     "POST /v1/orgs/{id}/freeze",
	Access:    op.May("lifecycle_change", op.Own, target),
	Faults:    []fault.Code{fault.NotFound, fault.ScopeFrozen, fault.AlreadyTerminal, fault.VersionConflict},
	Example:   Input{ID: sample.Org},
	Result:    exampleIn(tenancy.StatusFrozen),
	Undo:      op.Reversible("org.unfreeze"),
	Relief:    true,
	Versioned: true,
	Frozen:    op.ChangesState,
}, func(tx *op.Tx, in Input) (Org, error) { return transition(tx, in, (*tenancy.Header).Freeze) })

// Unfreeze makes a frozen organization active again.
var Unfreeze = op.NewCommand(Ops, op.Spec[Input, Org]{
	Name:      "unfreeze",
	Schema:    2,
	Summary:   "Make a frozen organization active again.",
	Route:     "POST /v1/orgs/{id}/unfreeze",
	Access:    op.May("lifecycle_change", op.Own, target),
	Faults:    []fault.Code{fault.NotFound, fault.AlreadyTerminal, fault.InvalidTransition, fault.VersionConflict},
	Example:   Input{ID: sample.Org},
	Result:    example,
	Undo:      op.Reversible("org.freeze"),
	Versioned: true,
	Frozen:    op.ChangesState,
}, func(tx *op.Tx, in Input) (Org, error) { return transition(tx, in, (*tenancy.Header).Unfreeze) })

// transition applies a state transition to an organization.
func transition(tx *op.Tx, in Input, to func(*tenancy.Header, *op.Tx) *fault.Fault) (Org, error) {
	h, ok := find(tx, in.ID)
	if !ok {
		return Org{}, op.NotFound()
	}
	tx.SetReason(in.Reason)
	if f := to(h, tx); f != nil {
		return Org{}, f
	}
	return show(tx, h), nil
}

// exampleIn returns the example in another state.
func exampleIn(status string) Org {
	o := example
	o.Version++
	if o.Frozen = status == tenancy.StatusFrozen; !o.Frozen {
		o.Status = status
	}
	return o
}
