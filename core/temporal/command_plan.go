package temporal

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// errRepeat undoes an attempt that has added to the lessons of its call.
var errRepeat = errors.New("temporal: a part of the rollback must stay")

// lessons are the failures that the earlier attempts of a call have found.
type lessons struct {
	refused map[commandKey]*refusal
	// kept has the reason for each entity that must not end.
	kept map[target]string
	// attempts counts the undone attempts, and firstWork is the work after the first one.
	attempts  int
	firstWork int64
	// isLast reports that no further attempt fits into the call.
	isLast bool
}

func newLessons() *lessons {
	return &lessons{refused: map[commandKey]*refusal{}, kept: map[target]string{}}
}

// maxAttempts limits the attempts of a call that fail because of their predecessors.
const maxAttempts = 12

func (l *lessons) countAttempt(tx *op.Tx) {
	l.attempts++
	if l.attempts == 1 {
		l.firstWork = tx.Work()
	}

	l.isLast = l.attempts >= maxAttempts || tx.Work()+l.firstWork > 7*state.Budget/4
}

var (
	restStays = fault.Reason("command-stays", "another change of the same command cannot be undone, and a command is "+
		"undone whole; use split to undo the parts that can be")
	restIsOutside = fault.Reason("command-outside", "the command has also changed records outside of the scope, and a "+
		"command is undone whole; omit scope_id, or use split")
	commandTooLarge = fault.Reason("command-too-large", "the command has changed more records than one call can undo; "+
		"use split to undo it in steps")
	tooManyAttempts = fault.Reason("command-dependent", "too many of the selected commands depend on others that cannot "+
		"be undone; solve the other conflicts, or select fewer changes")
	undoneAgain = fault.Reason("rollback-undone-again", "the rollback has redone a change, which a later rollback may "+
		"have undone again; undo the later one first")
	partsOverlap = fault.Reason("command-overlaps", "the batch has changed one object both in a row or a rollback, and "+
		"in another operation; use split")
	someUnchecked = fault.Reason("rollback-unchecked", "some changes can be undone only after an earlier step of this "+
		"rollback, so the dry run lists them without checking them")
)

// planCommands makes the steps for the commands that can be undone, and denies the others.
func (r *rollback) planCommands() error {
	if len(r.planned) == 0 {
		return nil
	}

	r.tx.ManyKeys = true
	r.refuseIncomplete()
	r.refuseOverlaps()
	for _, c := range r.planned {
		r.findChangesInEffect(c)
	}

	r.skipEnded()
	r.addCascadedDeletions()
	if err := r.planReverts(); err != nil {
		return err
	}

	for _, c := range r.planned {
		if err := r.planCommand(c); err != nil {
			return err
		}
	}

	if len(r.steps) > maxInCommand {
		return r.tooManyEntries(maxInCommand)
	}

	r.groupSteps()

	return nil
}

// refuseIncomplete refuses the commands of which the selection has only a part, and marks the unchecked ones.
func (r *rollback) refuseIncomplete() {
	s := r.in.Commands
	if s == nil {
		return
	}

	each := func(sequences []uint64, fn func(c *command, e *chain.Entry)) {
		for _, sequence := range sequences {
			state.Charge(r.tx, entryWork)
			e := state.OrZero(audit.EntryAt(r.tx, sequence))
			if c := r.byKey[keyOf(e, r.in.Split)]; c != nil {
				fn(c, e)
			}
		}
	}
	refuse := func(c *command, code fault.Code, reason string) {
		c.refusal = &refusal{err: fault.New(code, "%s", reason)}
	}

	each(s.Outside, func(c *command, _ *chain.Entry) { refuse(c, fault.RollbackConflict, restIsOutside) })
	each(s.TooLarge, func(c *command, _ *chain.Entry) { refuse(c, fault.LimitExceeded, commandTooLarge) })
	each(s.Unchecked, func(c *command, _ *chain.Entry) { c.isUnchecked = r.in.DryRun })
}

// refuseOverlaps refuses the parts of one command that share an entity, since each would revert the changes of both.
func (r *rollback) refuseOverlaps() {
	newer := map[target]*command{}
	for _, c := range r.planned {
		for _, change := range c.changes {
			if other := newer[change.target]; other != nil && other != c && other.key.revision == c.key.revision {
				c.refusal = &refusal{err: fault.New(fault.RollbackConflict, "%s", partsOverlap)}
				other.refusal = c.refusal
			}

			newer[change.target] = c
		}
	}
}

