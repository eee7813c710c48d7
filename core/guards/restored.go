package guards

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
)

// A rollback restores data without the verdict of today's contracts, which then refuse the next patch. The functions
// of this file report that.

// restoredBytes limits the data that are validated. One call of a rollback restores less, unless it undoes a merge.
const restoredBytes = 16 << 20

// mayRestoreInvalid reports whether a rollback has changed an object that may have a contract.
func mayRestoreInvalid(call op.Applied) bool {
	var ranges []temporal.Range
	if string(canon.Peek(call.Output, "dry_run")) == "true" {
		return false
	}

	if mode, _ := call.Input.Get("mode"); mode.Text == temporal.Fields { // it has checked the contracts
		return false
	}

	if op.Unmarshal(canon.Peek(call.Output, "ranges"), &ranges) != nil {
		return true
	}

	possible := true
	call.Peek(func(v state.View) {
		possible = slices.ContainsFunc(ranges, func(r temporal.Range) bool {
			if r.Entity != op.EntityObject {
				return false
			}

			h, known := objects.Find(v, r.TargetID)

			return !known || contract.Applies(v, h.Type, h.OrgID)
		})
	})

	return possible
}

// ofRestoredData returns a finding for each type of which a rollback has left an object that an enforced contract
// refuses. The findings name no object, so that the steps of a rollback have the same ones.
func ofRestoredData(v *op.View, in any, out temporal.Outcome) (found []finding) {
	if out.DryRun {
		return nil
	}

	reader := *v
	if rollback, ok := in.(temporal.CreateInput); ok && rollback.AllData {
		reader.Caller.AllData = true
	}

	budget := contract.Budget{Turn: op.TurnOf(v)}
	for h, text := range readData(&reader, slices.Values(readableRestored(&reader, out)), restoredBytes) {
		x := invalidRestored(h.Type, reader.Caller.AllData)
		if slices.Contains(found, x) {
			continue
		}

		op.MayParse(v, text)
		data, f := canon.Parse(text)
		if f != nil {
			continue // its key was destroyed
		}

		for _, c := range enforcedContracts(v, h) {
			errors, f := c.Violations(op.UseIn[contract.Validator](v), data, &budget)
			if f != nil {
				x.Code = "not-examined"
				x.Detail = "the node could not compare all restored objects with their contracts"

				return append(found, x)
			}

			if len(errors) > 0 {
				found = append(found, x)
				break
			}
		}
	}

	return found
}

// readableRestored returns the active objects of a rollback that have an enforced contract, and that the caller can
// read without hidden fields.
func readableRestored(v *op.View, out temporal.Outcome) (all []*objects.Header) {
	for _, r := range out.Ranges {
		if r.Entity != op.EntityObject {
			continue
		}

		h, ok := objects.Find(v, r.TargetID)
		if !ok || h.Lifecycle != objects.Active || h.IsFile() || h.IsImport() || len(enforcedContracts(v, h)) == 0 {
			continue
		}

		if objects.HasReadScope(v, h.ID) && objects.MayRead(v, h.ID) && v.Mask(h.ID) == nil {
			all = append(all, h)
		}
	}

	return all
}

func enforcedContracts(v *op.View, h *objects.Header) []*contract.Contract {
	return slices.DeleteFunc(readableContracts(v, h.Type, h.OrgID), func(c *contract.Contract) bool {
		return c.Mode != contract.ModeEnforce
	})
}

func invalidRestored(typ string, allData bool) finding {
	command := "weir contract check " + typ
	if allData {
		command += " --all-data"
	}

	const format = "restored objects of the type %s violate its contract, which refuses each change that leaves them so"

	return finding{
		Code: "restored-invalid", Detail: fmt.Sprintf(format, typ),
		Fix: "list them with " + command + ", and correct them or the contract",
	}
}
