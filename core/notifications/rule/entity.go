package rule

import (
	"reflect"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.NewEntity(Ops, op.Entity{Name: Entity, Since: Since, Prefixes: []string{prefix}, Load: load, Rights: rights, Revert: revert})

func load(v state.View, id urn.ID) (op.EntityState, bool) {
	r, ok := Find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	return op.EntityState{Type: Entity, ScopeID: r.ScopeID, OrgID: r.OrgID, Version: r.Version, Ended: r.Status == Archived, State: r, Content: r.Settings}, true
}

func rights(v state.View, id urn.ID) (see, revert []op.Right) {
	r, ok := Find(v, id)
	if !ok {
		return nil, nil
	}
	all, _ := r.owned().Rights(v)
	return all, all
}

// revert restores the settings. The caller must be able to create a rule with them.
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	r, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	before := *r
	r.Status = Archived
	if was, existed := Find(past, id); existed {
		if err := owned.CheckRollback(r.OwnerID, was.OwnerID); err != nil {
			return err
		}
		r.Settings = was.Settings
	}
	switch {
	case reflect.DeepEqual(r.Settings, before.Settings):
		return op.NothingToRevert("the rule already has these settings")
	case r.Status == Archived:
	case !tx.Caller.Holds(op.Administer) && r.checkAuthority(tx, "rollback") != nil:
		return fault.New(fault.PreconditionFailed, "the rule would notify other principals; ask an administrator of its scope to restore it")
	case r.checkRoom(tx, &before) != nil:
		return fault.New(fault.PreconditionFailed, "the owner or the scope already has %d notification rules; archive one first", maxActive)
	}
	r.store(tx, &before)
	return nil
}
