package temporal

import (
	"errors"

	"github.com/weir-store/weir/core/fieldundo"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// settings returns the declaration by which single settings of the entity can be undone, if it has one.
func (t target) settings(v state.View) (fieldundo.Entity, bool) {
	for declared := range op.Declared[fieldundo.Entity](v) {
		if declared.Name == t.entity.Name {
			return declared, true
		}
	}

	return fieldundo.Entity{}, false
}

// keepsOtherSettings reports whether a step undoes single settings, because its entity was changed later. The end of an
// entity would discard those changes, so wasActive must hold for the state before the step's entries.
func (r *rollback) keepsOtherSettings(s *step, wasActive bool) bool {
	if r.in.Mode != Fields || s.isFollower {
		return false
	}

	declared, ok := s.settings(r.tx)

	return ok && (wasActive || declared.HasDefaults) && r.checkConflict(s) != nil
}

// revertSettings undoes the commands of a step one by one, since others may have made changes between them.
func (s *step) revertSettings(tx *op.Tx) (result error) {
	declared, _ := s.settings(tx)
	for i, e := range s.entries {
		if i > 0 && e.Revision == s.entries[i-1].Revision {
			continue
		}

		state.Charge(tx, stepWork)
		err := declared.Revert(tx, s.id, tx.Past(e.Revision-1), tx.Past(e.Revision))
		if _, moot := errors.AsType[op.NothingToRevert](err); err != nil && !moot {
			return err
		}

		if i == 0 || err == nil {
			result = err
		}
	}

	return result
}
