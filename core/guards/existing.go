package guards

import (
	"fmt"
	"iter"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// A contract applies from the next write on. The functions of this file compare it with the objects that exist already.

// existingObjects returns the oldest and the newest objects to which a contract applies, as readData does. An object
// can appear twice.
func existingObjects(v *op.View, c *contract.Contract) iter.Seq2[*objects.Header, canon.Value] {
	return func(yield func(*objects.Header, canon.Value) bool) {
		for _, order := range []string{oldestFirst, newestFirst} {
			for h, text := range readData(v, visibleObjects(v, c.Type, order, typedObjects), sampledBytes) {
				if h.IsImport() || (c.OrgID != "" && h.OrgID != c.OrgID) {
					continue
				}

				op.MayParse(v, text)
				if data, f := canon.Parse(text); f == nil && !yield(h, data) {
					return
				}
			}
		}
	}
}

// ofEarlierReferrers returns a finding for each reference whose on_delete does not apply to an existing value.
func ofEarlierReferrers(v *op.View, c *contract.Contract) (found []finding) {
	mayOmit := func(r contract.ObjectReference) bool {
		return awaitsNewValues(r) || (r.OnDelete != contract.Keep && references.HasFailed(v, new(c.Declare(v, r))))
	}
	if !slices.ContainsFunc(c.References, mayOmit) {
		return nil
	}

	reported := make([]bool, len(c.References))
	for h, data := range existingObjects(v, c) {
		for i, r := range c.References {
			d := c.Declare(v, r)
			if !reported[i] && mayOmit(r) && references.IsUncovered(v, h, data, &d) {
				reported[i] = true
				found = append(found, r.Uncovered(h.ID, "/references/"+strconv.Itoa(i)+"/on_delete"))
			}
		}
	}

	return found
}

// ofInvalidObjects returns a finding if an existing object violates a contract that is enforced. It skips objects with
// hidden fields. The operation must have contract.Needs.
func ofInvalidObjects(v *op.View, c *contract.Contract) []finding {
	if c.Mode != contract.ModeEnforce {
		return nil
	}

	budget := contract.Budget{Turn: op.TurnOf(v)}
	for h, data := range existingObjects(v, c) {
		if v.Mask(h.ID) != nil {
			continue
		}

		errors, f := c.Violations(op.UseIn[contract.Validator](v), data, &budget)
		if f != nil {
			return nil // the budget is spent
		}

		if len(errors) > 0 {
			return []finding{{
				Code: "objects-invalid", Pointer: "/schema",
				Detail: fmt.Sprintf("existing objects such as %s violate the schema, and stay as they are", h.ID),
				Fix:    "find them with contract.check and correct them, and use the mode warn until then",
			}}
		}
	}

	return nil
}
