package tuple

import (
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// recent is the number of the newest relationships that Known reads.
const recent = 1000

// Known reports whether a relation is in use: it is a role, the rules of a type refer to it, or
// one of the newest relationships has it.
func Known(v state.View, relation string) bool {
	found := isRole(relation)
	rules.Open(v, state.Range{Prefix: state.Key(key.TupleRule)}).Each(func(r *Rules) bool {
		found = found || slices.ContainsFunc(r.Relations, func(x Ruled) bool {
			return x.Relation == relation || slices.ContainsFunc(x.Nodes, func(n Node) bool {
				return relation != "" && (n.Relation == relation || n.Tupleset == relation || n.Computed == relation)
			})
		})
		return !found
	})
	read := 0
	byID.Open(v, state.Range{Prefix: state.Key(key.TupleID), Reverse: true}).Each(func(r *Row) bool {
		found = found || r.Relation == relation
		read++
		return !found && read < recent
	})
	return found
}
