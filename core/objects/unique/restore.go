package unique

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var (
	oneBuild = fault.Reason("unique-one-build",
		"one call can restore only one constraint; undo each deletion by its own request, or use unique.create")
	noRoom = fault.Reason("unique-limit-reached",
		"the type or the organization has the most constraints, or too many are being removed; delete one, or wait")
	onlyAdministrators = fault.Reason("unique-per-cluster",
		"only cluster administrators can restore a constraint with per cluster")
)

// Restore is op.Entity.Revert that also brings back a deleted constraint. That is a creation by the caller: a new build
// starts, with the caller's rights, and fails if objects have got equal values since.
func Restore(tx *op.Tx, id urn.ID, past state.View) error {
	now, ok := find(tx, id)
	if !ok {
		return op.NotFound()
	}

	was, _ := find(past, id)
	if was == nil || !was.enforcing() || now.Status != deleted {
		return revert(tx, now, was)
	}

	if err := was.checkRestore(tx); err != nil {
		return err
	}

	c := *was
	c.CreatedAt = tx.Time()
	c.CreatedBy = tx.Caller.ID
	c.Revision = tx.Revision() - 1 // later writes of this command cannot read its own revision
	c.Restores = was.creation()
	c.begin(tx, was.KeyCheck) // the leader starts another build if the key has changed
	c.store(tx)

	return nil
}

// checkRestore makes the checks of Create for a constraint that was deleted. The caller has the right to roll it back.
func (c *Constraint) checkRestore(tx *op.Tx) error {
	if c.OrgID != "" {
		if err := tx.RequireLevel("create", op.Admin, op.Scope(c.OrgID)); err != nil {
			return err
		}
	}

	if c.Per == PerCluster && !tx.Caller.Holds(op.Administer) {
		return fault.New(fault.RollbackDenied, "%s", onlyAdministrators)
	}

	if c.OrgID != "" && tenancy.CheckAllOpen(tx, c.OrgID) != nil {
		return fault.New(fault.PreconditionFailed, "%s", orgNotActive)
	}

	if err := checkModelKey(tx, c.OrgID, "rollback", "", c.ModelKey); err != nil {
		return err
	}

	in := CreateInput{NameInput: NameInput{TypeInput{Type: c.Type}, c.Name}, ModelKey: op.Put(c.ModelKey)}
	if checkRoom(tx, c.OrgID, in, nil) != nil {
		return fault.New(fault.PreconditionFailed, "%s", noRoom)
	}

	// The revision identifies a build, in all organizations.
	isNew := func(w *Work) bool { return w.Build == tx.Revision() }
	if state.Any(state.ChargeLeftovers(tx, work.Under(tx)), isNew) {
		return fault.New(fault.PreconditionFailed, "%s", oneBuild)
	}

	return nil
}
