package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
)

// revertStepWork is the price of one attempt to write an object in the mode fields, without its content.
const revertStepWork = 12 * state.RecordWork

// applyRevert is apply for an object that is undone by field.
func (r *rollback) applyRevert(s *step) error {
	state.Charge(r.tx, revertStepWork)
	if !s.isRestored {
		s.before, _ = s.entity.Load(r.tx, s.id)
	}

	objects.HashWork.Charge(r.tx, 2*loadedSize(&s.before))
	if err := r.checkBranch(s); err != nil {
		return err
	}

	if r.rootIsBack(s) {
		r.skip(alreadyRestored, s.entries...)
		return nil
	}

	if !s.isRestored {
		s.keepsLater = r.checkConflict(s) != nil
		s.revert.LeavesHidden = r.mayKeepHidden(s)
		r.settleDraft(s)
		s.keptHidden = s.revert.LeavesHidden && s.revert.Updates()
	}

	var was op.EntityState
	existed := false
	if (r.contentOnly && !s.keepsLater) || s.revert.Withdraws() { // otherwise the step keeps no owner
		was, existed = s.outline(r.tx.Past(s.base))
	}

	s.kept = false
	err := r.tx.Attempt(func() error {
		if err := r.writeRevert(s, &was); err != nil {
			return err
		}

		return r.tx.CheckRevert(s.entity, s.id, &s.before).ErrorOrNil()
	})
	if err != nil {
		return err
	}

	r.noteSizeBefore(s.entries[len(s.entries)-1])
	r.finish(s, &was, existed)

	return nil
}

// settleDraft decides whether a draft with later changes outlasts a step.
func (r *rollback) settleDraft(s *step) {
	if !s.keepsLater {
		return
	}

	s.revert.SettleDraft(r.tx, func() bool {
		return op.Require(objects.Delete.Operation, r.view, objects.DeleteInput{ID: s.id}) == nil
	})
}

// writeRevert makes the changes of a step. was is the state before its entries, if the step withdraws the object.
func (r *rollback) writeRevert(s *step, was *op.EntityState) error {
	revert := s.revert
	if err := r.checkRollbackRules(s); err != nil {
		return err
	}

	// A step without an effect still marks its entries as undone, so it needs a right.
	if !revert.Restores() && !revert.Updates() && !revert.Moves() && !revert.Deletes() {
		if s.before.Ended {
			return r.requireWrite(s, objects.Restore.Operation, objects.RestoreInput{ID: s.id})
		}

		if slices.ContainsFunc(s.entries, func(e *chain.Entry) bool { return changesHolder(e.Action) }) {
			return r.checkReleasedRights(s)
		}

		return r.requireWrite(s, objects.Delete.Operation, objects.DeleteInput{ID: s.id})
	}

	if err := r.checkEnd(s); err != nil {
		return err
	}

	if revert.Restores() && !s.isRestored {
		if err := r.restoreObject(s); err != nil {
			return err
		}
	}

	if revert.Updates() {
		if err := r.updateObject(s); err != nil {
			return err
		}
	}

	deletesInstead := revert.Withdraws() && r.mustDelete(s, was)
	if revert.Moves() && !deletesInstead {
		if err := r.checkReleasedRights(s); err != nil {
			return err
		}

		if err := revert.Move(r.tx); err != nil {
			return r.asRollbackDenied(err)
		}
	}

	if !revert.Deletes() && !deletesInstead {
		return nil
	}

	if err := r.requireWrite(s, objects.Delete.Operation, objects.DeleteInput{ID: s.id}); err != nil {
		return err
	}

	return revert.Delete(r.tx)
}

// checkEnd returns a conflict if a step would end an object that has the later work of others.
func (r *rollback) checkEnd(s *step) error {
	if !s.revert.Deletes() && !s.revert.Withdraws() {
		return nil
	}

	f := r.checkAdditions(s, r.tx.Past(s.base))
	if f == nil && !s.revert.ComparesWhole() && s.keepsLater && !s.before.Ended && !s.revert.IsEmptied() {
		f = s.conflict(changedSinceStart)
	}

	s.kept = f != nil

	return f.ErrorOrNil()
}

