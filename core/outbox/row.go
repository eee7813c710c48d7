// Package outbox stores the effects that must leave the cluster, such as e-mails. A row is added in the transaction of
// its cause. A task on the leader makes the attempts and reports their outcomes.
package outbox

import (
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on the outbox.
var Ops = &op.Set{Noun: "outbox", Group: "Delivery", Short: "Retry or discard pending e-mails and webhooks", Doc: "The outbox contains the " +
	"e-mails and webhook retries that wait to be sent, and those that failed."}

// Entity is the entity of the audit entries.
const Entity = "outbox"

// The statuses of a row. A delivered row is deleted.
const (
	Waiting = "waiting"
	Dead    = "dead"
)

// Row is one effect. Operators see its JSON form.
type Row struct {
	ID          urn.ID     `cbor:"1,keyasint" json:"id" doc:"the ID, which is the same for all attempts"`
	Kind        string     `cbor:"2,keyasint" json:"kind" doc:"mail or webhook"`
	Destination string     `cbor:"3,keyasint" json:"destination" doc:"the ID of a webhook, or mail for all e-mail"`
	OwnerID     urn.ID     `cbor:"4,keyasint,omitempty" json:"owner_id,omitempty" doc:"the principal whose access is checked before each attempt"`
	OrgID       urn.ID     `cbor:"5,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the destination"`
	Reference   string     `cbor:"6,keyasint,omitempty" json:"reference" doc:"the source of the message: an event ID, or the kind of e-mail"`
	Status      string     `cbor:"7,keyasint" json:"status" doc:"waiting, or dead if it is not retried automatically"`
	Reason      string     `cbor:"8,keyasint,omitempty" json:"reason,omitempty" doc:"why it is dead: exhausted, refused, expired, access-revoked or restored"`
	Attempt     int        `cbor:"9,keyasint,omitempty" json:"attempt" doc:"the number of attempts since it was added or retried by hand"`
	CreatedAt   state.Time `cbor:"10,keyasint" json:"created_at" doc:"when it was added"`
	DueAt       state.Time `cbor:"11,keyasint,omitempty" json:"due_at,omitempty" doc:"the time of the next attempt; absent if it is dead"`
	ExpiresAt   state.Time `cbor:"12,keyasint,omitempty" json:"expires_at,omitempty" doc:"the time from which it is not sent any more"`
	Error       *Failure   `cbor:"13,keyasint,omitempty" json:"error,omitempty" doc:"the last failure"`
	// Body contains the texts that cannot be read from the state again.
	Body []op.Sealed `cbor:"14,keyasint,omitempty" json:"-"`
	// Revision is the revision at which the row was added or retried by hand.
	Revision uint64 `cbor:"15,keyasint" json:"-"`
	// Retried is set once the row was retried by hand.
	Retried bool `cbor:"16,keyasint,omitempty" json:"-"`
	// RecipientID is the recipient of an e-mail without an owner, if the address has a user.
	RecipientID urn.ID `cbor:"17,keyasint,omitempty" json:"-"`
	// Bulk is set for notifications, digests and invitations. They have a queue of their own, so that they never delay security mail.
	Bulk bool `cbor:"18,keyasint,omitempty" json:"-"`
	// Tenant divides the bulk queue, so that the tenants take turns. It is the result of TenantOf.
	Tenant urn.ID `cbor:"19,keyasint,omitempty" json:"-"`
}

const bulkSuffix = " bulk"

// TenantOf returns the Tenant for the rows that an organization or a principal causes; empty below the feature level of tenants.
func TenantOf(v state.View, id urn.ID) urn.ID {
	if !feature.TenantLimits.Enabled(v) {
		return ""
	}
	return id
}

// queue returns the Destination of the row's Queue.
func (r Row) queue() string {
	if r.Tenant != "" {
		return r.Destination + " " + string(r.Tenant) + bulkSuffix
	}
	if r.Bulk {
		return r.Destination + bulkSuffix
	}
	return r.Destination
}

// Failure describes a failed attempt, or why none was made.
type Failure struct {
	Code           string     `cbor:"1,keyasint" json:"code" doc:"the kind of failure"`
	Detail         string     `cbor:"2,keyasint,omitempty" json:"detail" doc:"a description, without credentials and addresses"`
	At             state.Time `cbor:"3,keyasint" json:"at" doc:"when it was recorded"`
	SMTPCode       int        `cbor:"4,keyasint,omitempty" json:"smtp_code,omitempty" doc:"the reply code of the mail server, such as 550"`
	EnhancedStatus string     `cbor:"5,keyasint,omitempty" json:"enhanced_status,omitempty" doc:"the enhanced status code of the mail server, such as 5.1.1"`
}

// Columns implements op.Tabular.
func (Row) Columns() []string {
	return []string{"id", "kind", "destination", "status", "reason", "attempt", "due_at"}
}

var (
	byDestination = state.IndexOn(key.OutboxDestination, func(r *Row) []any { return []any{r.Kind, r.Destination, r.Status, r.ID} })
	byDue         = &state.Index[Row]{Space: key.OutboxDue, Keys: func(r *Row, add func(key.Key)) {
		if r.Status == Waiting {
			add(state.Key(key.OutboxDue, r.Kind, r.queue(), r.DueAt, r.ID))
		}
	}}
	rows = state.TableOn(key.Outbox, func(r *Row) []any { return []any{r.ID} }, byDestination, byDue)
)

// Add stores a waiting row and returns it with its ID. It is due at once unless DueAt is set.
func Add(tx *op.Tx, r Row) *Row {
	r.ID, r.Status, r.Revision = tx.NewID(urn.PrefixOutbox), Waiting, tx.Revision()
	r.CreatedAt, r.DueAt = tx.Time(), cmp.Or(r.DueAt, tx.Time())
	rows.Insert(tx.Tx, &r)
	count(tx, &r, 1)
	deadline.Set(tx, endDeadline, string(r.ID), r.end())
	return &r
}

// Load returns a row.
func Load(v state.View, id urn.ID) (*Row, bool) { return rows.Find(v, id) }

// Delete removes a row, if it exists.
func Delete(tx *op.Tx, id urn.ID) {
	if r, ok := Load(tx, id); ok {
		rows.Delete(tx.Tx, rows.Key(id))
		count(tx, r, -1)
		deadline.Set(tx, endDeadline, string(id), 0)
	}
}

// update changes a stored row.
func update(tx *op.Tx, r *Row, change func()) {
	count(tx, r, -1)
	change()
	rows.Put(tx.Tx, r)
	count(tx, r, 1)
	deadline.Set(tx, endDeadline, string(r.ID), r.end())
}

// Each calls fn with the rows of a destination that have a status, oldest first, until it returns false. It omits
// waiting rows that cluster.resume skipped.
func Each(v state.View, kind, destination, status string, fn func(r *Row) bool) {
	if status == Waiting && QueueOf(v, kind, destination).Waiting == 0 && kind != Mail { // e-mails have several queues
		return
	}
	for r := range byDestination.Under(v, kind, destination, status) {
		if !r.Skipped(v) && !fn(r) {
			break
		}
	}
}

// Scan returns the rows after an ID, oldest first. With a status it returns the rows of one destination, and otherwise all.
func Scan(v state.View, kind, destination, status string, after urn.ID) iter.Seq[*Row] {
	if status == "" {
		return rows.After(v, after)
	}
	return byDestination.After(v, after, kind, destination, status)
}

// Skipped reports whether a row still waits although cluster.resume skipped it. It must not be sent.
func (r Row) Skipped(v state.View) bool {
	return r.Status == Waiting && r.Revision < system.SkippedAt(v)
}

// Expired reports whether it is too late to send the row.
func (r Row) Expired(now state.Time) bool { return r.ExpiresAt != 0 && r.ExpiresAt <= now }
