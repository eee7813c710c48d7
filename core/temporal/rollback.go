package temporal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// rollback is the state of one call of Create.
type rollback struct {
	tx   *op.Tx
	in   request
	view *op.View
	// root is the audit entry that the call selects; 0 if it selects a time.
	root uint64
	// contentOnly keeps owners and access rights. It is off if the caller names an entry that changed one.
	contentOnly bool
	visible     func(e *chain.Entry) bool
	steps       []*step
	byID        map[target]*step
	done        []*step
	looks       map[target]*lookback
	// sizes has the results of sizeAt.
	sizes map[uint64]uint64
	// permitted are the entities of which the caller may roll back any entry. It is nil after the planning, since steps change rights.
	permitted map[target]bool
	// undoesAgent is set if the call selects the changes of one of the caller's agents. The rollback then returns its lists even
	// if nothing can be rolled back.
	undoesAgent bool
	// blocked are the entries whose rights are checked before their step, because an earlier step can reopen an environment that an
	// agent has closed, or give the caller the object of a follower.
	blocked map[*chain.Entry]target
	edits   edits
	// lessons are kept from the earlier attempts of the call.
	lessons *lessons
	commands
	cascades
	merges
	lists
	denials
}

// lists are the parts of the outcome.
type lists struct {
	rolledBack, skipped, denied, traces []urn.ID
	rights                              []RightChange
	ranges                              []Range
	reasons                             []Reason
	warnings                            []string
	cascaded                            []urn.ID
	// asWriter has the sequences of the entries that only decideAsWriter or admitTransfer allows.
	asWriter map[uint64]bool
}

// denials has the errors of the denied entries.
type denials struct {
	// first is the error of the first one. refusals are the denials to record in the audit trail.
	first    error
	refusals []*op.AccessDenied
}

// step restores one entity to a revision, which undoes the listed entries, newest first.
type step struct {
	target
	entries       []*chain.Entry
	base          uint64
	before, after op.EntityState
	keptOwner     bool
	// taken is the last fault of a step whose unique values or whose key another object has.
	taken error
	// tooLarge is set once a search for the additions of others has given up, so that it is not repeated.
	tooLarge bool
	// kept reports that the last attempt has failed because of the additions of others.
	kept bool
	// isReferrer marks the restore of an object that a cascade has deleted.
	isReferrer bool
	// isFollower marks a follower of a merge. For a merged draft, original is the step of its original, if the call has one.
	isFollower bool
	original   *step
	fieldStep
}

func execute(tx *op.Tx, in request) (Outcome, error) {
	if in.Mode == Fields {
		tx.MarkBulk()
	}

	r := newRollback(tx, in)
	for {
		err := tx.AttemptOrPreview(in.DryRun, r.run)
		if err == nil {
			return r.outcome(), nil
		}

		next := newRollback(tx, in)
		next.lessons = r.lessons
		next.edits.firstAttempt = r.edits.firstAttempt
		switch {
		case errors.Is(err, errPartOfRequest) && r.edits.firstAttempt == nil:
			next.edits.firstAttempt = r.edits.results
		case errors.Is(err, errRepeat):
			next.lessons.countAttempt(tx)
		default:
			return Outcome{}, err
		}

		r = next
	}
}

func newRollback(tx *op.Tx, in request) *rollback {
	v := tx.View()
	return &rollback{
		tx: tx, in: in, view: v, contentOnly: in.ContentOnly || in.AllData, visible: audit.Visible(v),
		byID: map[target]*step{}, looks: map[target]*lookback{},
		undoesAgent: isOwnAgent(tx, in.ActorID), blocked: map[*chain.Entry]target{}, sizes: map[uint64]uint64{}, permitted: map[target]bool{},
		edits:    edits{objects: map[target]bool{}, ofAgents: map[target]bool{}, results: map[uint64]error{}},
		cascades: cascades{firstRecord: len(tx.Records())}, lessons: newLessons(),
	}
}

func (r *rollback) run() error {
	if err := r.checkAgent(); err != nil {
		return err
	}

	plan := r.planRestore
	switch {
	case r.in.selects():
		plan = r.planSelection
	case r.in.EntryID != "":
		plan = r.planEntries
	}

	if err := plan(); err != nil {
		return err
	}

	if err := r.planCommands(); err != nil {
		return err
	}

	r.permitted = nil
	if r.undoesMerge {
		r.tx.ManyKeys, r.tx.ManyBytes = true, true
	}

	apply := r.applySteps
	if r.in.DryRun && feature.RollbackSelections.Enabled(r.tx) {
		apply = r.previewSteps
	}

	public := r.findPublicAccess()
	if err := apply(); err != nil {
		return err
	}

	if err := r.checkWhole(); err != nil {
		return err
	}

	if err := r.checkCascades(); err != nil {
		return err
	}

	if err := r.checkPublicAccess(public); err != nil {
		return err
	}

	if len(r.rolledBack)+len(r.skipped) == 0 && len(r.denied) > 0 && !r.listsDenials() {
		return r.first
	}

	r.markEndedShares()
	r.record()
	r.restoreGrants()
	r.warnOfLasting()
	r.warnOfCascades()
	r.warnOfHidden()
	if err := r.restoreReferrers(); err != nil {
		return err
	}

	if err := r.applyFollowers(); err != nil {
		return err
	}

	if r.left.root != 0 && !r.in.selects() {
		return r.tooManyEntries(maxEntries)
	}

	if r.in.DryRun { // the pipeline checks the real one
		if f := quota.EnforceStored(r.tx); f != nil {
			return f
		}
	}

	return r.checkPreview()
}

