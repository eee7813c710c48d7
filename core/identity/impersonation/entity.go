package impersonation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content is the part of an impersonation that a rollback compares.
type content struct {
	Ended bool `json:"ended"`
}

// The history of impersonations, for the principals that started them and for
// administrators.
var _ = op.NewRowEntity(Ops, op.RowEntity[Record]{
	Name: Entity, Prefixes: []string{urn.PrefixImpersonation}, Find: find,
	State: func(_ state.View, r *Record) op.EntityState {
		return op.EntityState{Ended: r.EndedAt != 0, State: r, Content: content{r.EndedAt != 0}}
	},
	RowRights: func(_ state.View, r *Record) (see, revert []op.Right) {
		both := []op.Right{{Target: op.Principal(r.ActorID), Level: op.Own}, {Permission: op.Administer}}
		return append(both, op.Right{Permission: op.ReadAudit}), both
	},
	Revert: func(tx *op.Tx, now, was *Record) error {
		switch {
		case was != nil && was.EndedAt == now.EndedAt:
			return op.NothingToRevert("the impersonation is as it was")
		case was != nil:
			return fault.New(fault.PreconditionFailed, "%s", cannotResume)
		case now.EndedAt != 0:
			return op.NothingToRevert("the impersonation has ended already")
		}
		now.close(tx, ByHand)
		return nil
	},
})
