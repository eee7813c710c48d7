package template

import (
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.NewEntity(Ops, op.Entity{Name: Entity, Since: mail.Since, Load: load, Rights: rights, Revert: revert})

func load(v state.View, id urn.ID) (op.EntityState, bool) {
	t, ok := find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	return op.EntityState{Type: Entity, ScopeID: t.OrgID, Version: t.Version, Ended: t.Removed, State: t, Content: t.Parts}, true
}

func rights(v state.View, id urn.ID) (see, revert []op.Right) {
	t, ok := find(v, id)
	if !ok {
		return nil, nil
	}
	manage := op.Right{Permission: op.Administer}
	see = []op.Right{{Permission: op.ReadAudit}, manage}
	if t.OrgID != "" {
		manage = op.Right{Target: op.Scope(t.OrgID), Level: op.Admin}
		see = append([]op.Right{manage}, see...)
	}
	return see, []op.Right{manage}
}

func revert(tx *op.Tx, id urn.ID, past state.View) error {
	now, ok := find(tx, id)
	if !ok {
		return op.NotFound()
	}
	next := *now
	next.Parts, next.Removed = Parts{}, true
	if was, existed := find(past, id); existed {
		next.Parts, next.Removed = was.Parts, was.Removed
	}
	if next == *now {
		return op.NothingToRevert("the template already has this content")
	}
	if err := checkOpen(tx, next.OrgID); err != nil {
		return err
	}
	next.store(tx)
	return nil
}
