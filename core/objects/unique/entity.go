package unique

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

var _ = op.NewRowEntity(Ops, op.RowEntity[Constraint]{
	Name: Entity, Since: feature.UniqueFields, Find: find, State: load, RowRights: rights, Revert: revert,
})

// NotReversible is the reason why a rollback does not bring a constraint back, except by Restore.
var NotReversible = fault.Reason("unique-not-reversible",
	"a constraint has to be built from the current objects; use unique.create")

var (
	unchanged    = fault.Reason("unique-unchanged", "the constraint is already as it was")
	orgNotActive = fault.Reason("unique-org-not-active", "the organization of the constraint accepts no changes")
)

// creation returns the revision that created a constraint, or 0 if it does not exist.
func (c *Constraint) creation() uint64 {
	if c == nil || c.Status == deleted {
		return 0
	}
	return cmp.Or(c.Restores, c.Revision)
}

// content returns all that a rollback compares.
func (c *Constraint) content() any {
	if c.creation() == 0 || c.ModelKey == "" {
		return c.creation()
	}

	return []any{c.creation(), c.ModelKey}
}

func load(_ state.View, c *Constraint) op.EntityState {
	return op.EntityState{ScopeID: c.OrgID, Ended: c.Status == deleted, State: c, Content: c.content()}
}

func rights(_ state.View, c *Constraint) (see, revert []op.Right) {
	manage := op.Right{Permission: op.Administer}
	see = []op.Right{{Permission: op.ReadAudit}, manage}
	if c.OrgID != "" {
		manage = op.Right{Target: op.Scope(c.OrgID), Level: op.Admin}
		see = append(see, manage)
	}
	return see, []op.Right{manage}
}

// revert undoes the creation of a constraint, or a change of its key. It cannot bring one back.
func revert(tx *op.Tx, now, was *Constraint) error {
	switch {
	case now.creation() != 0 && now.creation() == was.creation() && now.ModelKey != was.ModelKey:
		if err := checkModelKey(tx, now.OrgID, "rollback", now.ModelKey, was.ModelKey); err != nil {
			return err
		}

		now.ModelKey = was.ModelKey
		now.store(tx)

		return nil
	case now.creation() == was.creation(), now.creation() == 0 && was.Status == Failed:
		return op.NothingToRevert(unchanged)
	case was != nil && was.enforcing():
		return fault.New(fault.PreconditionFailed, "%s", NotReversible)
	case now.OrgID != "" && tenancy.CheckAllOpen(tx, now.OrgID) != nil:
		return fault.New(fault.PreconditionFailed, "%s", orgNotActive)
	}
	now.end(tx)
	now.store(tx)
	return nil
}

var _ = op.Declare(Ops, op.Freezing{Entity: Entity, Code: fault.PreconditionFailed})
