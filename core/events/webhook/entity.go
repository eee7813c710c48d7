package webhook

import (
	"reflect"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.NewEntity(Ops, op.Entity{Name: Entity, Since: events.Since, Prefixes: []string{prefix}, Load: load, Rights: rights, Revert: revert})

func load(v state.View, id urn.ID) (op.EntityState, bool) {
	e, ok := Find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	return op.EntityState{Type: Entity, ScopeID: e.ScopeID, OrgID: e.OrgID, Version: e.Version, Ended: e.Status == Archived, State: e, Content: e.Settings}, true
}

func rights(v state.View, id urn.ID) (see, revert []op.Right) {
	e, ok := Find(v, id)
	if !ok {
		return nil, nil
	}
	return e.owned().Rights(v)
}

// revert restores the settings. A URL returns with the restrictions that it had. Secrets stay as they are.
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	e, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	before := *e
	e.Status, e.Reason = Archived, ""
	if was, existed := Find(past, id); existed {
		if err := owned.CheckRollback(e.OwnerID, was.OwnerID); err != nil {
			return err
		}
		e.Settings = was.Settings
	}
	if reflect.DeepEqual(e.Settings, before.Settings) {
		return op.NothingToRevert("the webhook already has these settings")
	}
	if before.Status == Archived && e.Status != Archived && checkRoom(tx, e.OwnerID) != nil {
		return fault.New(fault.PreconditionFailed, "the owner already has %d webhooks; archive one first", maxPerOwner)
	}
	e.store(tx, &before)
	return nil
}
