package temporal

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// A rollback with all_data has the rights of an owner, but only for the entries of calls with all_data. These have
// changed nothing but data, so it keeps the owner and the lifecycle of each object.

var (
	onlyAllData = fault.Reason("all-data-other-change",
		"all_data undoes only changes that were made with all_data; roll this one back without it")
	needsAllData = fault.Reason("all-data-needed",
		"the change was made with all_data; roll it back with all_data, which is --all-data on the command line")
	deletedSince = fault.Reason("all-data-deleted",
		"the object was deleted or erased later, and all_data does not restore it; use partial to undo the rest")
)

// usedAllData reports whether an entry belongs to a call with all_data. e may be nil.
func usedAllData(e *chain.Entry) bool { return e != nil && fact(e, op.AllData) == "true" }

// checkAllData returns an error if the rollback has all_data, and may not undo an entry with it.
func (r *rollback) checkAllData(t target, e *chain.Entry) error {
	if !r.in.AllData {
		return nil
	}

	if !usedAllData(e) {
		return denial(t.opTarget(), onlyAllData)
	}

	if now, _ := t.outline(r.tx); now.Ended && r.in.Mode == Overwrite { // otherwise see checkConflict
		return denial(t.opTarget(), deletedSince)
	}

	return nil
}

// prepareAllData is prepare for an input with all_data. The pipeline refuses a caller without the permission later.
func (in *CreateInput) prepareAllData(v *op.View) (err error) {
	if !in.selects() || !op.Permitted(v, "rollback.create", *in) {
		return nil
	}

	all := *v
	all.Caller.AllData = true
	in.Selected, err = request{CreateInput: *in}.find(&all)

	return err
}

// lookahead returns the number of selected entries that a step reads, to group them by entity. Each step
// reads them again. A migration changes each of very many objects once, so it would read each entry 20 times in vain.
func (in *CreateInput) lookahead() int {
	if in.AllData && in.RequestID != "" {
		return 2 * maxEntries
	}

	return maxSelected
}
