package rotation

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// dueDeadline has the ID of a secret.
	dueDeadline = "secret_rotation"
	// planDeadline continues the pass that sets the deadlines of all secrets, planBatch at a time.
	planDeadline = "secret_rotation_plan"
	planBatch    = 200
)

var (
	_ = op.NewDeadline(secrets.Ops, op.Deadline{Kind: dueDeadline, Handle: handleDue})
	_ = op.NewDeadline(secrets.Ops, op.Deadline{Kind: planDeadline, Handle: planNext})
)

// PlanAll computes the due times of all secrets again.
func PlanAll(tx *op.Tx) { planAfter(tx, "") }

// Resume plans the rotations that were held while the background work was paused.
func Resume(tx *op.Tx, _ system.PauseInput) error {
	if TotalsOf(tx).Held {
		changeTotals(tx, func(t *Totals) { t.Held = false })
		planAfter(tx, "")
	}
	return nil
}

// handleDue starts the rotation of a secret that is due. If it cannot, it records once that the secret is due.
func handleDue(tx *op.Tx, id string) error {
	s, _ := secrets.Find(tx, urn.ID(id))
	r := open(tx, s)
	switch _, paused := system.Paused(tx); {
	case r.State != Idle || !s.IsDue(tx, tx.Time()): // the pass after a change of a policy has not reached it yet
	case paused:
		changeTotals(tx, func(t *Totals) { t.Held = true })
		return nil
	case r.start() == nil:
		return nil
	default:
		if settingsOf(s).Queue != "" {
			r.Overdue.RetryAt = tx.Time() + state.Hour
		}
		if !r.Overdue.Reminded {
			r.Overdue.Reminded = true
			tx.Record(s.Record(ActionDue))
		}
	}
	r.save()
	return nil
}

// planAfter schedules the pass over the secrets that follow an ID. It replaces a running pass.
func planAfter(tx *op.Tx, id urn.ID) {
	changeTotals(tx, func(t *Totals) { t.Planned = id })
	deadline.Set(tx, planDeadline, "all", tx.Time())
}

func planNext(tx *op.Tx, _ string) error {
	batch := state.Take(secrets.All(tx, TotalsOf(tx).Planned).Each, planBatch)
	for _, s := range batch {
		state.Charge(tx, 3*state.RecordWork)
		open(tx, s).save()
	}
	if len(batch) == planBatch {
		planAfter(tx, batch[planBatch-1].ID)
	}
	return nil
}
