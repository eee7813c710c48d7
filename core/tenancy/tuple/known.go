package tuple

import (
	"slices"

	"github.com/weir-store/weir/core/state"
)

// recent is the number of the newest relationships that Known reads.
const recent = 1000

// Known reports whether a relation is in use: it is a role, the rules of a type refer to it, or
// one of the newest relationships has it.
func Known(v state.View, relation string) bool {
	found := isRole(relation)
	for r := range rules.Under(v) {
		found = found || slices.ContainsFunc(r.Relations, func(x Ruled) bool {
			return x.Relation == relation || slices.ContainsFunc(x.Nodes, func(n Node) bool {
				return relation != "" && (n.Relation == relation || n.Tupleset == relation || n.Computed == relation)
			})
		})
		if found {
			break
		}
	}
	read := 0
	for r := range byID.Before(v, "") {
		found = found || r.Relation == relation
		read++
		if found || read >= recent {
			break
		}
	}
	return found
}
