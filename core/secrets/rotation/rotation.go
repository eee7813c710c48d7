// Package rotation changes a secret together with the external system that checks it. The new value is stored as a
// candidate before a job sets it there, and is served only after the job has confirmed it.
package rotation

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The states of a rotation. Unknown is also the outcome that leads to it.
const (
	Idle    = "idle"
	Running = "running"
	Unknown = "unknown"
)

// The other outcomes of a rotation.
const (
	Unchanged = "unchanged"
	confirmed = "confirmed"
)

// The actions of audit entries, in addition to secrets.ActionRotate for a confirmation.
const (
	ActionDue   = "secret_rotation_due"
	ActionStart = "secret_rotation_start"
	ActionFail  = "secret_rotation_fail"
)

// row is the current or last rotation of a secret. A secret has none until it has a queue or is due.
type row struct {
	SecretID urn.ID `cbor:"1,keyasint"`
	State    string `cbor:"2,keyasint"`
	JobID    urn.ID `cbor:"3,keyasint,omitempty"`
	// Version is the number of the candidate, also before it is stored.
	Version uint64 `cbor:"4,keyasint,omitempty"`
	Slot    string `cbor:"5,keyasint,omitempty"`
	Probe   bool   `cbor:"6,keyasint,omitempty"`
	// FirstKey is the API key of the first attempt of the job that received the candidate.
	FirstKey urn.ID `cbor:"7,keyasint,omitempty"`
	// Reported is the outcome with which a caller ended the rotation. A repeat of that call succeeds.
	Reported string  `cbor:"8,keyasint,omitempty"`
	Overdue  overdue `cbor:"9,keyasint,omitzero"`
	// Counted is the state under which Totals includes the secret; empty if it does not.
	Counted string `cbor:"10,keyasint,omitempty"`
}

// overdue contains the reminder and the failures since a secret became due.
type overdue struct {
	Reminded bool       `cbor:"1,keyasint,omitempty"`
	Failures int        `cbor:"2,keyasint,omitempty"`
	RetryAt  state.Time `cbor:"3,keyasint,omitempty"`
}

var rows = state.NewTable(state.Spec[row]{
	Space:      key.SecretRotation,
	Parts:      func(r *row) []any { return []any{r.SecretID} },
	References: func(r *row, to func(key.Key)) { to(state.Key(key.Secret, r.SecretID)) },
})

func rowOf(v state.View, id urn.ID) row {
	return *rows.FindOr(v, &row{SecretID: id, State: Idle})
}

func (r *row) status() secrets.RotationStatus {
	return secrets.RotationStatus{SecretID: r.SecretID, State: r.State, JobID: r.JobID, Version: r.Version, Slot: r.Slot, Probe: r.Probe}
}

// StatusOf returns the rotation of a secret, or nil.
func StatusOf(v state.View, s *secrets.Row) *secrets.RotationStatus {
	if r := rowOf(v, s.ID); r.Counted != "" || r.JobID != "" {
		return new(r.status())
	}
	return nil
}

// rotation changes the row of a secret in a transaction.
type rotation struct {
	row
	tx     *op.Tx
	secret *secrets.Row
}

func open(tx *op.Tx, s *secrets.Row) *rotation { return &rotation{rowOf(tx, s.ID), tx, s} }

// candidate returns the stored candidate, or nil.
func (r *rotation) candidate() *secrets.Version {
	if v, ok := r.secret.FindVersion(r.tx, r.Version); ok && v.State == secrets.Candidate {
		return v
	}
	return nil
}

// settingsOf returns the settings of a secret, which are zero if it has none.
func settingsOf(s *secrets.Row) secrets.Rotation {
	return optional.Or(s.Rotation, secrets.Rotation{})
}

// save stores the row, and updates the deadline and the totals.
func (r *rotation) save() {
	due, automatic := r.secret.DueAt(r.tx), settingsOf(r.secret).Queue != ""
	if !r.secret.IsDue(r.tx, r.tx.Time()) {
		r.Overdue = overdue{}
	}
	if due == 0 || r.State != Idle || r.Overdue.Reminded && !automatic {
		deadline.Set(r.tx, dueDeadline, string(r.SecretID), 0)
	} else {
		deadline.Set(r.tx, dueDeadline, string(r.SecretID), max(due, r.Overdue.RetryAt))
	}
	stored := rowOf(r.tx, r.SecretID)
	r.Counted = r.State
	if r.secret.Archived || r.State == Idle && !automatic {
		r.Counted = ""
	}
	if r.Counted != stored.Counted {
		changeTotals(r.tx, func(t *Totals) {
			t.add(stored.Counted, -1)
			t.add(r.Counted, 1)
		})
	}
	if r.row != stored {
		rows.Put(r.tx.Tx, new(r.row))
	}
}

// Totals contains the numbers of active secrets by the state of their rotation. Idle counts only those with a queue.
type Totals struct {
	Idle    int64 `cbor:"1,keyasint,omitempty"`
	Running int64 `cbor:"2,keyasint,omitempty"`
	Unknown int64 `cbor:"3,keyasint,omitempty"`
	// Planned is the last secret whose deadline a running pass over all secrets has set.
	Planned urn.ID `cbor:"4,keyasint,omitempty"`
	// Held reports that deadlines were dropped because the cluster is paused.
	Held bool `cbor:"5,keyasint,omitempty"`
}

var totals = state.SingleRow[Totals](key.SecretRotationTotals)

// TotalsOf returns the totals. The view must be of the newest state.
func TotalsOf(v state.View) Totals {
	return *state.OrZero(totals.Find(v))
}

func changeTotals(tx *op.Tx, change func(t *Totals)) {
	t := TotalsOf(tx)
	change(&t)
	totals.Put(tx.Tx, &t)
}

func (t *Totals) add(counted string, n int64) {
	switch counted {
	case Idle:
		t.Idle += n
	case Running:
		t.Running += n
	case Unknown:
		t.Unknown += n
	}
}