// listsDenials reports whether a partial rollback returns its lists even if it has undone nothing. Otherwise it returns the first error.
func (r *rollback) listsDenials() bool {
	return r.in.DryRun || r.in.isStep() || r.undoesAgent || slices.ContainsFunc(r.steps, func(s *step) bool { return s.kept })
}

// applySteps restores the entities. One can depend on others: a scope can only end after its members,
// and a share can only return after its object. Those that fail are therefore tried again, in reverse
// order, until none succeeds.
func (r *rollback) applySteps() error {
	if r.in.Mode == Fields {
		return r.applyCommands()
	}

	left := r.steps
	for {
		var failed, taken []*step
		var errs []error
		for _, s := range left {
			err := r.apply(s)
			if err == nil {
				continue
			}

			if unique.IsTaken(err) || blob.IsTaken(err) {
				s.taken, taken = err, append(taken, s)
				continue
			}

			if !feature.RollbackSelections.Enabled(r.tx) {
				if err := r.deny(err, s.entries...); err != nil {
					return err
				}
				continue
			}

			failed, errs = append(failed, s), append(errs, err)
		}

		if err := r.exchange(taken); err != nil {
			return err
		}

		if len(failed) == len(left) {
			for i, s := range failed {
				if err := r.deny(errs[i], s.entries...); err != nil {
					return err
				}
			}
			return nil
		}

		slices.Reverse(failed)
		left = failed
	}
}

// apply restores the entity of a step, or returns why it cannot.
func (r *rollback) apply(s *step) error {
	state.Charge(r.tx, stepWork)
	var known bool
	s.before, known = s.entity.Load(r.tx, s.id)
	if !known {
		return op.NotFound()
	}
	if err := r.checkBranch(s); err != nil {
		return err
	}
	past := r.tx.Past(s.base)
	was, existed := s.entity.Load(past, s.id)
	objects.HashWork.Charge(r.tx, 2*loadedSize(&s.before)+loadedSize(&was)) // the result is loaded too
	if !existed && s.before.Ended {
		r.skip(alreadyEnded, s.entries...)
		return nil
	}
	if r.rootIsBack(s) {
		r.skip(alreadyRestored, s.entries...)
		return nil
	}
	s.keepsLater = r.keepsOtherSettings(s, existed && !was.Ended)
	if err := r.checkBlocked(s); err != nil {
		if home, ok := tenancy.Find(r.tx, s.before.ScopeID); existed || !ok || !home.Archived {
			return err
		}
		r.skip(alreadyEnded, s.entries...) // with its environment
		return nil
	}
	ends := !s.before.Ended && (!existed || was.Ended)
	revert := r.reverterOf(s, &was, ends)
	s.kept = false
	err := r.tx.Attempt(func() error {
		if state.IsFinal(r.tx, s.id) {
			return fault.New(fault.Erased, "%s", personal.Final)
		}
		if f := r.checkConflict(s); f != nil && !s.keepsLater {
			return f
		}
		if ends || r.undoesPromotion(s, &was) {
			if f := r.checkAdditions(s, past); f != nil {
				s.kept = true
				return f
			}
		}

		if err := revert(r.tx, s.id, past); err != nil {
			return err
		}

		return r.tx.CheckRevert(s.entity, s.id, &s.before).ErrorOrNil()
	})
	var moot op.NothingToRevert
	switch {
	case errors.As(err, &moot) && len(s.entries) > 0 && existed && equalContent(r.tx, &was, &s.before):
		// An entry that did not change the content is rolled back by recording it. Otherwise it
		// would block a rollback of the changes before it.
	case errors.As(err, &moot):
		r.skip(string(moot), s.entries...)
		return nil
	case err != nil && r.edits.objects[s.target]:
		return err // the error that the same update would get
	case err != nil:
		return r.asRollbackDenied(err)
	}
	r.finish(s, &was, existed)
	return nil
}

