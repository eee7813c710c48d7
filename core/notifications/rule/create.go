package rule

import (
	"cmp"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput is the input of Create.
type CreateInput struct {
	Name        string     `json:"name,omitempty" op:"max=128" doc:"display name"`
	EventTypes  []string   `json:"event_types" op:"required,min=1,max=50,words,completes=event_type" doc:"the event types to match, such as object.updated or object.*"`
	TargetTypes []string   `json:"target_types,omitempty" op:"max=50,words,completes=object_type" doc:"match only events about these target types, such as the types of your objects"`
	ScopeID     urn.ID     `json:"scope_id,omitempty" op:"id=scp|org" doc:"match only events about this scope and the objects that are shared into it"`
	Recipients  Recipients `json:"recipients" op:"required" doc:"the principals and roles to notify; others than yourself require the admin level on the scope"`
	Channels    []string   `json:"channels,omitempty" op:"min=1,max=50,words" doc:"in_app (default), email and webhook"`
	WebhookID   urn.ID     `json:"webhook_id,omitempty" op:"id=whk" doc:"one of your webhooks, for the channel webhook"`
	Topic       string     `json:"topic,omitempty" op:"compared" doc:"a word that preferences refer to, such as billing; default general"`
	Title       string     `json:"title,omitempty" op:"max=256" doc:"mustache template of the title; by default the event type"`
	Body        string     `json:"body,omitempty" op:"max=4096" doc:"mustache template of the body; by default the type and the ID of the target"`

	ExcludeActor bool `json:"exclude_actor,omitempty" op:"schema=2,since=11" doc:"do not notify the principal that caused the event"`

	Effects []string `json:"effects,omitempty" op:"max=50,words,enum=created|updated|deleted,schema=3,since=13" doc:"match only events about objects with these effects; with the event type object.*, that includes rollbacks, restores and merges"`
}

var changeFaults = []fault.Code{fault.NotFound, fault.PermissionDenied, fault.LimitExceeded, fault.PreconditionFailed, fault.OrgMismatch}

// Create creates a rule, which matches later events.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Rule]{
	Name:    "create",
	Since:   feature.Notifications,
	Schema:  3,
	Summary: "Create a rule that notifies principals of later events.",
	Doc: "A recipient is notified only of the events that it can see. Templates can use event_type, target_type, target_id, actor_name, " +
		"scope_name, time, link, more, and the data of the event, such as data.number. A principal and a scope can each have 100 rules.",
	Route:   "POST /v1/notification-rules",
	Status:  201,
	Access:  op.Anyone("create"),
	Faults:  changeFaults,
	Example: CreateInput{EventTypes: example.EventTypes, ScopeID: example.ScopeID, Recipients: example.Recipients},
	Result:  example,
	Undo:    op.Reversible("notification_rule.archive"),
	Normalize: func(in *CreateInput) *fault.Fault {
		return cmp.Or(webhook.NormalizeFilters(in.EventTypes, in.TargetTypes), checkWords(in.Topic, in.Channels))
	},
	Needs:   needs,
	Prepare: func(env op.Env, in *CreateInput) (string, error) { return "", checkTemplates(env, in.Title, in.Body) },
}, func(tx *op.Tx, in CreateInput) (Rule, error) {
	indexed := feature.OrgRecords.Enabled(tx)
	r := &Rule{ID: tx.NewID(prefix), OwnerID: tx.Caller.ID, CreatedAt: tx.Time(), Indexed: indexed, Settings: Settings{
		Name: in.Name, EventTypes: in.EventTypes, TargetTypes: in.TargetTypes, ScopeID: in.ScopeID, Recipients: in.Recipients,
		Channels: in.Channels, WebhookID: in.WebhookID, Topic: in.Topic, Title: in.Title, Body: in.Body, Status: Active,
		ExcludeActor: in.ExcludeActor, Effects: in.Effects,
	}}
	if org := tx.View().OrgID(); org != op.Personal {
		r.OrgID = org
	}
	if err := r.complete(tx, "create", &Rule{}); err != nil {
		return Rule{}, err
	}
	return rules.Commit(tx, "create", r, nil)
})
