package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// fieldStep is the part of a step for the mode fields.
type fieldStep struct {
	// commands are the commands of its entries, newest first.
	commands []*command
	// group is the number of the set of steps that these connect; 0 in other modes.
	group int
	// failure is the error of its last attempt.
	failure error
	// revert is set for an object that is not a file. isRestored reports that its restore has run before the step.
	revert     *objects.Revert
	isRestored bool
	// keepsLater and keptHidden are for reversal.KeptLater and reversal.KeptHidden.
	keepsLater, keptHidden bool
}

var (
	fieldChanged = fault.Reason("field-changed", "a field of the change was changed again later; undo the later change "+
		"first, or set the field yourself")
	standingChanged = fault.Reason("object-moved", "the object was deleted, restored, transferred or promoted later; "+
		"undo that first")
	changedSinceStart = fault.Reason("object-changed-since", "the object was changed later, and would end with these "+
		"changes; undo them first, or delete the object")
	partlyHidden = fault.Reason("field-partly-hidden", "the change has replaced a list or an object with parts that are "+
		"hidden from you; ask a principal that reads all fields")
	tooManyVersions = fault.Reason("field-too-many-versions", "the object has too many later versions to find out "+
		"whether the field was set since; reverse the change with object.modify")
	revertTooLarge = fault.Reason("field-too-large", "the earlier values and the later changes together would make the "+
		"content too large; remove fields first")
	needsHistory = fault.Reason("rollback-needs-history", "the mode fields compares the versions of the object, which "+
		"you or your key cannot read; ask a principal that can")
	hiddenStay = fault.Reason("rollback-hidden-stay", "some fields are hidden from you, so any changes of them stay; a "+
		"principal that reads all fields can undo this rollback, and then repeat it")
	hiddenWereKept = fault.Reason("rollback-hidden-kept", "an earlier rollback of some skipped changes left out the "+
		"fields that were hidden from its caller; to revert those too, undo that rollback, and repeat this one")
)

// obstacles has the reason for each objects.Obstacle.
var obstacles = [...]string{
	objects.FieldChanged:      fieldChanged,
	objects.StandingChanged:   standingChanged,
	objects.ChangedSinceStart: changedSinceStart,
	objects.PartlyHidden:      partlyHidden,
	objects.TooManyVersions:   tooManyVersions,
	objects.TooLarge:          revertTooLarge,
}

// admitObject is admit for an object or a file.
func (r *rollback) admitObject(t target, e *chain.Entry) error {
	h, ok := objects.Find(r.tx, t.id)
	if !ok {
		return op.NotFound()
	}

	if h.IsFile() {
		return r.checkFileRights(t, e)
	}

	if applies, err := r.admitTransfer(t, e); applies {
		return err
	}

	err, known := r.comparable[t.id]
	if known {
		return err
	}

	if r.comparable == nil {
		r.comparable = map[urn.ID]error{}
		r.reverts = map[urn.ID]*objects.Revert{}
	}

	err = r.checkComparable(t, h, e)
	r.comparable[t.id] = err
	if err == nil {
		r.reverts[t.id] = objects.NewRevert(r.view, h)
		r.reverts[t.id].KeepsOwner = r.contentOnly
	}

	return err
}

// checkComparable returns an error unless the caller may learn whether the changes of an object conflict. It must read
// the object, or have a right that released rollbacks grant without that.
func (r *rollback) checkComparable(t target, h *objects.Header, e *chain.Entry) error {
	if h.ErasedAt != 0 || state.IsFinal(r.tx, t.id) {
		return fault.New(fault.Erased, "%s", personal.Final)
	}

	if objects.MayRead(r.view, t.id) || r.in.AllData || r.actsAsOrgOwner(t, e) {
		return nil
	}

	if partOf(e) == mergedObject && t.isHandedOver(r.view) { // it has the content that the caller has reviewed
		return nil
	}

	// No principal but its owner reads a deleted object, and an agent can have closed the environment of one.
	isOutOfReach := h.Lifecycle != objects.Active || h.HomeID != ""
	mayReturn := r.undoesAgent || r.tx.Decide("restore", op.Admin, t.opTarget()).Allowed
	if isOutOfReach && mayReturn && objects.HasReadScope(r.view, t.id) {
		return nil
	}

	return denial(t.opTarget(), needsHistory)
}

// actsAsOrgOwner reports whether the caller may undo an entry as an owner of the organization of its object.
func (r *rollback) actsAsOrgOwner(t target, e *chain.Entry) bool {
	return (r.contentOnly || partOf(e) != "" || r.isOwnContentRollback(e)) && t.asOrgOwner(r.view).Allowed
}

// isOwnContentRollback reports whether the mode fields undoes a rollback by the caller that has kept the owner. That
// needs no content_only, so an owner of an organization can undo it like any other request.
func (r *rollback) isOwnContentRollback(e *chain.Entry) bool {
	return r.in.Mode == Fields && e != nil && isRollback(e) && e.ActorID == r.tx.Caller.Actor() &&
		r.changedContent(e.Sequence)
}

