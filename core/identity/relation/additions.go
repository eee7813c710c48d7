package relation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// MembersOfOthers is the conflict for an entity to which others have added members.
var MembersOfOthers = fault.Reason("added-members", "another principal has added members to it; remove them first")

var _ = op.Declare(Ops, op.Additions{Entity: op.EntityPrincipal, Reason: MembersOfOthers, Find: hasChildrenOfOthers})

// hasChildrenOfOthers reports whether another principal has added a relationship below a principal. One that was added again
// counts, because its row names only the first principal that added it.
func hasChildrenOfOthers(s *op.AdditionSearch, parent urn.ID) bool {
	return op.AnyAddition(s, relationships.Under(s.Tx, string(parent)), func(r *Relationship) bool {
		if r.CreatedBy == s.Creator && r.AddedAt == 0 || r.effective(s.Tx, s.Time()).Lifecycle == identity.Archived {
			return false
		}
		was, existed := Find(s.Before, r.ID)
		return !existed || was.Lifecycle == identity.Archived
	})
}
