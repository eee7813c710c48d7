// Package email contains the parts of notifications that only e-mail has: the daily digest, and the link to unsubscribe.
package email

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops is notifications.Ops with the operations of this package.
var Ops = notifications.Ops

const (
	digestDeadline = "digest"
	// minInterval is the shortest time between two digests of a principal.
	minInterval = 12 * state.Hour
	lifetime    = 72 * state.Hour
	// referenceFormat contains the range of the notifications' numbers.
	referenceFormat = mail.Digest + " %d-%d"
)

// digests describes the digests of a principal. It has a deadline only while notifications are pending. The deadline is
// first due at once, so that the leader computes the time of the digest.
type digests struct {
	PrincipalID urn.ID `cbor:"1,keyasint"`
	// The notifications with numbers above Covered and up to Newest are pending.
	Covered uint64 `cbor:"2,keyasint,omitempty"`
	Newest  uint64 `cbor:"3,keyasint"`
	// The next digest is at the first occurrence of Hour in Zone after From.
	From state.Time `cbor:"4,keyasint"`
	Hour int        `cbor:"5,keyasint"`
	Zone string     `cbor:"6,keyasint"`
	// LastAt is the time of the last digest, and LastDate its local date.
	LastAt   state.Time `cbor:"7,keyasint,omitempty"`
	LastDate string     `cbor:"8,keyasint,omitempty"`
	// Version increases whenever the next time can have changed.
	Version uint64 `cbor:"9,keyasint"`
}

var table = state.NewTable(state.Spec[digests]{Space: key.MailDigest, Key: (*digests).key})

func (d *digests) key() key.Key { return state.Key(key.MailDigest, string(d.PrincipalID)) }

func (d *digests) pending() bool { return d.Newest > d.Covered }

func digestsOf(v state.View, principal urn.ID) *digests {
	d := &digests{PrincipalID: principal}
	if stored, ok := table.Get(v, d.key()); ok {
		*d = *stored
	}
	return d
}

// PlanDigest notes a new notification for the digest of a principal, and schedules that for the preferred hour.
func PlanDigest(tx *op.Tx, principal urn.ID, created bool) {
	d, p := digestsOf(tx, principal), notifications.PreferencesOf(tx, principal)
	wasPending := d.pending()
	if created {
		d.Newest = notifications.NumberAt(tx)
	}
	switch {
	case d.pending() && (!wasPending || d.Hour != p.DailyHour || d.Zone != p.Timezone):
		d.From, d.Hour, d.Zone = tx.Time(), p.DailyHour, p.Timezone
		d.reschedule(tx)
	case created:
		table.Put(tx.Tx, d)
	}
}

// reschedule stores the row, and makes the leader compute the next time if notifications are pending.
func (d *digests) reschedule(tx *op.Tx) {
	d.Version++
	table.Put(tx.Tx, d)
	var at state.Time
	if d.pending() {
		at = tx.Time()
	}
	deadline.Set(tx, digestDeadline, string(d.PrincipalID), at)
}

// next returns the time of the next digest, in the zone of the principal.
func (d *digests) next(c calendar.Calendar) (time.Time, error) {
	expression := fmt.Sprintf("0 %d * * *", d.Hour)
	times, err := c.Parse(expression, d.Zone)
	if err != nil { // this node does not know a zone that another one accepted
		if times, err = c.Parse(expression, ""); err != nil {
			return time.Time{}, err
		}
	}
	at := times.Next(time.UnixMicro(int64(max(d.From, d.LastAt+minInterval))).UTC())
	for !at.IsZero() && at.Format(time.DateOnly) <= d.LastDate {
		at = times.Next(at)
	}
	return at, nil
}

// Step is the leader's decision about the next digest of a principal.
type Step struct {
	PrincipalID urn.ID     `json:"principal_id" doc:"the principal"`
	Version     uint64     `json:"version" doc:"the version of its digests; the step has no effect if it differs"`
	DueAt       state.Time `json:"due_at" doc:"the time of the digest"`
	UpTo        uint64     `json:"up_to,omitempty" doc:"the number of the last notification that the digest covers; absent if it is not due yet"`
	Date        string     `json:"date,omitempty" doc:"the local date of the digest; absent if nothing is sent"`
}

