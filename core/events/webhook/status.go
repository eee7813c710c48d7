package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Archive ends an endpoint.
var Archive = op.NewCommand(Ops, op.Spec[GetInput, Webhook]{
	Name:    "archive",
	Since:   feature.Events,
	Summary: "Archive a webhook and discard its deliveries.",
	Doc:     "After a rollback, it receives new events again.",
	Route:   "DELETE /v1/webhooks/{id}",
	Access:  endpoints.Stopped("archive"),
	Example: GetInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("a rollback"),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in GetInput) (Webhook, error) {
	e, _, err := endpoints.FindStoppable(tx.View(), "archive", in.ID)
	if err != nil {
		return Webhook{}, err
	}
	e.setStatus(tx, "archive", Archived, "")
	return e.shown(tx.View()), nil
})

// Pause stops the deliveries of an endpoint.
var Pause = op.NewCommand(Ops, op.Spec[GetInput, Webhook]{
	Name:    "pause",
	Since:   feature.Events,
	Summary: "Pause a webhook; its events wait until it is resumed.",
	Route:   "POST /v1/webhooks/{id}/pause",
	Access:  endpoints.Stopped("pause", fault.PreconditionFailed),
	Example: GetInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("webhook.resume"),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in GetInput) (Webhook, error) {
	e, _, err := endpoints.FindStoppable(tx.View(), "pause", in.ID)
	if err != nil {
		return Webhook{}, err
	}
	if e.Status == Active {
		e.setStatus(tx, "pause", Paused, "")
	}
	return e.shown(tx.View()), e.checkOpen(tx)
})

// ResumeInput is the input of Resume.
type ResumeInput struct {
	ID   urn.ID `json:"id" op:"path,id=whk" doc:"ID of the webhook"`
	From string `json:"from,omitempty" op:"enum=position|now" doc:"position (default) sends the events that waited; now skips them, and ends their retries and the replay"`
}

// Resume makes an endpoint active.
var Resume = op.NewCommand(Ops, op.Spec[ResumeInput, Webhook]{
	Name:    "resume",
	Since:   feature.Events,
	Summary: "Resume a paused, disabled or unreachable webhook.",
	Doc:     "With from=now, it also skips the backlog of an active webhook. Only the owner can do that.",
	Route:   "POST /v1/webhooks/{id}/resume",
	Access:  op.Anyone("resume").InHandler("its owner; without its content, cluster administrators", fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed),
	Example: ResumeInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("webhook.pause"),
}, func(tx *op.Tx, in ResumeInput) (Webhook, error) {
	e, err := in.find(tx)
	if err == nil {
		err = e.checkConfigured(tx)
	}

	if err != nil {
		return Webhook{}, err
	}

	p, _ := ProgressOf(tx, e.ID)
	sending := e.Status == Active && p.Health.UnreachableSince == 0 && p.ThrottledUntil <= tx.Time()
	if sending && (in.From != "now" || !feature.WebhookResets.Enabled(tx)) {
		return e.shown(tx.View()), nil
	}

	if in.From == "now" {
		p.dropBacklog(tx)
	}

	p.reset(tx)
	before := *e
	e.Status, e.Reason, e.UpdatedAt = Active, "", 0 // it is recorded even if it was only unreachable
	e.save(tx, "resume", &before)
	return e.shown(tx.View()), nil
})

// find returns the endpoint for its owner, or for a cluster administrator that skips no events.
func (in *ResumeInput) find(tx *op.Tx) (*Endpoint, error) {
	e, manages, err := endpoints.FindStoppable(tx.View(), "resume", in.ID)
	switch {
	case err != nil:
		return nil, err
	case manages && (e.OwnerID == tx.Caller.ID || !feature.WebhookResets.Enabled(tx) || !tx.Caller.Holds(op.Administer)):
		return findOwned(tx, "resume", in.ID)
	case in.From == "now":
		return nil, endpoints.Denied("resume", e.ID, fault.New(fault.PermissionDenied, "only the owner of the webhook can skip its events; omit from"))
	}
	err = e.checkOpen(tx)
	return e, err
}

// dropBacklog skips all events and messages that wait.
func (p *Progress) dropBacklog(tx *op.Tx) {
	messageBacklog.drop(tx, p.ID, tx.Revision())
	if feature.WebhookResets.Enabled(tx) {
		p.skip(tx)
		p.Dropped = tx.Revision()
		retryBacklog.drop(tx, p.ID, p.Dropped)
		return
	}
	p.Position = audit.End(tx)
	for _, u := range slices.Collect(undeliveredOf(tx, p.ID)) {
		u.deleteRow(tx)
	}
}

func (e *Endpoint) setStatus(tx *op.Tx, action, status, reason string) {
	before := *e
	e.Status, e.Reason = status, reason
	e.save(tx, action, &before)
}
