package webhook

import (
	"cmp"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput is the input of Update. Absent members keep their values.
type UpdateInput struct {
	ID          urn.ID             `json:"id" op:"path,id=whk" doc:"ID of the webhook"`
	URL         string             `json:"url,omitempty" op:"min=1" doc:"the https URL that receives the requests"`
	Name        op.Patch[string]   `json:"name,omitzero" op:"max=128" doc:"display name"`
	EventTypes  op.Patch[[]string] `json:"event_types,omitzero" op:"max=50,words,completes=event_type" doc:"send only these event types; null or empty for all"`
	TargetTypes op.Patch[[]string] `json:"target_types,omitzero" op:"max=50,words,completes=object_type" doc:"send only events about these target types; null or empty for all"`
	ScopeID     op.Patch[urn.ID]   `json:"scope_id,omitzero" op:"id=scp|org" doc:"send only events about this scope; null for all"`
	Payload     string             `json:"payload,omitempty" op:"enum=thin|full" doc:"thin sends IDs; full adds the state of the target"`
	Ordering    string             `json:"ordering,omitempty" op:"enum=none|per_target" doc:"none, or per_target to send the events of a target one after another"`
	Effects     op.Patch[[]string] `json:"effects,omitzero" op:"max=50,words,enum=created|updated|deleted,schema=2,since=13" doc:"send only events about objects with these effects; null or empty for all events"`
	HeadersInput
}

// Update changes the settings of an endpoint.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Webhook]{
	Name:    "update",
	Since:   feature.Events,
	Schema:  2,
	Summary: "Change a webhook, also for the events that are not delivered yet.",
	Doc: "A new URL makes an unreachable or disabled webhook active. If you send url, even the current one, the webhook inherits " +
		"the restrictions of the credential that you use now. A URL with another scheme, host or port removes the headers, unless you send them again.",
	Route:     "PATCH /v1/webhooks/{id}",
	Access:    forOwner("update"),
	Faults:    []fault.Code{fault.InsufficientScope, fault.OrgMismatch, fault.VersionConflict},
	Example:   UpdateInput{ID: exampleID, Payload: Full},
	Result:    example,
	Undo:      op.Reversible("webhook.update"),
	Versioned: true,
	Normalize: func(in *UpdateInput) *fault.Fault {
		return normalize(&in.URL, in.EventTypes.Or(nil), in.TargetTypes.Or(nil))
	},
	Needs: needs,
	Prepare: func(env op.Env, in *UpdateInput) (string, error) {
		return "", cmp.Or(checkURL(env, in.URL), in.seal(env), in.dropHeaders(env))
	},
}, func(tx *op.Tx, in UpdateInput) (Webhook, error) {
	e, err := findOwned(tx, "update", in.ID)
	if err != nil {
		return Webhook{}, err
	}

	if f := tx.CheckVersion(e.Version, 0); f != nil {
		return Webhook{}, f
	}

	before := *e
	if in.URL != "" {
		err = e.setURL(tx, "update", in.URL)
	}

	if err := cmp.Or(err, e.setScope(tx, in.ScopeID.Or(e.ScopeID))); err != nil {
		return Webhook{}, err
	}

	if feature.WebhookPrivacy.Enabled(tx) && !sameOrigin(e.URL, before.URL) {
		e.Headers = nil
	}

	e.Name, e.Headers = in.Name.Or(e.Name), in.or(e.Headers, tx.Time())
	e.EventTypes, e.TargetTypes = set(in.EventTypes.Or(e.EventTypes)), set(in.TargetTypes.Or(e.TargetTypes))
	e.Effects = set(in.Effects.Or(e.Effects))
	if f := events.CheckEffects(e.Effects, e.EventTypes); f != nil {
		return Webhook{}, f
	}

	e.Payload, e.Ordering = cmp.Or(in.Payload, e.Payload), cmp.Or(in.Ordering, e.Ordering)
	if e.URL != before.URL && e.Status == Disabled {
		e.Status, e.Reason = Active, ""
	}

	e.save(tx, "update", &before)
	return e.shown(tx.View()), nil
})

// dropHeaders asks for no headers if the URL gets another origin, at the feature levels at which apply would keep them.
func (in *UpdateInput) dropHeaders(env op.Env) error {
	if in.URL == "" || in.SealedHeaders != nil {
		return nil
	}
	return env.Look(func(v *op.View) {
		if e, ok := Find(v, in.ID); ok && !feature.WebhookPrivacy.Enabled(v) && !sameOrigin(e.URL, in.URL) {
			in.SealedHeaders = &map[string]op.Sealed{}
		}
	})
}
