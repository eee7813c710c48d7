package contract

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Required reports whether the cluster accepts only new objects that have a contract.
func Required(v state.View, _ string, _ urn.ID) bool { return system.LimitsOf(v).RequireContracts }

// CheckExists refuses a new object to which no contract applies.
func CheckExists(tx *op.Tx, change *objects.Mutation) error {
	if Applies(tx, change.After.Type, change.After.OrgID) {
		return nil
	}
	return fault.InvalidAs("/type", "no-contract", "has no contract, and this cluster requires one; check the spelling, or ask an administrator to run weir contract set")
}
