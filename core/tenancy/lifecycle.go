package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Freeze makes a scope read-only. Objects in it can still be changed by their owners.
var Freeze = op.NewCommand(Ops, op.Spec[ScopeInput, Scope]{
	Name:      "freeze",
	Summary:   "Make a scope read-only.",
	Route:     "POST /v1/scopes/{id}/freeze",
	Access:    orModelManager("lifecycle_change", op.Own, scopeID),
	Faults:    []fault.Code{fault.PreconditionFailed, fault.NotFound, fault.ScopeFrozen, fault.AlreadyTerminal, fault.VersionConflict},
	Example:   ScopeInput{ID: sample.Scope},
	Result:    example,
	Undo:      op.Reversible("scope.unfreeze"),
	Relief:    true,
	Versioned: true,
	Frozen:    op.ChangesState,
}, func(tx *op.Tx, in ScopeInput) (Scope, error) { return transition(tx, in, (*Header).Freeze) })

// Unfreeze makes a frozen scope active again.
var Unfreeze = op.NewCommand(Ops, op.Spec[ScopeInput, Scope]{
	Name:      "unfreeze",
	Summary:   "Make a frozen scope active again.",
	Route:     "POST /v1/scopes/{id}/unfreeze",
	Access:    orModelManager("lifecycle_change", op.Own, scopeID),
	Faults:    []fault.Code{fault.PreconditionFailed, fault.NotFound, fault.ScopeFrozen, fault.AlreadyTerminal, fault.InvalidTransition, fault.VersionConflict},
	Example:   ScopeInput{ID: sample.Scope},
	Result:    example,
	Undo:      op.Reversible("scope.freeze"),
	Versioned: true,
	Frozen:    op.Only(op.ChangesState, "for the organization itself", namesOrg),
}, func(tx *op.Tx, in ScopeInput) (Scope, error) { return transition(tx, in, (*Header).Unfreeze) })

// Archive ends a scope with all its memberships and shares. It stores one flag, by which they
// become ineffective. Frozen scopes can be archived too. For an organization, this is the same
// as revoking it and cannot be undone.
var Archive = op.NewCommand(Ops, op.Spec[ScopeInput, Scope]{
	Name:      "archive",
	Summary:   "Archive a scope; its members immediately lose access to everything shared into it.",
	Doc:       "A rollback restores a scope without its public access. No rollback restores an organization.",
	Route:     "POST /v1/scopes/{id}/archive",
	Access:    op.May("scope_dissolve", op.Own, target),
	Faults:    []fault.Code{fault.PreconditionFailed, fault.NotFound, fault.ScopeFrozen, fault.AlreadyTerminal, fault.VersionConflict},
	Example:   ScopeInput{ID: sample.Scope},
	Result:    archived(),
	Undo:      op.Reversible("a rollback, which restores no public access; not possible for an organization"),
	Relief:    true,
	Versioned: true,
	Frozen:    op.EndsAccess,
}, func(tx *op.Tx, in ScopeInput) (Scope, error) { return transition(tx, in, (*Header).Archive) })

// transition applies a state transition to a scope.
func transition(tx *op.Tx, in ScopeInput, to func(*Header, *op.Tx) *fault.Fault) (Scope, error) {
	h, ok := Find(tx, in.ID)
	if !ok {
		return Scope{}, op.NotFound()
	}
	if f := h.environmentError("suspend or resume it with environment.update, or end it with environment.discard"); f != nil {
		return Scope{}, f
	}
	if f := to(h, tx); f != nil {
		return Scope{}, f
	}
	return h.shown(), nil
}

// countBound limits the counting of memberships and shares when a scope ends, so that the cost
// does not depend on its size.
const countBound = 1000

// endCounts returns audit metadata with the number of memberships and shares that end with a
// scope, up to countBound.
func endCounts(tx *op.Tx, scope urn.ID) []fault.Member {
	members := uint64(len(state.Take(state.Where(state.ChargeLeftovers(tx, GrantsOn(tx, scope, "").Each), func(m *Membership) bool { return m.Live(tx.Time()) }), countBound)))
	shares := uint64(len(state.Take(state.ChargeLeftovers(tx, byType.Under(tx, scope)), countBound)))
	return []fault.Member{
		{Name: "members", Value: members},
		{Name: "projections", Value: shares},
		{Name: "counted_up_to", Value: uint64(countBound)},
	}
}

func archived() Scope {
	s := example
	s.Status, s.Version = StatusArchived, 2
	return s
}

func namesOrg(_ *op.Tx, in ScopeInput) bool { return urn.IsValid(in.ID, urn.PrefixOrg) }