func (d *digests) step(v *op.View) (Step, error) {
	at, err := d.next(op.UseIn[calendar.Calendar](v))
	s := Step{PrincipalID: d.PrincipalID, Version: d.Version, DueAt: state.Time(at.UnixMicro())}
	if err != nil || s.DueAt > v.Time {
		return s, err
	}
	s.UpTo = notifications.NumberAt(v)
	if _, status := mail.AddressOf(v, v.Sealer, d.PrincipalID); status != mail.AddressOK || !identity.IsActive(v, d.PrincipalID) {
		return s, nil
	}
	if _, unread := notifications.Digest(v, d.PrincipalID, d.Covered, s.UpTo, 0); unread > 0 {
		s.Date = time.UnixMicro(int64(v.Time)).UTC().In(at.Location()).Format(time.DateOnly)
	}
	return s, nil
}

// apply applies a step, and reports whether it added a message.
func (s Step) apply(tx *op.Tx) bool {
	d := digestsOf(tx, s.PrincipalID)
	switch {
	case !d.pending() || d.Version != s.Version:
		return false
	case s.UpTo == 0 || s.DueAt > tx.Time():
		deadline.Set(tx, digestDeadline, string(d.PrincipalID), max(s.DueAt, tx.Time()))
		return false
	case s.Date != "":
		outbox.Add(tx, outbox.Row{
			Kind: outbox.Mail, Destination: outbox.Mail, OwnerID: d.PrincipalID, Reference: fmt.Sprintf(referenceFormat, d.Covered, s.UpTo),
			ExpiresAt: tx.Time() + lifetime, Bulk: true,
		})
		d.LastAt, d.LastDate = tx.Time(), s.Date
	}
	d.Covered, d.From = s.UpTo, tx.Time()
	d.reschedule(tx)
	return s.Date != ""
}

// DigestInput is the input of Digest.
type DigestInput struct {
	Steps []Step `json:"steps" op:"required,max=100" doc:"the decisions of the leader, at most 100"`
}

// Digest adds the digests that are due to the outbox, and stores the times of the others.
var Digest = op.NewCommand(Ops, op.Spec[DigestInput, op.Nothing]{
	Name:    "digest",
	Since:   feature.MailManagement,
	Summary: "Schedule or send the daily digests of principals.",
	Access:  op.Internal("notify"),
	Example: DigestInput{Steps: []Step{{PrincipalID: sample.User, Version: 1, DueAt: 1767258000000000}}},
	Undo:    outbox.SentUndo,
}, func(tx *op.Tx, in DigestInput) (op.Nothing, error) {
	var added int64
	for _, s := range in.Steps {
		if s.apply(tx) {
			added++
		}
	}
	if added > 0 {
		tx.Record(op.Record{
			Action: "notify", Entity: notifications.Entity, TargetID: notifications.Entity, Metadata: []fault.Member{{Name: "digests", Value: added}},
		})
	}
	return op.Nothing{}, nil
})

var _ = op.NewDeadline(Ops, op.Deadline{Kind: digestDeadline, Plan: plan})

func plan(v *op.View, ids []string) (propose func(context.Context, op.Runner) error, err error) {
	in := DigestInput{Steps: make([]Step, len(ids))}
	for i, id := range ids {
		if in.Steps[i], err = digestsOf(v, urn.ID(id)).step(v); err != nil {
			return nil, err
		}
	}
	return func(ctx context.Context, system op.Runner) error {
		_, err := Digest.Call(ctx, system, in)
		return err
	}, nil
}

// DigestOf returns the notifications that the digest of an outbox row lists now, and the number of further ones. The view
// must belong to a background task.
func DigestOf(v *op.View, r *outbox.Row) (items []*notifications.Message, further int) {
	var from, to uint64
	if _, err := fmt.Sscanf(r.Reference, referenceFormat, &from, &to); err != nil {
		return nil, 0
	}
	return notifications.Digest(v, r.OwnerID, from, to, mail.MaxItems)
}
