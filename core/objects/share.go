package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ScopeSelectsOrg is a part of the documentation of each command with op.WithScopeOfNew.
const ScopeSelectsOrg = "If the organization of scope_id has turned personal_objects off, " +
	"and you have accepted your membership in it, the call works as with the header Weir-Org."

const scopeInBranch = " In a branch, scope_id takes effect at the merge, and needs no permission scope."

// ValidateShare checks the members scope_id and level of a command that creates objects in an environment, which may be empty.
func ValidateShare(scope urn.ID, level string, environment urn.ID) *fault.Fault {
	switch {
	case level != "" && scope == "":
		return fault.Invalid("/level", "requires scope_id")
	case environment != "" && scope != "":
		return fault.Invalid("/scope_id", "cannot be combined with environment_id; share the objects with environment.promote")
	}
	return nil
}

// ProposesShares reports whether the member scope_id of a call takes effect only at the merge of its branch.
func ProposesShares(tx *op.Tx) bool { return tx.Branch() != "" && feature.ReviewedMerges.Enabled(tx) }

// mayShare returns an error unless the caller may share into a scope, which may be empty.
func mayShare(tx *op.Tx, scope urn.ID) error {
	if scope == "" {
		return nil
	}
	return state.Wired[Wiring](tx).MayShare(tx, scope)
}

// shareNew shares a new object into a scope, unless that is empty.
func shareNew(tx *op.Tx, o *Object, scope urn.ID, level string) error {
	if scope == "" {
		return nil
	}

	if ProposesShares(tx) {
		return ProposeShare(tx, o.ID, scope, level)
	}

	return state.Wired[Wiring](tx).ShareNew(tx, o, scope, level)
}

// createShared is the handler of Create with a scope.
func createShared(tx *op.Tx, in CreateInput) (Object, error) {
	if err := mayShare(tx, in.ScopeID); err != nil {
		return Object{}, err
	}
	o, err := create(tx, in, &typeLimit{})
	if err != nil {
		return Object{}, err
	}
	err = shareNew(tx, &o, in.ScopeID, in.Level)
	return o, err
}
