package webhook

import (
	"cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Range is a running replay.
type Range struct {
	From state.Time `cbor:"1,keyasint" json:"from" doc:"the start of the time range"`
	To   state.Time `cbor:"2,keyasint" json:"to" doc:"its end"`
	Only string     `cbor:"3,keyasint" json:"only" doc:"failed or all"`
	// The entries after Position and up to End remain.
	Position uint64 `cbor:"4,keyasint" json:"-"`
	End      uint64 `cbor:"5,keyasint" json:"-"`
	// Reset is Progress.Reset at the start. A report that names an earlier one is about a cancelled replay.
	Reset uint64 `cbor:"6,keyasint,omitempty" json:"-"`
}

// Includes reports whether the replay sends an event of its range to an endpoint.
func (r *Range) Includes(v state.View, endpoint, event urn.ID) bool {
	return r.Only == "all" || undelivered.Has(v, undeliveredKey(endpoint, event))
}

// ReplayInput is the input of Replay.
type ReplayInput struct {
	ID   urn.ID     `json:"id" op:"path,id=whk" doc:"ID of the webhook"`
	From state.Time `json:"from" op:"required,past" doc:"the time of the first event"`
	To   state.Time `json:"to,omitempty" op:"past" doc:"the time of the last event; default: now"`
	Only string     `json:"only,omitempty" op:"enum=failed|all" doc:"all (default), or failed for dead and suppressed deliveries"`
}

// Replay starts a replay.
var Replay = op.NewCommand(Ops, op.Spec[ReplayInput, Webhook]{
	Name:    "replay",
	Since:   feature.Events,
	Summary: "Send the events of a time range again, with their original IDs.",
	Doc:     "The current filters and access rights apply. A webhook runs one replay at a time, while it is active; new events are sent first.",
	Route:   "POST /v1/webhooks/{id}/replay",
	Status:  202,
	Cost:    10,
	Access:  forOwner("replay"),
	Faults:  []fault.Code{fault.ValidationFailed},
	Example: ReplayInput{ID: exampleID, From: sample.Time, Only: "failed"},
	Result:  example,
	Undo:    sent,
}, func(tx *op.Tx, in ReplayInput) (Webhook, error) {
	e, err := findSending(tx, "replay", in.ID)
	if err != nil {
		return Webhook{}, err
	}
	p, _ := ProgressOf(tx, e.ID)
	r := &Range{From: in.From, To: cmp.Or(in.To, tx.Time()), Only: cmp.Or(in.Only, "all")}
	switch {
	case r.From > r.To:
		return Webhook{}, fault.InvalidAs("/from", "range", "must not be later than to, which is now by default")
	case p.Replay != nil:
		return Webhook{}, fault.New(fault.PreconditionFailed, "a replay of this webhook is running; wait until it has ended, or cancel it")
	case feature.WebhookResets.Enabled(tx):
		r.Reset = p.Reset
	}
	r.Position, r.End = audit.Before(tx, r.From), audit.Before(tx, min(r.To, tx.Time())+1)
	p.Replay = r
	progress.Put(tx.Tx, p)
	tx.Record(endpoints.Entry("replay", e, fault.Member{Name: "from", Value: r.From.String()}, fault.Member{Name: "to", Value: r.To.String()}))
	return e.shown(tx.View()), nil
})

// CancelReplay ends a replay.
var CancelReplay = op.NewCommand(Ops, op.Spec[GetInput, Webhook]{
	Name:    "cancel_replay",
	Since:   feature.WebhookResets,
	Summary: "Stop the replay of a webhook, if one is running.",
	Doc:     "New events are still sent, and replayed events that have failed are still retried.",
	Route:   "DELETE /v1/webhooks/{id}/replay",
	Access:  endpoints.Changed("cancel_replay"),
	Example: GetInput{ID: exampleID},
	Result:  example,
	Undo:    op.Final(fault.Reason("replay-cancelled", "a cancelled replay cannot continue; start another one")),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in GetInput) (Webhook, error) {
	e, err := endpoints.FindOpen(tx, "cancel_replay", in.ID)
	if err != nil {
		return Webhook{}, err
	}
	if p, _ := ProgressOf(tx, e.ID); p.Replay != nil {
		p.Replay, p.Reset = nil, tx.Revision()
		progress.Put(tx.Tx, p)
		tx.Record(endpoints.Entry("cancel_replay", e))
	}
	return e.shown(tx.View()), nil
})
