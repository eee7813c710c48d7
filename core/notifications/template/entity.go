package template

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

var _ = op.NewRowEntity(Ops, op.RowEntity[Template]{
	Name: Entity, Since: feature.MailManagement, Find: find, State: load, RowRights: rights, Revert: revert,
})

func load(_ state.View, t *Template) op.EntityState {
	return op.EntityState{ScopeID: t.OrgID, Version: t.Version, Ended: t.Removed, State: t, Content: t.Parts}
}

func rights(_ state.View, t *Template) (see, revert []op.Right) {
	manage := op.Right{Permission: op.Administer}
	see = []op.Right{{Permission: op.ReadAudit}, manage}
	if t.OrgID != "" {
		manage = op.Right{Target: op.Scope(t.OrgID), Level: op.Admin}
		see = append([]op.Right{manage}, see...)
	}
	return see, []op.Right{manage}
}

func revert(tx *op.Tx, now, was *Template) error {
	next := *now
	next.Parts, next.Removed = Parts{}, true
	if was != nil {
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
