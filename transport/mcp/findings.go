package mcp

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/op"
)

// maxFindings is the part of a result that the findings of a query can take, in bytes.
const maxFindings = 2 * reserve

// dataQueries are the operations whose findings are about their query.
var dataQueries = []string{"object.list", "object.count", "object.export"}

// fitFindings removes the warning of a query if it repeats a finding, and the findings beyond maxFindings. It returns
// the size of the others, for which the items must leave room.
func fitFindings(o *op.Operation, out object) (size int) {
	found := decoded[[]op.GuardFinding](out["findings"])
	if len(found) == 0 || !slices.Contains(dataQueries, o.Name) {
		return 0
	}

	if decoded[string](out["warning"]) == found[0].Warning() {
		delete(out, "warning")
	}

	kept := len(found)
	for kept > 1 && len(encode(found[:kept])) > maxFindings {
		kept--
	}

	if kept < len(found) {
		addHint(out, fmt.Sprintf("The query has %d further findings; correct these to see them.", len(found)-kept))
	}

	out["findings"] = encode(found[:kept])

	return min(len(out["findings"]), maxFindings)
}
