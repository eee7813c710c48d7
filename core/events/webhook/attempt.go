package webhook

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Limits of the stored deliveries of one endpoint.
const (
	keptBatches = 100
	keptFor     = 7 * state.Day
	// KeptUndelivered is the number of undelivered events of an endpoint above which the oldest tenth is removed.
	KeptUndelivered = 5000
)

// Attempt is one request.
type Attempt struct {
	Attempt    int        `cbor:"1,keyasint" json:"attempt" doc:"the value of the header webhook-attempt"`
	StartedAt  state.Time `cbor:"2,keyasint" json:"started_at" doc:"when it started"`
	DurationMS int64      `cbor:"3,keyasint" json:"duration_ms" doc:"its duration in milliseconds"`
	Status     int        `cbor:"4,keyasint,omitempty" json:"status,omitempty" doc:"the HTTP status of the answer"`
	Error      string     `cbor:"5,keyasint,omitempty" json:"error,omitempty" doc:"why it failed: address-not-allowed, dns, connect, tls, timeout, status or answer-too-long"`
	// Answer is sealed in reports and rows, because receivers may repeat the content and the headers of the request.
	Answer string `cbor:"6,keyasint,omitempty" json:"answer,omitempty" doc:"the first 4 KiB of the answer to a failed attempt or a test; only for the owner"`
	// Run marks the run of a plugin, which has no status. Its Answer is the log. A report sets it from the endpoint.
	Run bool `cbor:"7,keyasint,omitempty" json:"-"`
}

// The statuses of answers that do not reject an event.
const (
	statusTimeout   = 408
	statusGone      = 410
	statusThrottled = 429
)

// Rejected reports whether the receiver works, and refused only this event.
func (a *Attempt) Rejected() bool {
	return a.Run || a.Status/100 == 4 && a.Status != statusTimeout && a.Status != statusGone && a.Status != statusThrottled
}

// RefusedURL reports whether a rejection is typical of a wrong URL or credential, which concerns all events. A failed
// run may be of that kind too.
func (a *Attempt) RefusedURL() bool {
	return a.Run || slices.Contains([]int{401, 403, 404, 405}, a.Status)
}

// batch contains the attempts of one report. The slots of an endpoint form a ring.
type batch struct {
	Endpoint urn.ID    `cbor:"1,keyasint"`
	Slot     uint64    `cbor:"2,keyasint"`
	Events   []urn.ID  `cbor:"3,keyasint"`
	Attempts []Attempt `cbor:"4,keyasint"`
}

// undeliveredEvent is a delivery that waits, is dead or was suppressed. Each outbox row of an endpoint has one.
type undeliveredEvent struct {
	Endpoint   urn.ID   `cbor:"1,keyasint"`
	Event      urn.ID   `cbor:"2,keyasint"`
	Row        urn.ID   `cbor:"3,keyasint,omitempty"`
	Suppressed bool     `cbor:"4,keyasint,omitempty"`
	Last       *Attempt `cbor:"5,keyasint,omitempty"`
	// Dead is set while it counts for Progress.Dead.
	Dead bool `cbor:"6,keyasint,omitempty"`
}

var (
	batches     = state.TableOn(key.WebhookAttempts, func(b *batch) []any { return []any{b.Endpoint, b.Slot} })
	undelivered = state.NewTable(state.Spec[undeliveredEvent]{Space: key.WebhookDelivery, Key: (*undeliveredEvent).key})
)

func (u *undeliveredEvent) key() key.Key { return undeliveredKey(u.Endpoint, u.Event) }

func undeliveredKey(endpoint, event urn.ID) key.Key {
	event, number := event.CutNumber()
	if number == 0 {
		return state.Key(key.WebhookDelivery, endpoint, event)
	}
	return state.Key(key.WebhookDelivery, endpoint, event, number)
}

func undeliveredOf(v state.View, endpoint urn.ID) iter.Seq[*undeliveredEvent] {
	return state.Where(undelivered.Under(v, endpoint), func(*undeliveredEvent) bool {
		state.Charge(v, state.RecordWork)
		return true
	})
}

// waiting returns the outbox row, if there is one that waits.
func (u *undeliveredEvent) waiting(v state.View) (*outbox.Row, bool) {
	if u.Row == "" {
		return nil, false
	}
	r, ok := outbox.Load(v, u.Row)
	return r, ok && r.Status == outbox.Waiting && !r.Skipped(v)
}

func (u *undeliveredEvent) deleteRow(tx *op.Tx) {
	if u.Row != "" {
		outbox.Delete(tx, u.Row)
	}
}

// remove deletes a stored delivery with its outbox row.
func (p *Progress) remove(tx *op.Tx, u *undeliveredEvent) {
	u.deleteRow(tx)
	undelivered.Delete(tx.Tx, u.key())
	p.Undelivered--
	p.setDead(u, false)
}

func (p *Progress) setDead(u *undeliveredEvent, dead bool) {
	switch {
	case dead && !u.Dead:
		p.Dead++
	case u.Dead && !dead:
		p.Dead = max(p.Dead-1, 0) // a restored endpoint can have rows that it has not counted
	}
	u.Dead = dead
}

// trim deletes the oldest dead and suppressed deliveries if there are too many. It makes room for a tenth, so that few
// reports scan.
func (p *Progress) trim(tx *op.Tx) {
	if p.Undelivered <= KeptUndelivered {
		return
	}
	var old []*undeliveredEvent
	for u := range undeliveredOf(tx, p.ID) {
		if _, waits := u.waiting(tx); !waits {
			old = append(old, u)
		}
		if p.Undelivered-len(old) <= KeptUndelivered*9/10 {
			break
		}
	}
	for _, u := range old {
		p.remove(tx, u)
	}
}
