package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Progress is the volatile state of an endpoint. Archived endpoints have none.
type Progress struct {
	ID      urn.ID `cbor:"1,keyasint"`
	OwnerID urn.ID `cbor:"2,keyasint"`
	// Position is the entry up to which all events are delivered, skipped or in the outbox.
	Position audit.Position `cbor:"3,keyasint"`
	Health   Health         `cbor:"4,keyasint"`
	// Reported is the revision of the last report. A report that names another one is ignored.
	Reported uint64 `cbor:"5,keyasint"`
	// Reset is the revision at which a command last cleared Health or cancelled the replay. Failures of earlier attempts do not count.
	Reset  uint64 `cbor:"6,keyasint"`
	Replay *Range `cbor:"7,keyasint,omitempty"`
	// Requests are the events to send once, for tests and redeliveries.
	Requests []urn.ID `cbor:"8,keyasint,omitempty"`
	// Batches counts the batches of attempts that were ever stored, and Undelivered the current rows of that table.
	Batches     uint64 `cbor:"9,keyasint,omitempty"`
	Undelivered int    `cbor:"10,keyasint,omitempty"`
	// Dead counts the undelivered events whose retries have all failed. LastDeadAt also covers messages.
	Dead       int        `cbor:"11,keyasint,omitempty"`
	LastDeadAt state.Time `cbor:"12,keyasint,omitempty"`
	// ThrottledUntil is the end of the pause that the receiver asked for with status 429.
	ThrottledUntil state.Time `cbor:"13,keyasint,omitempty"`
	// Lapsed is set once the event about Endpoint.Lapse is recorded.
	Lapsed bool `cbor:"14,keyasint,omitempty"`
	// Dropped is the revision at which the owner last skipped the backlog. Older outbox rows are being deleted, and must not be sent.
	Dropped uint64 `cbor:"15,keyasint,omitempty"`
	// ConfiguredIn is set only for a plugin, and follows its field.
	ConfiguredIn string `cbor:"16,keyasint,omitempty"`
}

// start stores a new progress at the end of the trail.
func (p *Progress) start(tx *op.Tx) {
	p.Position, p.Reported, p.Reset = audit.End(tx), tx.Revision(), tx.Revision()
	p.Undelivered = len(slices.Collect(undeliveredOf(tx, p.ID))) // if it comes before dropUndelivered has finished
	progress.Insert(tx.Tx, p)
}

// MaxRetries limits the waiting outbox rows for the events of an endpoint.
const MaxRetries = 1000

func (p *Progress) retries(v state.View) int {
	return outbox.QueueOf(v, outbox.Webhook, string(p.ID)).Waiting
}

// Health describes the recent attempts of an endpoint.
type Health struct {
	Failures         int        `cbor:"1,keyasint,omitempty" json:"failures,omitempty" doc:"the number of failures since the last success"`
	FailingSince     state.Time `cbor:"2,keyasint,omitempty" json:"failing_since,omitempty" doc:"the first of them"`
	UnreachableSince state.Time `cbor:"3,keyasint,omitempty" json:"unreachable_since,omitempty" doc:"the fifth of them"`
	LastSuccessAt    state.Time `cbor:"4,keyasint,omitempty" json:"last_success_at,omitempty" doc:"the last success"`
}

// The pause between the probes of an unreachable endpoint doubles from the first to the longest.
const (
	firstProbe   = 10 * state.Second
	longestProbe = 5 * state.Minute
)

// NextProbe returns the first time after now at which an unreachable endpoint is tried. It is computed, so that failed
// probes need no log entry.
func (h Health) NextProbe(now state.Time) state.Time {
	at := h.UnreachableSince
	for pause := firstProbe; pause < longestProbe; pause *= 2 {
		at += pause
		if at > now {
			return at
		}
	}
	return now + longestProbe - (now-at)%longestProbe
}

var (
	openByOwner = state.IndexOn(key.WebhookOpen, func(p *Progress) []any { return []any{string(p.OwnerID), p.ID} })
	progress    = state.TableOn(key.WebhookProgress, func(p *Progress) []any { return []any{p.ID} }, openByOwner)
)

