package verbs

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
)

// failIfAllIsKept makes a partial rollback fail if it has undone nothing.
func (v *verb) failIfAllIsKept() {
	v.check = func(_ *cobra.Command, output op.JSON) error { return CheckRollback(output) }
}

// CheckRollback is NothingUndone for the output of rollback.create.
func CheckRollback(output op.JSON) error {
	var o temporal.Outcome
	if err := op.Unmarshal(output, &o); err != nil {
		return fmt.Errorf("read the response: %w", err)
	}
	return NothingUndone(o)
}

// NothingUndone returns an error if a rollback reports a failure and has undone nothing. It has the code of the first refusal.
func NothingUndone(o temporal.Outcome) error {
	if o.Success || o.DryRun || o.HasMore || len(o.RolledBack) > 0 {
		return nil
	}
	for _, why := range o.Reasons {
		if why.Code != "skipped" {
			return fault.New(fault.Code(why.Code), "nothing was undone; the output has the reason for each change that stays")
		}
	}
	return nil
}
