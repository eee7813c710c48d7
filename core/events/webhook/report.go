package webhook

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The results of an Outcome, besides Delivered and Suppressed.
const (
	// Failed counts as an attempt of the event, which is retried from the outbox.
	Failed = "failed"
	// Deferred events wait in the outbox, without an attempt that counts.
	Deferred = "deferred"
	// Skipped events do not match the filters any more.
	Skipped = "skipped"
)

// Outcome is the result for one event.
type Outcome struct {
	EventID    urn.ID   `json:"event_id" op:"required,id=evt" doc:"the event"`
	Result     string   `json:"result" op:"required,enum=delivered|failed|deferred|suppressed|skipped" doc:"what happened"`
	Requested  bool     `json:"requested,omitempty" doc:"whether it was a test or a redelivery"`
	RetryAfter int      `json:"retry_after,omitempty" doc:"the pause in seconds that the receiver asked for"`
	Attempt    *Attempt `json:"attempt,omitempty" doc:"the request, if there was one"`
}

// Part is the part of a report about one endpoint.
type Part struct {
	ID       urn.ID         `json:"id" op:"required,id=whk|plg" doc:"the endpoint"`
	Reported uint64         `json:"reported" doc:"the revision of its previous report"`
	Reset    uint64         `json:"reset" doc:"the revision from which health was counted"`
	Position audit.Position `json:"position" doc:"its new position"`
	Replayed *uint64        `json:"replayed,omitempty" doc:"the new position of its replay"`
	Health   Health         `json:"health" doc:"its recent attempts"`
	Disable  string         `json:"disable,omitempty" op:"enum=failing|gone" doc:"the reason to disable it"`
	Outcomes []Outcome      `json:"outcomes,omitempty" doc:"what happened since the previous report"`
}

// ReportInput is the input of Report.
type ReportInput struct {
	Parts    []Part           `json:"parts" op:"required" doc:"one part for each endpoint with news"`
	Messages []MessageOutcome `json:"messages,omitempty" op:"schema=2,since=9" doc:"the outcomes of the notifications of these endpoints"`
	// Hops is part of the input, since apply derives no events.
	Hops map[string]uint64 `json:"hops,omitempty" op:"schema=3,since=11" doc:"the hops of the events and notifications that failed, if any; the maximum if they are about a dead delivery"`
}

// ReportOutput is the output of Report.
type ReportOutput struct {
	Revision uint64 `json:"revision" doc:"the revision of the report"`
}

// Report stores what the sender did. It leaves an audit entry only if an endpoint becomes disabled or has dead deliveries, and for
// the runs of a plugin.
var Report = op.NewCommand(Ops, op.Spec[ReportInput, ReportOutput]{
	Name:    "report",
	Schema:  4,
	Since:   feature.Events,
	Summary: "Store the positions and attempts of webhooks.",
	Access:  op.Internal("report"),
	Example: ReportInput{Parts: []Part{{ID: exampleID}}},
	Undo:    sent,
}, func(tx *op.Tx, in ReportInput) (ReportOutput, error) {
	for _, part := range in.Parts {
		state.Charge(tx, (4+len(part.Outcomes))*state.RecordWork)
		if p, ok := ProgressOf(tx, part.ID); ok && p.Reported == part.Reported {
			p.apply(tx, part, &in)
		}
	}
	return ReportOutput{tx.Revision()}, nil
})

func (p *Progress) apply(tx *op.Tx, part Part, in *ReportInput) {
	e, _ := Find(tx, p.ID)
	b := &batch{Endpoint: p.ID, Slot: p.Batches % keptBatches}
	var f failures
	for _, o := range part.Outcomes {
		if o.Attempt != nil {
			o.Attempt.Run = e.Plugin != nil
			b.Events, b.Attempts = append(b.Events, o.EventID), append(b.Attempts, *o.Attempt)
		}
		if i := slices.Index(p.Requests, o.EventID); o.Requested && i >= 0 {
			p.Requests = slices.Concat(p.Requests[:i], p.Requests[i+1:])
		}
		p.settle(tx, e, &f, o)
	}

	settleMessages(tx, b, &f, in.Messages)
	if len(b.Events) > 0 {
		batches.PutWithoutHistory(tx.Tx, batches.Key(p.ID, b.Slot), b)
		p.Batches++
	}

	if p.Replay != nil && part.Replayed != nil && part.Reset >= p.Replay.Reset {
		r := *p.Replay
		r.Position, p.Replay = *part.Replayed, &r
		if r.Position >= r.End {
			p.Replay = nil
		}
	}

	if part.Reset == p.Reset {
		p.Health = part.Health
	} else {
		f.throttledUntil = 0
	}

	if feature.WebhookFailures.Enabled(tx) {
		p.recordFailures(tx, e, &f, in.Hops)
	}

	if e.Plugin != nil {
		recordRuns(tx, e.Plugin, b, &f)
	}

	p.Position, p.Reported = later(p.Position, part.Position), tx.Revision()
	p.trim(tx)
	progress.Put(tx.Tx, p)
	if part.Reset == p.Reset && part.Disable != "" && e.Status == Active && e.Plugin == nil {
		e.setStatus(tx, "disable", Disabled, part.Disable)
		mail.Notify(tx, e.OwnerID, mail.WebhookDisabled, e.ID)
	}
}

// settle updates the stored delivery of an event and its outbox row.
func (p *Progress) settle(tx *op.Tx, e *Endpoint, f *failures, o Outcome) {
	var u *undeliveredEvent
	if p.Undelivered > 0 {
		u, _ = undelivered.Get(tx, undeliveredKey(p.ID, o.EventID))
	}

	if o.Result == Delivered || o.Result == Skipped {
		if u != nil {
			p.remove(tx, u)
		}
		return
	}

	f.count++
	if u == nil {
		u = &undeliveredEvent{Endpoint: p.ID, Event: o.EventID}
		p.Undelivered++
	}

	u.Suppressed, u.Last = o.Result == Suppressed, cmp.Or(o.Attempt, u.Last)
	row, waits := u.waiting(tx)
	if !waits && !u.Suppressed && !o.Requested {
		u.deleteRow(tx)
		row = outbox.Add(tx, outbox.Row{Kind: outbox.Webhook, Destination: string(e.ID), OwnerID: e.OwnerID, OrgID: e.OrgID, Reference: string(o.EventID)})
		u.Row = row.ID
		p.setDead(u, false)
	}

	switch {
	case u.Suppressed && waits:
		outbox.Settle(tx, outbox.Outcome{Result: outbox.AccessRevoked}.Of(row))
	case o.Result == Failed && !o.Requested && o.Attempt != nil:
		failure := o.Attempt.failure(o.RetryAfter)
		if p.givesUp(tx, row, o.Attempt) {
			failure.Result = outbox.Refused
		}
		p.setDead(u, f.settle(tx, row, o.Attempt, failure) && feature.WebhookFailures.Enabled(tx))
	}

	undelivered.Put(tx.Tx, u)
}
