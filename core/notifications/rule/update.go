package rule

import (
	"cmp"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput is the input of Update. Absent members keep their values.
type UpdateInput struct {
	ID          urn.ID             `json:"id" op:"path,id=nrl" doc:"ID of the rule"`
	Name        op.Patch[string]   `json:"name,omitzero" op:"max=128" doc:"display name"`
	EventTypes  []string           `json:"event_types,omitempty" op:"min=1,max=50,words,completes=event_type" doc:"the event types to match"`
	TargetTypes op.Patch[[]string] `json:"target_types,omitzero" op:"max=50,words,completes=object_type" doc:"match only events about these target types; null or empty for all"`
	ScopeID     op.Patch[urn.ID]   `json:"scope_id,omitzero" op:"id=scp|org" doc:"match only events about this scope; null for all"`
	Recipients  *Recipients        `json:"recipients,omitempty" doc:"the principals and roles to notify"`
	Channels    []string           `json:"channels,omitempty" op:"min=1,max=50,words" doc:"in_app, email and webhook"`
	WebhookID   op.Patch[urn.ID]   `json:"webhook_id,omitzero" op:"id=whk" doc:"a webhook of the rule's owner; null for none"`
	Topic       op.Patch[string]   `json:"topic,omitzero" op:"compared" doc:"a word that preferences refer to; null for general"`
	Title       op.Patch[string]   `json:"title,omitzero" op:"max=256" doc:"mustache template of the title; null for the default"`
	Body        op.Patch[string]   `json:"body,omitzero" op:"max=4096" doc:"mustache template of the body; null for the default"`

	ExcludeActor *bool `json:"exclude_actor,omitempty" op:"schema=2,since=11" doc:"do not notify the principal that caused the event"`

	Effects op.Patch[[]string] `json:"effects,omitzero" op:"max=50,words,enum=created|updated|deleted,schema=3,since=13" doc:"match only events about objects with these effects; null or empty for all events"`
}

// Update changes the settings of a rule.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Rule]{
	Name:      "update",
	Since:     feature.Notifications,
	Schema:    3,
	Summary:   "Change a notification rule.",
	Doc:       "New templates also apply to existing notifications; all else only to later events.",
	Route:     "PATCH /v1/notification-rules/{id}",
	Access:    rules.Changed("update"),
	Faults:    append([]fault.Code{fault.VersionConflict}, changeFaults...),
	Example:   UpdateInput{ID: exampleID, Channels: []string{InApp, Email}},
	Result:    example,
	Undo:      op.Reversible("notification_rule.update"),
	Versioned: true,
	Normalize: func(in *UpdateInput) *fault.Fault {
		return cmp.Or(webhook.NormalizeFilters(in.EventTypes, in.TargetTypes.Or(nil)), checkWords(in.Topic.Or(""), in.Channels))
	},
	Needs: needs,
	Prepare: func(env op.Env, in *UpdateInput) (string, error) {
		return "", checkTemplates(env, in.Title.Or(""), in.Body.Or(""))
	},
}, func(tx *op.Tx, in UpdateInput) (Rule, error) {
	return rules.Change(tx, "update", in.ID, func(r *Rule) error {
		before := *r
		in.apply(&r.Settings)
		return r.complete(tx, "update", &before)
	})
})

func (in *UpdateInput) apply(s *Settings) {
	s.Name, s.TargetTypes, s.ScopeID = in.Name.Or(s.Name), in.TargetTypes.Or(s.TargetTypes), in.ScopeID.Or(s.ScopeID)
	s.WebhookID, s.Topic, s.Title, s.Body = in.WebhookID.Or(s.WebhookID), in.Topic.Or(s.Topic), in.Title.Or(s.Title), in.Body.Or(s.Body)
	if len(in.EventTypes) > 0 {
		s.EventTypes = in.EventTypes
	}
	if len(in.Channels) > 0 {
		s.Channels = in.Channels
	}
	s.Effects = in.Effects.Or(s.Effects)
	s.ExcludeActor = optional.Or(in.ExcludeActor, s.ExcludeActor)
	s.Recipients = optional.Or(in.Recipients, s.Recipients)
}
