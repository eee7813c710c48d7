package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A step that deletes an object starts a cascade. The outcome names its referrers, and the step fails if one of them
// has changes that the call keeps.

// maxCascaded is the number of referrers that an outcome names.
const maxCascaded = 1000

var (
	referrersFollow = fault.Reason("rollback-cascades",
		"the rollback deletes an object to which others refer with on_delete cascade, so those are deleted too")
	hiddenMayFollow = fault.Reason("rollback-cascades-hidden", "a contract has a reference with on_delete cascade to "+
		"the type of an object that the rollback deletes, so it may also delete referrers that you cannot read")
	tooManyFollow = fault.Reason("rollback-cascades-more",
		"the cascade deletes more objects than the 1,000 that are named")
	referrerIsKept = fault.Reason("referrer-kept", "an object that refers to it with on_delete cascade has changes that "+
		"stay, and would be deleted with it; delete that referrer first, or delete the object")
)

// deletes reports whether a step that is done has deleted an object.
func (s *step) deletes() bool { return s.entity == objects.Past && s.after.Ended && !s.before.Ended }

// checkCascades lists the referrers that the deletions of the steps delete. It returns errRepeat if a step must fail.
func (r *rollback) checkCascades() error {
	if !feature.RollbackEffects.Enabled(r.tx) {
		return nil
	}

	var repeat error
	for _, s := range r.done {
		if !s.deletes() {
			continue
		}

		referrers, isKept, err := r.referrersOf(s)
		if err != nil {
			return err
		}

		if isKept {
			r.lessons.kept[s.target] = referrerIsKept
			repeat = errRepeat
		}

		for _, h := range referrers {
			r.addCascaded(h.ID)
		}
	}

	return repeat
}

// referrersOf returns the first referrers that the deletion by a step deletes, and whether one of them must be kept.
func (r *rollback) referrersOf(s *step) (referrers []*objects.Header, isKept bool, _ error) {
	referrers, more, err := references.Preview{}.Ask(r.tx, s.id, maxCascaded+1)
	if err != nil || len(referrers) == 0 || r.in.Mode == Overwrite || len(s.entries) == 0 {
		return referrers, false, err
	}

	// In the mode fields, all later work stays. Otherwise a call keeps the referrers that it denies, and an earlier one of
	// its steps has denied those that others have changed.
	oldest := s.entries[len(s.entries)-1]
	search := &op.AdditionSearch{Tx: r.tx, Before: r.tx.Past(oldest.Revision), MaxWork: r.tx.Work() + maxAdditionWork}
	if r.in.Mode != Fields {
		search.Creator = oldest.ActorID
	}

	comparesWork := r.in.Mode == Fields || r.in.isStep()
	keeps := func(h *objects.Header) bool {
		state.Charge(r.tx, len(r.reasons))
		isDenied := slices.ContainsFunc(r.reasons, func(why Reason) bool { return why.TargetID == h.ID })

		return isDenied || (comparesWork && h.IsWorkOfOthers(search) && !r.isBackAt(h.ID, oldest.Revision))
	}

	return referrers, (more && r.in.Mode == Fields && !s.undoesRollback()) || slices.ContainsFunc(referrers, keeps), nil
}

// isBackAt reports whether this call and earlier rollbacks have undone all changes of an object after a revision.
func (r *rollback) isBackAt(id urn.ID, revision uint64) bool {
	t := target{objects.Past, id}
	var view state.View = r.tx
	upto := uint64(newestEntry)
	if s := r.byID[t]; s != nil && slices.Contains(r.done, s) && !s.keepsLater {
		if s.base <= revision {
			return true
		}

		view = r.tx.Past(s.base)
		upto = r.sizeAt(s.base)
	}

	state.Charge(r.tx, conflictWork)
	alike, _ := t.unchangedSince(r.tx, revision, upto, view, true) // too many rollbacks count as a change

	return alike
}

// undoesRollback reports whether the oldest entry of a step is a rollback or a restore.
func (s *step) undoesRollback() bool { return s.entries[len(s.entries)-1].Action == actionRollback }

const actionRollback = "rollback"

func (r *rollback) addCascaded(id urn.ID) {
	state.Charge(r.tx, len(r.cascaded))
	switch {
	case slices.Contains(r.cascaded, id):
	case len(r.cascaded) == maxCascaded:
		r.warn(tooManyFollow)
	default:
		r.cascaded = append(r.cascaded, id)
	}
}

// cascadesFurther reports whether the call deletes a referrer that has changed after the revision of a dry run, which
// may not have named it.
func (r *rollback) cascadesFurther(previewed uint64) bool {
	return slices.ContainsFunc(r.cascaded, func(id urn.ID) bool {
		state.Charge(r.tx, conflictWork)
		return !target{objects.Past, id}.unchangedContent(r.tx.Past(previewed), r.tx)
	})
}

// warnOfCascades adds the warnings for the steps that have deleted an object.
func (r *rollback) warnOfCascades() {
	cascades := func(s *step) bool { return s.deletes() && references.Preview{}.Cascades(r.tx.View(), s.id) }
	if len(r.cascaded) > 0 || slices.ContainsFunc(r.done, cascades) {
		r.warnings = append(r.warnings, referrersFollow)
	}

	if r.in.Mode != Fields {
		return
	}

	type kind struct {
		typ string
		org urn.ID
	}
	examined := map[kind]bool{}
	for _, s := range r.done {
		k := kind{s.after.Type, s.after.OrgID}
		if !s.deletes() || s.after.ScopeID != "" || examined[k] {
			continue
		}

		examined[k] = true
		if references.MayCascade(r.tx, k.typ, k.org) {
			r.warn(hiddenMayFollow)
		}
	}
}
