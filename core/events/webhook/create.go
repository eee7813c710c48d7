package webhook

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	maxPerOwner   = 100
	maxTargetType = 256 // bytes
)

// CreateInput is the input of Create.
type CreateInput struct {
	URL         string   `json:"url" op:"required,min=1" doc:"the https URL that receives the requests"`
	Name        string   `json:"name,omitempty" op:"max=128" doc:"display name"`
	EventTypes  []string `json:"event_types,omitempty" op:"max=50,words,completes=event_type" doc:"send only these event types, such as object.updated or object.*"`
	TargetTypes []string `json:"target_types,omitempty" op:"max=50,words,completes=object_type" doc:"send only events about these target types, such as the types of your objects"`
	ScopeID     urn.ID   `json:"scope_id,omitempty" op:"id=scp|org" doc:"send only events about this scope and the objects that are shared into it"`
	Payload     string   `json:"payload,omitempty" op:"enum=thin|full" doc:"thin (default) sends IDs; full adds the state of the target"`
	Ordering    string   `json:"ordering,omitempty" op:"enum=none|per_target" doc:"none (default), or per_target to send the events of a target one after another"`
	Effects     []string `json:"effects,omitempty" op:"max=50,words,enum=created|updated|deleted,schema=2,since=13" doc:"send only events about objects with these effects; includes rollbacks, restores and merges"`
	HeadersInput
	SealedSecret op.Sealed `json:"sealed_secret,omitempty" op:"prepared" doc:"the secret, encrypted"`
}

// Create creates an endpoint, which starts at the end of the trail.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, WithSecret]{
	Name:    "create",
	Since:   feature.Events,
	Schema:  2,
	Summary: "Create a webhook; its signing secret is shown once.",
	Doc: "The webhook receives the later events that you could list with the same credential. It inherits the permission scopes, " +
		"the organization and the expiry of an API key. A principal can have 100 webhooks.",
	Route:     "POST /v1/webhooks",
	Status:    201,
	Access:    op.Anyone("create"),
	Faults:    []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InsufficientScope, fault.LimitExceeded, fault.PreconditionFailed, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen, fault.TenantContextMissing},
	Example:   CreateInput{URL: example.URL, EventTypes: example.EventTypes},
	Result:    exampleWithSecret,
	Undo:      op.Reversible("webhook.archive"),
	Normalize: func(in *CreateInput) *fault.Fault { return normalize(&in.URL, in.EventTypes, in.TargetTypes) },
	Needs:     needs,
	Prepare: func(env op.Env, in *CreateInput) (string, error) {
		if err := cmp.Or(checkURL(env, in.URL), in.seal(env)); err != nil {
			return "", err
		}
		return newSecret(env, &in.SealedSecret)
	},
	Assemble: (*WithSecret).assemble,
}, func(tx *op.Tx, in CreateInput) (_ WithSecret, err error) {
	if f := events.CheckEffects(in.Effects, in.EventTypes); f != nil {
		return WithSecret{}, f
	}

	e := &Endpoint{
		ID: tx.NewID(prefix), OwnerID: tx.Caller.ID, CreatedAt: tx.Time(), Indexed: feature.OrgRecords.Enabled(tx),
		Secrets: []Secret{{CreatedAt: tx.Time(), Value: in.SealedSecret}},
		Settings: Settings{
			Name: in.Name, EventTypes: set(in.EventTypes), TargetTypes: set(in.TargetTypes), Headers: in.or(nil, tx.Time()),
			Payload: cmp.Or(in.Payload, "thin"), Ordering: cmp.Or(in.Ordering, "none"), Status: Active,
			Effects: set(in.Effects),
		},
	}
	if in.ScopeID != "" {
		e.OrgID, _ = tenancy.OrgOf(tx, in.ScopeID)
		err = e.setScope(tx, in.ScopeID)
	} else {
		e.OrgID, err = tx.OrgOfNew()
	}
	if err := cmp.Or(e.setURL(tx, "create", in.URL), err, checkRoom(tx, e.OwnerID)); err != nil {
		return WithSecret{}, err
	}
	e.save(tx, "create", nil)
	return WithSecret{Webhook: e.shown(tx.View())}, nil
})

// normalize checks the filters and converts the texts in place. Event types depend on the release, so apply does not
// check them.
func normalize(url *string, eventTypes, targetTypes []string) *fault.Fault {
	*url = cmp.Or(strings.TrimSpace(*url), *url)
	return NormalizeFilters(eventTypes, targetTypes)
}

// NormalizeFilters checks the members event_types and target_types of an input, and converts them in place.
func NormalizeFilters(eventTypes, targetTypes []string) *fault.Fault {
	for i, t := range eventTypes {
		if eventTypes[i] = strings.TrimSpace(t); !events.CheckType(eventTypes[i]) {
			return fault.InvalidAs("/event_types/"+strconv.Itoa(i), "unknown-event-type", "is not an event type; GET /v1/events/types lists them")
		}
	}
	for i, t := range targetTypes {
		if targetTypes[i] = canon.NormalizeText(t); targetTypes[i] == "" || len(t) > maxTargetType {
			return fault.InvalidAs("/target_types/"+strconv.Itoa(i), "length", "must have 1 to 256 bytes")
		}
	}
	return nil
}

// set returns the texts sorted and without duplicates; nil if there are none.
func set(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }

// setScope sets the scope filter to a scope that the caller can see, or removes it.
func (e *Endpoint) setScope(tx *op.Tx, id urn.ID) error {
	if id == "" || id == e.ScopeID {
		e.ScopeID = id
		return nil
	}
	if err := tx.RequireLevel("read", op.Read, op.Scope(id)); err != nil {
		return err
	}
	if org, _ := tenancy.OrgOf(tx, id); e.OrgID != "" && org != e.OrgID {
		return fault.New(fault.OrgMismatch, "the scope is not in the organization of the webhook; create another webhook for it")
	}
	scope, _ := tenancy.Find(tx, id)
	e.ScopeID = scope.ID
	return e.checkOpen(tx)
}

var tooMany = fault.Reason("a principal can have at most %d webhooks, including those of archived scopes; archive one first", "a principal can have at most %s webhooks, including the webhooks of archived scopes; archive one first")

// checkRoom returns an error if a principal cannot have another endpoint. Endpoints of archived scopes count: they keep
// their progress, since a rollback can restore the scope.
func checkRoom(tx *op.Tx, owner urn.ID) error {
	if owned.Full(tx.View(), openByOwner.Under(tx, string(owner)), maxPerOwner, func(p *Progress) owned.Record {
		state.Charge(tx, 2*state.RecordWork)
		e, _ := Find(tx, p.ID)
		return e.fields().Record
	}) {
		return fault.New(fault.LimitExceeded, tooMany, maxPerOwner)
	}
	return nil
}

var needs = []op.Service{op.ServiceOf[outbox.Destinations]()}

// checkURL returns a fault if a URL is given that the node would never call.
func checkURL(env op.Env, url string) error {
	if url == "" {
		return nil
	}
	return op.Use[outbox.Destinations](env).CheckURL(env.Context(), "url", url)
}
