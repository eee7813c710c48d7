package contract

import (
	"reflect"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

var _ = op.NewRowEntity(Ops, op.RowEntity[Contract]{
	Name: Entity, Since: feature.Contracts, Prefixes: []string{prefix}, Find: Find, RowRights: rights, Revert: revert,
	State: func(_ state.View, c *Contract) op.EntityState {
		return op.EntityState{ScopeID: c.OrgID, OrgID: c.OrgID, Version: c.Version, Ended: c.Status == Archived, State: c, Content: c.Content}
	},
})

// rights gives the history to the managers of a contract and to auditors, and rollbacks to the managers.
func rights(_ state.View, c *Contract) (see, revert []op.Right) {
	manage := op.Right{Permission: op.Administer}
	see = []op.Right{{Permission: op.ReadAudit}, manage}
	if c.OrgID != "" {
		manage = op.Right{Target: op.Scope(c.OrgID), Level: op.Admin}
		see = append([]op.Right{manage}, see...)
	}
	return see, []op.Right{manage}
}

var (
	unchanged = op.NothingToRevert(fault.Reason("contract-unchanged", "the contract already has this content"))
	noRoom    = fault.Reason("contract-limit-reached", "the organization already has the most contracts; archive one first")
	notOpen   = fault.Reason("contract-org-not-active", "the organization of the contract is not active; restore it first")
)

// revert appends a version with the earlier content, or archives a contract that did not exist.
func revert(tx *op.Tx, now, was *Contract) error {
	content := now.archived()
	if was != nil {
		content = was.Content
	}

	if reflect.DeepEqual(content, now.Content) {
		return unchanged
	}

	if err := now.keepRenamed(&content); err != nil {
		return err
	}

	switch {
	case reflect.DeepEqual(content, now.Content):
		return errKeepsEntries
	case now.OrgID != "" && tenancy.CheckAllOpen(tx, now.OrgID) != nil:
		return fault.New(fault.PreconditionFailed, "%s", notOpen)
	case content.Status == Active && now.Status != Active && isFull(tx, now.OrgID):
		return fault.New(fault.PreconditionFailed, "%s", noRoom)
	}
	if err := now.checkCascades(tx, content); err != nil {
		return err
	}
	if err := now.checkModelKey(tx, "rollback", content.ModelKey); err != nil {
		return err
	}
	if err := now.checkBuilds(tx, content); err != nil {
		return err
	}
	if err := now.checkOpenings(tx, "rollback", &content); err != nil {
		return err
	}
	now.appendVersion(tx, content)
	return nil
}

var _ = op.Declare(Ops, op.Freezing{Entity: Entity, Code: fault.PreconditionFailed})
