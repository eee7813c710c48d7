package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Archive ends an endpoint.
var Archive = op.NewCommand(Ops, op.Spec[GetInput, Webhook]{
	Name:    "archive",
	Since:   since,
	Summary: "Archive a webhook and discard its deliveries.",
	Doc:     "After a rollback, it receives new events again.",
	Route:   "DELETE /v1/webhooks/{id}",
	Access:  endpoints.Managed("archive"),
	Example: GetInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("a rollback"),
	Relief:  true,
}, func(tx *op.Tx, in GetInput) (Webhook, error) {
	e, err := endpoints.FindManaged(tx.View(), "archive", in.ID)
	if err != nil {
		return Webhook{}, err
	}
	e.setStatus(tx, "archive", Archived, "")
	return e.shown(tx.View()), nil
})

// Pause stops the deliveries of an endpoint.
var Pause = op.NewCommand(Ops, op.Spec[GetInput, Webhook]{
	Name:    "pause",
	Since:   since,
	Summary: "Pause a webhook; its events wait until it is resumed.",
	Route:   "POST /v1/webhooks/{id}/pause",
	Access:  endpoints.Changed("pause"),
	Example: GetInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("webhook.resume"),
	Relief:  true,
}, func(tx *op.Tx, in GetInput) (Webhook, error) {
	e, err := endpoints.FindManaged(tx.View(), "pause", in.ID)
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
	From string `json:"from,omitempty" op:"enum=position|now" doc:"position (default) sends the events that waited; now skips them and ends their retries"`
}

// Resume makes an endpoint active.
var Resume = op.NewCommand(Ops, op.Spec[ResumeInput, Webhook]{
	Name:    "resume",
	Since:   since,
	Summary: "Resume a paused, disabled or unreachable webhook.",
	Route:   "POST /v1/webhooks/{id}/resume",
	Access:  forOwner("resume"),
	Example: ResumeInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("webhook.pause"),
}, func(tx *op.Tx, in ResumeInput) (Webhook, error) {
	e, err := findOwned(tx, "resume", in.ID)
	if err != nil {
		return Webhook{}, err
	}
	if w := e.shown(tx.View()); w.Status == Active {
		return w, nil
	}
	p, _ := ProgressOf(tx, e.ID)
	if in.From == "now" {
		p.Position = audit.End(tx)
		dropMessages(tx, e.ID, tx.Revision())
		for _, u := range slices.Collect(undeliveredOf(tx, e.ID)) {
			u.deleteRow(tx)
		}
	}
	p.reset(tx)
	before := *e
	e.Status, e.Reason, e.UpdatedAt = Active, "", 0 // it is recorded even if it was only unreachable
	e.save(tx, "resume", &before)
	return e.shown(tx.View()), nil
})

func (e *Endpoint) setStatus(tx *op.Tx, action, status, reason string) {
	before := *e
	e.Status, e.Reason = status, reason
	e.save(tx, action, &before)
}
