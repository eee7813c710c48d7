package temporal

import (
	"bytes"
	"errors"
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// In the mode fields, a caller without the right to roll back an entity can undo a change if it could make the reverse
// change itself. The rollback does not repeat the rules of those commands. It runs them on trial, and proceeds only if
// they have the same result.

// maxReverses limits the commands for one step. A principal needs one for each role.
const maxReverses = 40

var noReverse = fault.Reason("rollback-no-reverse",
	"no command that you can run now makes the reverse change; ask an owner or an administrator")

// decideAsWriter decides whether the caller may start the reverse of an entry. Its step makes the full check, since
// earlier steps can change the answer. e may be nil.
func (r *rollback) decideAsWriter(t target, e *chain.Entry) op.Decision {
	if r.in.Mode != Fields || e == nil || e.Entity == op.EntityObject {
		return op.Decision{}
	}

	state.Charge(r.tx, conflictWork)
	t = t.rollbackTarget(r.tx)
	after, existed := t.entity.Load(r.tx.Past(e.Revision), t.id)
	before, _ := t.entity.Load(r.tx.Past(e.Revision-1), t.id)
	if !existed {
		return op.Decision{}
	}

	if e.Operation == invitation.Accept.Name && e.Entity == invitation.Entity && e.ActorID == r.tx.Caller.ID {
		r.admitAsWriter(e) // its step changes nothing, and must not keep the new member from leaving
		return op.Decision{Allowed: true, Visible: true}
	}

	c := t.nextReverse(r.tx, &after, &before)
	if c == nil {
		return op.Decision{}
	}

	_, _, d := c.authorize(r.tx)
	if !d.Allowed {
		return op.Decision{}
	}

	r.admitAsWriter(e)

	return d
}

func (r *rollback) admitAsWriter(e *chain.Entry) {
	if r.asWriter == nil {
		r.asWriter = map[uint64]bool{}
	}

	r.asWriter[e.Sequence] = true
}

// isOfWriter reports whether the caller may undo one of some entries only as a writer.
func (r *rollback) isOfWriter(entries []*chain.Entry) bool {
	return slices.ContainsFunc(entries, func(e *chain.Entry) bool { return r.asWriter[e.Sequence] })
}

// checkReverse returns an error if a step relies on decideAsWriter, and the caller's commands could not replace it.
func (r *rollback) checkReverse(s *step) error {
	if s.holdsContent() || !r.isOfWriter(s.entries) {
		return nil
	}

	var wanted, reached op.EntityState
	past := r.tx.Past(s.base)
	failure := tryAndUndo(r.tx, func() error {
		err := s.revertAsWriter(r.tx, s.id, past)
		wanted, _ = s.entity.Load(r.tx, s.id)

		return err
	})
	if _, moot := errors.AsType[op.NothingToRevert](failure); moot {
		return nil
	}

	if failure != nil {
		wanted, _ = s.entity.Load(past, s.id)
	}

	err := tryAndUndo(r.tx, func() (err error) {
		reached, err = s.runReverse(r.tx, &wanted)
		return err
	})
	if refused, ok := errors.AsType[*op.AccessDenied](err); ok && refused.Decision.DeniedBy != "" {
		return r.asRollbackDenied(err)
	}

	_, isDenied := errors.AsType[*op.AccessDenied](err)
	switch {
	case failure != nil && !isDenied:
		return r.asRollbackDenied(failure)
	case err == nil && isSameResult(&reached, &wanted):
		return nil
	case fault.Is(err, fault.StepUpRequired):
		return err
	}

	return denial(s.opTarget(), noReverse) // the texts of commands can change, so a result must not store them
}

// runReverse runs commands until the entity of a step has a state, or they make no progress. It returns the last state.
func (s *step) runReverse(tx *op.Tx, wanted *op.EntityState) (op.EntityState, error) {
	now := s.before
	for range maxReverses {
		c := s.nextReverse(tx, &now, wanted)
		if c == nil {
			break
		}

		if _, err := c.run(tx); err != nil {
			return now, err
		}

		if s.entity.Name == tuple.Entity { // an equal tuple has another ID
			return *wanted, nil
		}

		before := now
		now, _ = s.entity.Load(tx, s.id)
		if isSameResult(&now, wanted) || isSameResult(&now, &before) {
			break
		}
	}

	return now, nil
}

// isSameResult reports whether two states have the same content. Empty metadata count as absent.
func isSameResult(a, b *op.EntityState) bool {
	if a.Ended != b.Ended {
		return false
	}

	x := membersOf(a.Content)
	y := membersOf(b.Content)
	if x == nil {
		return bytes.Equal(contentOf(a), contentOf(b))
	}

	for _, all := range [...]map[string]op.JSON{x, y} {
		if string(all["metadata"]) == "{}" {
			delete(all, "metadata")
		}
	}

	return len(patchBetween(x, y, nil)) == 0
}

var ownerIsOffered = fault.Reason("rollback-owner-offered", "an owner who left returns as an offer, and the "+
	"successor must stay an owner until it is accepted; undo with partial and split now, and again after that")

// revertAsWriter is op.Entity.Revert in the mode fields, for entities other than objects.
func (s *step) revertAsWriter(tx *op.Tx, id urn.ID, past state.View) error {
	revert := s.entity.Revert
	switch {
	case s.entity.Name == unique.Entity:
		return unique.Restore(tx, id, past)
	case s.entity.Name == tenancy.EntityProjection:
		return s.revertShare(tx, past)
	case s.keepsLater:
		return s.revertSettings(tx)
	case s.entity.Name == tenancy.EntityMembership:
		revert = tenancy.UndoMembership
	}

	err := revert(tx, id, past)
	if tenancy.LacksAcceptedOwner(err) { // the offer is undone with the command, so waiting would not help
		return fault.New(fault.SoleOwner, "%s", ownerIsOffered)
	}

	return err
}