// checkBranch returns an error if a call in a branch would change an entity outside of it.
func (r *rollback) checkBranch(s *step) error {
	if branch := r.tx.Branch(); branch != "" && (s.entity != objects.Past || s.before.ScopeID != objects.HomeOf(branch)) {
		return fault.New(fault.RollbackDenied, "%s", objects.OutsideBranch)
	}

	return nil
}

// finish lists a step that has succeeded. was is the state of its entity before its entries, if it existed then.
func (r *rollback) finish(s *step, was *op.EntityState, existed bool) {
	s.after, _ = s.entity.Load(r.tx, s.id)
	s.keptOwner = r.keepsOwner(s) && existed && !sameHolder(was, &s.after)
	for _, e := range s.entries {
		r.rolledBack = append(r.rolledBack, e.ID)
	}

	r.done = append(r.done, s)
}

// reverterOf returns the function that gives the entity of a step the state was. ends reports whether that ends the entity.
func (r *rollback) reverterOf(s *step, was *op.EntityState, ends bool) func(tx *op.Tx, id urn.ID, past state.View) error {
	switch {
	case s.original != nil:
		return s.followOriginal
	case r.undoesEdit(s, ends), r.undoesFile(s):
		return objects.UndoEdit
	case r.mustDelete(s, was):
		return objects.UndoCreation
	case r.keepsOwner(s):
		return s.entity.RevertContent
	case s.holdsContent() && r.isOfWriter(s.entries):
		return objects.UndoTransfer
	case r.in.Mode == Fields && !s.holdsContent():
		return s.revertAsWriter
	}
	return s.entity.Revert
}

// checkConflict returns a fault if the entity was changed by anything other than the entries of the
// step, and the change is still in effect.
func (r *rollback) checkConflict(s *step) *fault.Fault {
	if r.in.Mode == Overwrite || len(s.entries) == 0 || s.original != nil {
		return nil
	}

	view, upto := r.view.View, uint64(newestEntry)
	latest := r.lookback(s.target).latest
	rolledBack := latest != nil && (r.in.Mode != Fields || latest.Revision > s.base)
	if !rolledBack {
		upto = 0
	}

	for i, e := range s.entries {
		if i > 0 && e.Revision == s.entries[i-1].Revision && feature.RollbackSelections.Enabled(r.tx) {
			continue // one command changed it twice
		}

		if i > 0 {
			before := s.entries[i-1].Revision - 1
			view = r.tx.Past(before)
			if rolledBack {
				upto = r.sizeAt(before)
			}
		}

		state.Charge(r.tx, conflictWork)
		alike, f := s.unchangedSince(r.tx, e.Revision, upto, view, r.keepsOwner(s))
		if f != nil {
			return f
		}

		if !alike && r.in.AllData && s.before.Ended {
			return s.conflict(deletedSince)
		}

		if !alike {
			return r.laterChange(s)
		}
	}

	return nil
}

// laterChange returns the conflict of a step whose entity has changed since.
func (r *rollback) laterChange(s *step) *fault.Fault {
	f := s.conflict(fmt.Sprintf(changedSince, s.entity.Name))
	if s.entity != objects.Past || r.in.Mode == Fields || !feature.FieldUndo.Enabled(r.tx) {
		return f
	}

	return f.At(fault.Item{Pointer: "/mode", Code: string(f.Code), Detail: useFields})
}

// conflict returns the fault for a step that would discard later work.
func (s *step) conflict(reason string) *fault.Fault {
	return fault.New(fault.RollbackConflict, "%s", reason).With("entity", s.entity.Name).With("target_id", string(s.id))
}

// skip lists entries that need no rollback. The result stores the reason; see fault.Reason.
func (r *rollback) skip(why string, entries ...*chain.Entry) {
	for _, e := range entries {
		r.skipped = append(r.skipped, e.ID)
		r.reasons = append(r.reasons, Reason{TraceID: e.ID, Code: "skipped", Detail: why})
	}
}

// deny lists entries that cannot be rolled back. Unless the caller asked for a partial rollback or
// a dry run, it returns the error.
func (r *rollback) deny(err error, entries ...*chain.Entry) error {
	f, ok := fault.Of(err)
	if !ok || len(entries) == 0 || !r.in.Partial && !r.in.DryRun {
		return err
	}
	r.first = cmp.Or(r.first, err)
	if refused, ok := errors.AsType[*op.AccessDenied](err); ok {
		r.refusals = append(r.refusals, refused)
	}
	for _, e := range entries {
		r.denied = append(r.denied, e.ID)
		r.edits.results[e.Sequence] = err
		why := Reason{TraceID: e.ID, Code: string(f.Code), Detail: f.Detail}
		if feature.DeniedEntities.Enabled(r.tx) {
			why.Entity, why.TargetID = e.Entity, e.TargetID
		}
		r.reasons = append(r.reasons, why)
	}
	return nil
}
