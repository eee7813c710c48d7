package scheduling

import (
	"reflect"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.NewEntity(Ops, op.Entity{Name: Entity, Since: job.Since, Prefixes: []string{prefix}, Load: load, Rights: rights, Revert: revert})

func load(v state.View, id urn.ID) (op.EntityState, bool) {
	s, ok := Find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	return op.EntityState{Type: Entity, ScopeID: s.ScopeID, OrgID: s.OrgID, Version: s.Version, Ended: s.Status == Archived, State: s.summary(), Content: s.Content}, true
}

func rights(v state.View, id urn.ID) (see, revert []op.Right) {
	s, ok := Find(v, id)
	if !ok {
		return nil, nil
	}
	return s.owned().Rights(v)
}

// revert restores the settings, the job and the status. The jobs that were created stay, and no occurrence is repeated.
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	s, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	before := *s
	s.Status = Archived
	if was, existed := Find(past, id); existed {
		if err := owned.CheckRollback(s.OwnerID, was.OwnerID); err != nil {
			return err
		}
		s.Content = was.Content
	}
	if !reflect.DeepEqual(s, &before) && s.Status != Archived && isArchived(tx, s.OwnerID) {
		return fault.New(fault.PreconditionFailed, "the owner of the schedule is archived; restore the owner first")
	}
	if !s.store(tx, &before, nil) {
		return op.NothingToRevert("the schedule already has these settings")
	}
	return nil
}
