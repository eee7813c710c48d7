package temporal

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// checkRollback plans the rollback of an audit entry, or of any other record to an earlier state, and returns the error of that. It
// asks for content_only, which never needs more rights. As with other commands, the need for a new login does not count as a refusal.
func checkRollback(tx *op.Tx, id urn.ID) error {
	check := checkRestore
	if urn.IsValid(id, urn.PrefixAudit) {
		check = checkEntryRollback
	}

	err := check(tx, id)
	if err != nil && !fault.Is(err, fault.StepUpRequired) && urn.IsValid(id, urn.PrefixAudit) &&
		feature.FieldUndo.Enabled(tx) {
		err = checkFieldRollback(tx, id)
	}

	if fault.Is(err, fault.StepUpRequired) {
		return nil
	}

	return err
}

func checkRestore(tx *op.Tx, id urn.ID) error {
	r := newRollback(tx, request{CreateInput: CreateInput{Target: string(id), Entity: entityName(tx.Catalog, id), ContentOnly: true}})
	if err := r.checkAgent(); err != nil {
		return err
	}

	t, err := r.openTarget()
	if err != nil {
		return err
	}

	if state.IsFinal(tx, id) {
		return fault.New(fault.Erased, "%s", personal.Final)
	}

	if !tx.IsRevertible(t.entity, t.id, 0) {
		return op.FrozenError()
	}

	return nil
}

func checkEntryRollback(tx *op.Tx, id urn.ID) error {
	sequence, _ := audit.SequenceOf(tx, id)
	r := newRollback(tx, request{CreateInput: CreateInput{EntryID: id, ContentOnly: true, OwnChanges: []uint64{sequence}}})
	if err := r.planEntries(); err != nil {
		return err
	}
	if len(r.steps)+len(r.followers) == 0 {
		return op.NothingToRevert(noChange)
	}

	for _, s := range r.steps {
		if !tx.IsRevertible(s.entity, s.id, s.base) {
			return op.FrozenError()
		}
	}

	return nil
}

// checkFieldRollback is checkEntryRollback for the mode fields. It compares no content, and ignores the changes of
// other entities by the same command.
func checkFieldRollback(tx *op.Tx, id urn.ID) error {
	r := newRollback(tx, request{CreateInput: CreateInput{EntryID: id, ContentOnly: true, Mode: Fields}})
	r.root, _ = audit.SequenceOf(tx, id)
	r.contentOnly = r.changedContent(r.root)
	if err := r.planEntry(r.root); err != nil {
		return err
	}

	if len(r.planned) == 0 {
		return op.NothingToRevert(noChange)
	}

	change := r.planned[0].changes[0]
	if change.obstacle != nil {
		return change.obstacle
	}

	s := r.addEntry(change.target, change.Entry)
	if !tx.IsRevertible(s.entity, s.id, s.base) {
		return op.FrozenError()
	}

	if r.reverts[s.id] == nil {
		return nil
	}

	s.before, _ = s.outline(tx)
	if err := r.checkRollbackRules(s); err != nil {
		return err
	}

	switch {
	case s.before.Ended:
		return r.requireWrite(s, objects.Restore.Operation, objects.RestoreInput{ID: s.id})
	case change.Action == "update", change.Action == actionRollback:
		return r.requireWrite(s, objects.Patch.Operation, objects.PatchInput{ID: s.id})
	case changesHolder(change.Action):
		return r.checkReleasedRights(s)
	}

	return r.requireWrite(s, objects.Delete.Operation, objects.DeleteInput{ID: s.id})
}

// checkHistory returns an error unless the caller may see the history of a record.
func checkHistory(tx *op.Tx, id urn.ID) error {
	_, err := open(tx.View(), entityName(tx.Catalog, id), string(id))
	return err
}

// entityName returns the name of the entity with the prefix of an ID; empty if there is none.
func entityName(c *op.Catalog, id urn.ID) string {
	if e, ok := c.EntityByPrefix(id); ok {
		return e.Name
	}
	return ""
}