// findChangesInEffect skips the changes of a command that are undone already, and refuses it for an obstacle of the
// rest.
func (r *rollback) findChangesInEffect(c *command) {
	if !slices.ContainsFunc(c.changes, func(change selectedChange) bool { return !change.isFinal }) {
		for _, change := range c.changes {
			r.skipFinal(change.obstacle, change.Entry)
		}

		c.changes = nil
	}

	if !c.isUnchecked {
		c.changes = slices.DeleteFunc(c.changes, func(change selectedChange) bool { return r.isUndone(c, change) })
	}

	if c.refusal == nil {
		c.refusal = r.lessons.refused[c.key]
	}

	for _, change := range c.changes {
		if change.obstacle != nil && c.refusal == nil {
			c.refusal = &refusal{change.target, change.obstacle}
		}
	}

	if r.lessons.isLast && c.refusal == nil {
		c.refusal = &refusal{err: fault.New(fault.LimitExceeded, "%s", tooManyAttempts)}
	}

	for _, change := range c.changes {
		if c.refusal == nil {
			r.lookback(change.target).undo(change.Sequence)
		}
	}
}

// isUndone reports whether an earlier rollback has undone a change, and then lists it as skipped.
func (r *rollback) isUndone(c *command, change selectedChange) bool {
	if change.isFinal {
		return false
	}

	by, f := r.lookback(change.target).undoneBy(r.tx, change.Sequence, change.Action)
	if f != nil && c.refusal == nil {
		c.refusal = &refusal{change.target, f}
	}

	if by == nil {
		if c.refusal == nil && r.lookback(change.target).mayUndoTwice(r.tx, change.Sequence) {
			c.refusal = &refusal{change.target, (&step{target: change.target}).conflict(undoneAgain)}
		}

		return false
	}

	if c.isListed(r) {
		r.skipUndone(change.Entry, by)
	}

	// As in the other modes, a repeated call restores the referrers that are left.
	if r.takesCommands() && change.obstacle == nil && r.mayHaveReferrers(change.Entry) {
		r.roots = append(r.roots, change.Entry)
	}

	return true
}

// isListed reports whether the outcome names a command that the call does not undo. A dry run marks nothing as undone,
// so its later calls leave out all that it has taken ahead.
func (c *command) isListed(r *rollback) bool { return !c.isAhead || r.in.DryRun }

// skipEnded skips the changes of the objects whose creation is selected, and which another change has deleted.
func (r *rollback) skipEnded() {
	created := map[target]bool{}
	deleted := map[target]bool{}
	for _, c := range r.planned {
		for _, change := range c.changes {
			created[change.target] = created[change.target] || (change.Action == "create" && c.refusal == nil)
			deleted[change.target] = deleted[change.target] || change.Action == "delete" || change.Action == actionRollback
		}
	}

	hasEnded := func(t target) bool {
		if t.entity != objects.Past || !created[t] {
			return false
		}

		h := state.OrZero(objects.Find(r.tx, t.id))

		return h.ErasedAt != 0 || (h.Lifecycle != objects.Active && !deleted[t])
	}

	for _, c := range r.planned {
		// A deleted object can return, so it must not keep one side of a transfer whose other side is undone.
		changesOthers := slices.ContainsFunc(c.changes, func(change selectedChange) bool {
			return change.target.entity == objects.Past && change.Action != "create" && !hasEnded(change.target)
		})
		c.changes = slices.DeleteFunc(c.changes, func(change selectedChange) bool {
			skips := !c.isUnchecked && hasEnded(change.target) && (!changesOthers || change.Action == "create")
			if skips && c.isListed(r) {
				r.skip(alreadyEnded, change.Entry)
			}

			return skips
		})
	}
}

// planCommand adds the changes of a command to the steps of their entities, or lists them as denied.
func (r *rollback) planCommand(c *command) error {
	if c.refusal != nil {
		return r.denyCommand(c)
	}

	for _, change := range c.changes {
		if c.isUnchecked {
			r.rolledBack = append(r.rolledBack, change.ID)
			r.warn(someUnchecked)

			continue
		}

		if r.takesCommands() && r.mayHaveReferrers(change.Entry) {
			r.roots = append(r.roots, change.Entry)
		}

		s := r.addEntry(change.target, change.Entry)
		if !s.isFollower {
			s.revert = r.reverts[s.id]
		}

		if len(s.commands) == 0 || s.commands[len(s.commands)-1] != c {
			s.commands = append(s.commands, c)
		}
	}

	return nil
}

// denyCommand lists all changes of a refused command, beginning with those that cannot be undone.
func (r *rollback) denyCommand(c *command) error {
	if !c.isListed(r) {
		return nil
	}

	var culprits, others []*chain.Entry
	for _, change := range c.changes {
		if change.target == c.refusal.culprit || c.refusal.culprit == (target{}) {
			culprits = append(culprits, change.Entry)
		} else {
			others = append(others, change.Entry)
		}
	}

	if len(culprits) == 0 {
		culprits = others
		others = nil
	}

	if len(culprits) == 0 {
		return nil
	}

	if err := r.deny(c.refusal.err, culprits...); err != nil || len(others) == 0 {
		return err
	}

	return r.deny(fault.New(fault.RollbackConflict, "%s", restStays), others...)
}