func (r *rollback) restoreObject(s *step) error {
	if err := r.requireWrite(s, objects.Restore.Operation, objects.RestoreInput{ID: s.id}); err != nil {
		return err
	}

	return s.revert.Restore(r.tx)
}

func (r *rollback) updateObject(s *step) error {
	// An object that stays deleted is not restored for the write, since its deletion would start a second cascade.
	if s.revert.IsDeleted() && !s.revert.Restores() {
		if err := r.requireWrite(s, objects.Restore.Operation, objects.RestoreInput{ID: s.id}); err != nil {
			return err
		}

		return s.revert.Write(r.tx, false)
	}

	denied := op.Require(objects.Patch.Operation, r.view, objects.PatchInput{ID: s.id, AllData: r.in.AllData})
	if denied == nil {
		return s.revert.Write(r.tx, true)
	}

	if err := r.checkReleasedRights(s); err != nil {
		return s.refusalOfWrite(denied, err)
	}

	return s.revert.Write(r.tx, r.tx.Decide("update", op.Write, s.opTarget()).Allowed)
}

// requireWrite returns an error unless the caller could make a call, or may roll back the step in the other modes.
func (r *rollback) requireWrite(s *step, o *op.Operation, in any) error {
	denied := op.Require(o, r.view, in)
	if denied == nil {
		return nil
	}

	if err := r.checkReleasedRights(s); err != nil {
		return s.refusalOfWrite(denied, err)
	}

	return nil
}

var lacksWrite = fault.Reason("rollback-needs-write", "you cannot make the reverse change yourself, "+
	"so you cannot undo this one; ask a principal that can")

// refusalOfWrite returns the error for a caller that has neither the right to the reverse change nor to a rollback. The
// caller can see the entry, so the object is not reported as missing.
func (t target) refusalOfWrite(direct, released error) error {
	d := decision(direct)
	switch {
	case fault.Is(released, fault.StepUpRequired), fault.Is(released, fault.PermissionDenied):
		return released
	case d.Visible && (d.Frozen || d.DeniedBy != "" || d.Imported != nil), fault.Is(direct, fault.InsufficientScope):
		return direct
	}

	return denial(t.opTarget(), lacksWrite)
}

// checkReleasedRights returns an error unless the caller has the right to the entries of a step in the mode strict.
func (r *rollback) checkReleasedRights(s *step) error {
	for _, e := range s.entries {
		if err := r.checkRights(s.target, e); err != nil {
			return err
		}
	}

	return nil
}

// checkRollbackRules returns an error if a rule denies the action rollback to a writer of the object.
func (r *rollback) checkRollbackRules(s *step) error {
	if !rules.AnyDenies(r.tx) {
		return nil
	}

	d := s.decide(r.view, "rollback", []op.Right{{Target: s.opTarget(), Level: op.Write}})
	if d.DeniedBy == "" && s.before.ScopeID != "" {
		d = decision(r.tx.CheckRules("rollback", op.Scope(s.before.ScopeID)))
	}

	isBound := func(e *chain.Entry) bool { return !r.actsAsOrgOwner(s.target, e) }
	if d.DeniedBy == "" || !slices.ContainsFunc(s.entries, isBound) {
		return nil
	}

	f := fault.New(fault.RollbackDenied, "%s", deniedByRule).With("denied_by", string(d.DeniedBy))

	return &op.AccessDenied{Fault: f, Action: "rollback", Target: s.opTarget(), Decision: d}
}

// checkFileRights returns an error unless the caller may undo a change of a file. The level write allows all of them.
func (r *rollback) checkFileRights(t target, e *chain.Entry) error {
	write := []op.Right{{Target: t.opTarget(), Level: op.Write}}
	if t.decide(r.view, "rollback", write).Allowed && t.mayRead(r.view).Allowed {
		return nil
	}

	err := r.checkRights(t, e)
	if err != nil && r.undoesAgent {
		r.blocked[e] = t
		return nil
	}

	return err
}

// undoesFile reports whether a step counts as the caller's own change of an active file.
func (r *rollback) undoesFile(s *step) bool {
	return r.in.Mode == Fields && s.entity == objects.Past && !s.before.Ended && objects.Granting(r.tx, s.id) != s.id &&
		r.tx.Decide("update", op.Write, s.opTarget()).Allowed
}