// planReverts refuses the commands whose changes of objects conflict with later ones.
func (r *rollback) planReverts() error {
	var commands []*command
	var changes [][]objects.RevertedChange
	var targets [][]target
	for _, c := range r.planned {
		if c.refusal != nil || c.isUnchecked {
			continue
		}

		if own, of := r.revertedChanges(c); len(own) > 0 {
			commands = append(commands, c)
			changes = append(changes, own)
			targets = append(targets, of)
		}
	}

	plan, err := objects.PlanReverts(r.tx, changes)
	if err != nil {
		return err
	}

	for i, c := range commands {
		blocked := plan.Blocked[i]
		if blocked.Obstacle == objects.NoObstacle {
			continue
		}

		t := targets[i][blocked.Change]
		f := (&step{target: t}).conflict(obstacles[blocked.Obstacle])
		if !r.in.Partial && !r.in.DryRun && !c.isAhead && objects.MayRead(r.view, t.id) {
			return plan.WithPaths(i, f)
		}

		c.refusal = &refusal{t, f}
		r.lessons.refused[c.key] = c.refusal
		if c.undoesRollback() || c.hasReferrers { // the rest of the plan has assumed that the command is undone
			err = errRepeat
		}
	}

	return err
}

func (c *command) undoesRollback() bool {
	return slices.ContainsFunc(c.changes, func(change selectedChange) bool { return isRollback(change.Entry) })
}

// revertedChanges returns the effects of a command on the objects that are undone by field, and these objects.
func (r *rollback) revertedChanges(c *command) (changes []objects.RevertedChange, targets []target) {
	entries := map[target][]*chain.Entry{}
	for _, change := range c.changes {
		t := change.target
		if r.reverts[t.id] == nil || t.entity != objects.Past {
			continue
		}

		if entries[t] == nil {
			targets = append(targets, t)
		}

		entries[t] = append(entries[t], change.Entry)
	}

	for _, t := range targets {
		promotes := slices.ContainsFunc(entries[t], func(e *chain.Entry) bool { return partOf(e) == mergedObject })
		keepsHolder := r.contentOnly && !promotes
		if earlier := r.lookback(t).newestOfAll(r.tx); earlier != nil {
			r.reverts[t.id].WasSettled = earlier.Settled
		}

		changes = append(changes, changeIn(r.tx, r.readPast, r.reverts[t.id], entries[t], keepsHolder))
	}

	return changes, targets
}

// pastReader calls read with the state at an earlier revision.
type pastReader func(revision uint64, read func(state.View))

// changeIn returns the effect of one command on an object, given its entries about it.
func changeIn(
	v state.View, past pastReader, revert *objects.Revert, entries []*chain.Entry, keepsHolder bool,
) objects.RevertedChange {
	e := entries[0]
	isUpdate := len(entries) == 1 && e.Action == "update" && fact(e, objects.FactOriginal) == ""
	if number := numberFact(e, "before_version"); isUpdate && number != 0 { // saves the reads of the past
		return revert.Update(v, e.Revision, number, numberFact(e, "after_version"))
	}

	state.Charge(v, conflictWork)
	var before, after *objects.Header
	past(e.Revision-1, func(then state.View) {
		if h, existed := objects.Find(then, e.TargetID); existed {
			before = h
		}
	})
	past(e.Revision, func(then state.View) { after, _ = objects.Find(then, e.TargetID) })

	return revert.Change(v, e.Revision, before, after, keepsHolder)
}

// warnOfHidden warns if a step may have left changes at hidden paths. It depends only on the rules.
func (r *rollback) warnOfHidden() {
	if slices.ContainsFunc(r.done, func(s *step) bool { return s.keptHidden }) {
		r.warn(hiddenStay)
	}
}

// mayKeepHidden reports whether the entries of a step can have changed paths that are hidden from the caller. The
// changes of the caller and its agents cannot if the paths were hidden from it then.
func (r *rollback) mayKeepHidden(s *step) bool {
	if !s.revert.IsMasked() {
		return false
	}

	return slices.ContainsFunc(s.entries, func(e *chain.Entry) bool {
		if e.ActorID != r.tx.Caller.Actor() && urn.ID(fact(e, op.FactOnBehalfOf)) != r.tx.Caller.Actor() {
			return true
		}

		state.Charge(r.tx, conflictWork)
		then := *r.view
		then.View = r.tx.Past(e.Revision - 1)
		then.Now = then.View

		id := s.id
		if e.Action == "create" { // only a draft has an earlier state
			id = urn.ID(fact(e, objects.FactOriginal))
		}

		return id != "" && !s.revert.HidesOnly(then.MaskFor("update", id))
	})
}
