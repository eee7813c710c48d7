package rotation

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
)

// Follow adapts the rotation to a change of its secret, or refuses the change.
func Follow(tx *op.Tx, before, after *secrets.Row) error {
	current, _ := secrets.Find(tx, after.ID) // a command can store a secret several times
	r := open(tx, current)
	if before != nil && before.Acceptances != after.Acceptances {
		r.reset()
		return nil
	}
	if r.State == Idle {
		r.save()
		return nil
	}
	candidate, was, is := r.candidate(), settingsOf(before), settingsOf(after)
	rotated, otherSlots := before.ActiveVersion != after.ActiveVersion, !slices.Equal(was.Slots, is.Slots)
	switch {
	case rotated && candidate != nil && r.State == Running:
		return r.wrongState("a worker may be changing the external system, so wait for it, or end the rotation with secret.fail first")
	case rotated:
		if candidate != nil {
			candidate.Supersede(tx)
		}
		r.Reported = ""
		r.end(Idle)
	case otherSlots && candidate != nil:
		return r.wrongState("its candidate belongs to one of the slots, so finish the rotation or use secret.rotate before you change them")
	case r.State == Unknown:
		r.save()
	case candidate == nil && r.Version <= current.NewestVersion:
		r.fail(Unknown, "candidate_compromised")
	case !after.Archived && before.OwnerID == after.OwnerID && was.Queue == is.Queue && before.RotationIn == after.RotationIn && !otherSlots:
		r.save()
	case candidate != nil || r.Probe:
		r.fail(Unknown, "secret_changed")
	default:
		r.fail(Unchanged, "secret_changed")
	}
	return nil
}

// reset discards the rotation of a previous owner, which knows its candidate. The value stays readable as a superseded version,
// because the external system may have it.
func (r *rotation) reset() {
	if v := r.candidate(); v != nil {
		v.Supersede(r.tx)
	}
	last := r.JobID
	r.row = row{SecretID: r.SecretID, State: Idle}
	r.save()
	if last != "" {
		job.Stop(r.tx, last)
	}
}
