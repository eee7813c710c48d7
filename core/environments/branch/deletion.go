package branch

import (
	"cmp"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
)

// CheckProposedDeletion applies maintenance mode and the budget of writes to a proposed deletion. object.delete is exempt from both
// because it removes data, but the proposal stores a copy of the content.
func CheckProposedDeletion(tx *op.Tx, _ *objects.Mutation) error {
	update := objects.Update.Operation
	return cmp.Or(
		system.CheckMaintenance(tx, update, &tx.Caller, tx.Time()),
		growth.CheckCall(tx, tx.Time(), growth.AccountOf(&tx.Caller), update),
	).ErrorOrNil()
}