// ProgressOf returns the progress of an endpoint. The view must be of the newest state.
func ProgressOf(v state.View, id urn.ID) (*Progress, bool) { return progress.Find(v, id) }

// All returns the progress of all endpoints.
func All(v state.View) []*Progress {
	all := slices.Collect(progress.Under(v))
	state.Charge(v, len(all)*state.RecordWork)
	return all
}

// reset clears the failures and stores the progress.
func (p *Progress) reset(tx *op.Tx) {
	p.Health, p.ThrottledUntil, p.Reset = Health{LastSuccessAt: p.Health.LastSuccessAt}, 0, tx.Revision()
	progress.Put(tx.Tx, p)
}

// skip moves the position to the end of the trail and ends the replay. The outcomes of running attempts are ignored.
func (p *Progress) skip(tx *op.Tx) {
	p.Position, p.Replay, p.Reported = audit.End(tx), nil, tx.Revision()
}

// later returns the later of two positions.
func later(a, b audit.Position) audit.Position {
	if a.Before(b) {
		return b
	}
	return a
}

var _ = op.NewConsumer(Ops, func(v state.View) (oldest uint64, reading bool) {
	oldest = audit.Size(v)
	for _, p := range All(v) {
		oldest, reading = min(oldest, p.oldestNeeded(v)), true
	}
	return oldest, reading
})

// oldestNeeded returns the position before the oldest event that may still be sent.
func (p *Progress) oldestNeeded(v state.View) uint64 {
	oldest := p.Position.Sequence
	if p.Replay != nil {
		oldest = min(oldest, p.Replay.Position)
	}
	if p.retries(v) == 0 {
		return oldest
	}
	for u := range undeliveredOf(v, p.ID) {
		if _, waits := u.waiting(v); !waits {
			continue
		}
		if sequence, found := events.SequenceOf(v, u.Event); found {
			return min(oldest, sequence-1)
		}
	}
	return oldest
}

// SkipPending drops the undelivered events of all webhooks, if the command skips the pending work.
func SkipPending(tx *op.Tx, _ system.PauseInput) error {
	// A new copy can have more webhooks than one command can change. They are off, and skip their events when they get a URL.
	if system.Skips(tx) && system.CopyOf(tx).Revision != tx.Revision() {
		for _, p := range All(tx) {
			p.skip(tx)
			p.Requests = nil
			p.reset(tx)
		}
	}
	return nil
}

// forget deletes all volatile rows of an endpoint.
func forget(tx *op.Tx, id urn.ID) {
	p, ok := ProgressOf(tx, id)
	if !ok {
		return
	}
	dropUndelivered(tx, id)
	messageBacklog.drop(tx, id, tx.Revision())
	for slot := range min(p.Batches, keptBatches) {
		batches.Delete(tx.Tx, batches.Key(id, slot))
	}
	progress.Delete(tx.Tx, progress.Key(id))
}

// undeliveredDeadline continues dropUndelivered from feature.BatchedWebhookCleanup on. Its ID is the endpoint.
const undeliveredDeadline = "webhook_undelivered"

// dropUndelivered deletes the undelivered events of an archived endpoint, which can be too many for one command.
func dropUndelivered(tx *op.Tx, id urn.ID) {
	var some []*undeliveredEvent
	full := false
	for u := range undeliveredOf(tx, id) {
		some = append(some, u)
		if full = len(some) == dropBatch && feature.BatchedWebhookCleanup.Enabled(tx); full {
			break
		}
	}
	for _, u := range some {
		u.deleteRow(tx)
		undelivered.Delete(tx.Tx, u.key())
	}
	if full {
		deadline.Set(tx, undeliveredDeadline, string(id), tx.Time())
	}
}

var _ = op.NewDeadline(Ops, op.Deadline{Kind: undeliveredDeadline, Cause: ownerOf, Handle: func(tx *op.Tx, id string) error {
	if _, restored := ProgressOf(tx, urn.ID(id)); !restored {
		dropUndelivered(tx, urn.ID(id))
	}
	return nil
}})
