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
var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity, Prefixes: []string{urn.PrefixImpersonation},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		r, ok := find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: Entity, Ended: r.EndedAt != 0, State: r, Content: content{r.EndedAt != 0}}, true
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		r, ok := find(v, id)
		if !ok {
			return nil, nil
		}
		both := []op.Right{{Target: op.Principal(r.ActorID), Level: op.Own}, {Permission: op.Administer}}
		return append(both, op.Right{Permission: op.ReadAudit}), both
	},
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		now, ok := find(tx, id)
		if !ok {
			return op.NotFound()
		}
		was, there := find(past, id)
		switch {
		case there && was.EndedAt == now.EndedAt:
			return op.NothingToRevert("the impersonation is as it was")
		case there:
			return fault.New(fault.PreconditionFailed, "%s", cannotResume)
		case now.EndedAt != 0:
			return op.NothingToRevert("the impersonation has ended already")
		}
		now.close(tx, ByHand)
		return nil
	},
})
