package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/objects/unique"
)

// applyCommands is applySteps for the mode fields. If a step fails, its commands stay, and the attempt is repeated
// without them unless they have changed nothing else.
func (r *rollback) applyCommands() error {
	failed, err := r.applyInTurns(r.steps)
	if err != nil {
		return err
	}

	failed, err = r.applyTogether(failed)
	if err != nil {
		return err
	}

	var refused []*command
	mustRepeat := false
	for _, s := range failed {
		stay := s.commandsToKeep()
		mustRepeat = mustRepeat || len(stay) < len(s.commands)
		for _, c := range stay {
			if c.refusal == nil {
				c.refusal = &refusal{s.target, s.failure}
				r.lessons.refused[c.key] = c.refusal
				refused = append(refused, c)
			}
		}
	}

	for _, c := range refused {
		if err := r.denyCommand(c); err != nil {
			return err
		}

		mustRepeat = mustRepeat || !r.failsAlone(c)
	}

	if mustRepeat {
		return errRepeat
	}

	return nil
}

// failsAlone reports whether a refused command has no effect on the rest of the attempt.
func (r *rollback) failsAlone(c *command) bool {
	return !c.hasReferrers && !slices.ContainsFunc(c.changes, func(change selectedChange) bool {
		s := r.byID[change.target]
		staysPartly := slices.ContainsFunc(s.commands, func(other *command) bool { return other.refusal == nil })

		return s.failure == nil || staysPartly
	})
}

// commandsToKeep returns the commands without which a failed step may succeed.
func (s *step) commandsToKeep() []*command {
	oldest := s.commands[len(s.commands)-1:]
	if s.kept { // only the end of the entity has failed
		return oldest
	}

	if first := slices.IndexFunc(s.commands, func(c *command) bool { return c.isAhead }); first > 0 {
		return s.commands[first:]
	}

	return s.commands
}

// applyInTurns applies some steps, and returns those that fail. One can depend on others, so they are tried again, in
// reverse order, until none succeeds.
func (r *rollback) applyInTurns(left []*step) (failed []*step, _ error) {
	for {
		failed = nil
		for _, s := range left {
			s.failure = r.applyInGroup(s)
			if _, isFault := fault.Of(s.failure); s.failure != nil && (!isFault || r.tx.Outdated) {
				return nil, s.failure
			}

			if s.failure != nil {
				failed = append(failed, s)
			}
		}

		if len(failed) == len(left) {
			return failed, nil
		}

		slices.Reverse(failed)
		left = failed
	}
}

// applyInGroup applies a step, and gives its group to the audit entries that it has added.
func (r *rollback) applyInGroup(s *step) error {
	first := len(r.tx.Records())
	apply := r.apply
	if s.revert != nil {
		apply = r.applyRevert
	}

	if err := apply(s); err != nil {
		return err
	}

	records := r.tx.Records()[first:]
	for i := range records {
		records[i].Metadata = append(records[i].Metadata, s.groupFacts()...)
	}

	return nil
}

// applyTogether applies failed steps that may block each other in any order, as with exchanged unique values or
// references in a cycle. It returns the steps that still fail.
func (r *rollback) applyTogether(failed []*step) ([]*step, error) {
	possible := slices.DeleteFunc(slices.Clone(failed), func(s *step) bool { return !s.mayWaitForOthers() })
	for n := 0; n < maxExchanges && len(possible) > 1; n++ {
		before := r.lists
		done := r.done
		failures := make([]error, len(possible))
		for i, s := range possible {
			failures[i] = s.failure
		}

		var left []*step
		err := r.tx.Attempt(func() (err error) {
			r.release(possible)
			left, err = r.applyInTurns(possible)
			if err == nil && len(left) > 0 {
				return errExchange
			}

			return err
		})
		if err == nil {
			break
		}

		if len(left) == 0 {
			return nil, err
		}

		r.lists = before
		r.done = done
		for i, s := range possible {
			s.failure = failures[i]
			s.isRestored = false
		}

		possible = slices.DeleteFunc(possible, func(s *step) bool { return slices.Contains(left, s) })
	}

	return slices.DeleteFunc(failed, func(s *step) bool { return s.failure == nil }), nil
}

// mayWaitForOthers reports whether a step has failed for a constraint or a reference.
func (s *step) mayWaitForOthers() bool {
	return fault.Is(s.failure, fault.AlreadyExists) || fault.Is(s.failure, fault.PreconditionFailed) ||
		fault.Is(s.failure, fault.ValidationFailed)
}

// release ends all that the entities of some steps hold against each other, and restores those that are deleted.
func (r *rollback) release(steps []*step) {
	for _, s := range steps {
		if s.revert == nil {
			blob.Release(r.tx, s.id)
			continue
		}

		if s.revert.Updates() || s.revert.Deletes() {
			unique.Release(r.tx, s.id)
		}

		if s.revert.Deletes() {
			references.Release(r.tx, s.id)
		}
	}

	for _, s := range steps {
		if s.revert != nil && s.revert.Restores() && s.revert.Updates() {
			s.isRestored = r.tx.Attempt(func() error { return r.restoreObject(s) }) == nil
		}
	}
}
