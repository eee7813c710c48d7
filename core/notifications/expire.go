package notifications

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

const (
	// expireDeadline is set for each recipient that has rows. It comes a day after the oldest one has expired, so that one
	// run deletes the rows of a day.
	expireDeadline = "notification"
	retention      = 90 * state.Day
)

func scheduleExpiry(tx *op.Tx, recipient urn.ID) {
	if !deadline.IsSet(tx, expireDeadline, string(recipient)) {
		deadline.Set(tx, expireDeadline, string(recipient), tx.Time()+retention+state.Day)
	}
}

var _ = op.NewDeadline(Ops, op.Deadline{Kind: expireDeadline, Handle: func(tx *op.Tx, id string) error {
	b := inboxOf(tx, urn.ID(id))
	var expired []*Row
	var next state.Time
	for r := range rows.Scan(tx, after(key.Notification, b.RecipientID, 0)) {
		switch {
		case r.CreatedAt+retention > tx.Time():
			next = r.CreatedAt + retention + state.Day
		case len(expired) == batch:
			next = tx.Time()
		default:
			expired = append(expired, r)
		}
		if next != 0 {
			break
		}
	}
	for _, r := range expired {
		state.Charge(tx, state.RecordWork)
		b.delete(tx, r)
	}
	deadline.Set(tx, expireDeadline, id, next)
	return nil
}})
