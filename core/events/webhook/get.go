package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// Webhook is an endpoint as callers see it.
type Webhook struct {
	Endpoint
	FailingSince  state.Time `json:"failing_since,omitempty" doc:"the first failure since the last success"`
	NextAttemptAt state.Time `json:"next_attempt_at,omitempty" doc:"the next attempt, while it is unreachable or waits"`
	LastSuccessAt state.Time `json:"last_success_at,omitempty" doc:"the last successful attempt"`
	Replay        *Range     `json:"replay,omitempty" doc:"the replay that is running"`

	DeadDeliveries int        `json:"dead_deliveries,omitempty" doc:"the number of events whose retries have all failed; a replay of the failed ones sends them again"`
	LastDeadAt     state.Time `json:"last_dead_at,omitempty" doc:"when the retries of an event or a notification last ended without success"`
}

// Columns implements op.Tabular.
func (Webhook) Columns() []string {
	return []string{"id", "name", "url", "status", "reason", "last_success_at"}
}

// ETagVersion returns the version for the ETag header.
func (w Webhook) ETagVersion() uint64 { return w.Version }

// shown returns the answer of a command. Answers are stored, so they are redacted only from a feature level on.
func (e *Endpoint) shown(v *op.View) Webhook {
	if feature.WebhookPrivacy.Enabled(v.Now) {
		return e.withStatus(v).redacted(v)
	}
	return e.withStatus(v)
}

func (e *Endpoint) withStatus(v *op.View) Webhook {
	w := Webhook{Endpoint: *e}
	w.Status = e.StatusIn(v)
	w.Secrets = slices.DeleteFunc(slices.Clone(e.Secrets), func(s Secret) bool { return s.Expired(v.At) })
	p, ok := ProgressOf(v.Now, e.ID)
	if !ok || v.Past() {
		return w
	}

	w.FailingSince, w.LastSuccessAt, w.Replay = p.Health.FailingSince, p.Health.LastSuccessAt, p.Replay
	w.DeadDeliveries, w.LastDeadAt = p.Dead, p.LastDeadAt
	if w.Status != Archived && e.Inherited(v) {
		w.Status, w.Reason = Disabled, Copied
	}

	if w.Status != Active {
		return w
	}

	switch w.Reason = e.Lapse(v); {
	case w.Reason != "":
		w.Status = Disabled
	case p.Health.UnreachableSince != 0:
		w.Status, w.NextAttemptAt = Unreachable, p.Health.NextProbe(v.Time)
	case feature.WebhookFailures.Enabled(v.Now):
		w.Reason, w.NextAttemptAt = e.delay(v, p)
	}

	return w
}

// delay returns why the events of an active endpoint wait, and until when, if that is known.
func (e *Endpoint) delay(v *op.View, p *Progress) (reason string, until state.Time) {
	switch limited := growth.FailedDeliveries.Until(v.Now, v.Time, e.Account()); {
	case limited != 0:
		return TooManyFailures, limited
	case p.ThrottledUntil > v.Time:
		return Throttled, p.ThrottledUntil
	case p.Undelivered >= MaxRetries && p.retries(v.Now) >= MaxRetries:
		return TooManyRetries, 0
	}
	return "", 0
}

// GetInput names a webhook.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=whk" doc:"ID of the webhook"`
}

// Get returns an endpoint.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Webhook]{
	Name:    "get",
	Summary: "Show a webhook and its status.",
	Doc:     "Secrets and header values are never shown. Only the owner sees the path and the query of the URL.",
	Route:   "GET /v1/webhooks/{id}",
	Access:  endpoints.Seen("read"),
	Example: GetInput{ID: exampleID},
	Result:  example,
}, func(v *op.View, in GetInput) (Webhook, error) {
	e, err := endpoints.Get(v, in.ID)
	if err != nil {
		return Webhook{}, err
	}
	return e.withStatus(v).redacted(v), nil
})

// ListInput is the input of List.
type ListInput struct {
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only the webhooks of this scope; its administrators also see the webhooks of other principals"`
	Status  string `json:"status,omitempty" op:"query,enum=active|unreachable|paused|disabled|archived" doc:"only those with this status; default: all but archived"`
	All     bool   `json:"all,omitempty" op:"query,schema=2" doc:"also the webhooks of other principals in the organizations that you own; for cluster administrators all webhooks, without their content"`
	op.Paging
}

// List returns the endpoints of the caller or of a scope.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Webhook]]{
	Name:    "list",
	Schema:  2,
	Summary: "List your webhooks, or the webhooks of a scope that you administer.",
	Route:   "GET /v1/webhooks",
	Access:  op.Anyone("list"),
	Result:  op.NewPage([]Webhook{example}, ""),
	Cursor:  []string{prefix},
}, func(v *op.View, in ListInput) (op.Page[Webhook], error) {
	from := record.Selection{All: in.All, ScopeID: in.ScopeID, Paging: in.Paging}
	return record.PageOf(v, endpoints, from, func(e *Endpoint) (Webhook, bool) {
		w := e.withStatus(v).redacted(v)
		return w, record.HasStatus(w.Status, in.Status)
	}), nil
})

const (
	exampleID    = "whk_01890a5d0c1e7000a000000000000050"
	exampleEvent = "evt_01890a5d0c1e7000a000000000000051"
)

var (
	example = Webhook{Endpoint: Endpoint{
		ID: exampleID, OwnerID: "alice", Version: 1, CreatedAt: sample.Time, UpdatedAt: sample.Time, Secrets: []Secret{{CreatedAt: sample.Time}},
		Settings: Settings{URL: "https://app.example/hooks", EventTypes: []string{"object.updated"}, Payload: "thin", Ordering: "none", Status: Active},
	}}
	exampleWithSecret = WithSecret{example, signature.Secret(make([]byte, secretSize))}
)
