package share

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content is the part of a share link that a rollback compares. It does not include the use of
// the link, which cannot be reverted.
type content struct {
	Revoked bool `json:"revoked"`
}

func (r *row) content() content { return content{r.RevokedAt != 0} }

// Share links have a history, which their creator and managers of the object can see.
var _ = op.NewRowEntity(Ops, op.RowEntity[row]{Name: EntityShare, Prefixes: []string{urn.PrefixShare}, Find: find, State: known, RowRights: rights, Revert: revert})

func known(_ state.View, r *row) op.EntityState {
	k := op.EntityState{Ended: r.RevokedAt != 0, State: r, Content: r.content()}
	if t, ok := target(r.Object); ok && t.Entity == op.EntityScope {
		k.ScopeID = t.ID
	} else if ok {
		k.ObjectID = t.ID
	}
	return k
}

func rights(_ state.View, r *row) (see, revert []op.Right) {
	both := []op.Right{
		{Target: op.Principal(r.CreatedBy), Level: op.Own},
		{Permission: op.Administer},
		{Permission: op.ActAsHost},
		{Permission: op.WriteTuples},
	}
	if t, ok := target(r.Object); ok {
		both = append(both, op.Right{Target: t, Level: op.Admin})
	}
	return both, both
}

// revert revokes a share link that did not exist at the target time. All other changes restrict
// the link and cannot be reverted.
func revert(tx *op.Tx, now, was *row) error {
	switch {
	case was != nil && was.content() == now.content():
		return op.NothingToRevert("the share is as it was")
	case was != nil:
		return fault.New(fault.PreconditionFailed, "%s", staysRevoked)
	case now.RevokedAt != 0:
		return op.NothingToRevert("the share is already revoked")
	}
	now.end(tx)
	return nil
}

var _ = op.Declare(Ops, op.Freezing{Entity: EntityShare, Allows: op.IfEnded})
