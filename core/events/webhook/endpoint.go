// Package webhook stores webhook endpoints, their positions in the audit trail and their deliveries. worker/webhook
// sends the requests.
package webhook

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on webhooks.
var Ops = &op.Set{Noun: "webhook", Group: "Events", Short: "Send events to a URL", InOrgs: true, Credentials: true, Doc: "A webhook sends the " +
	"events that its owner can see to a URL, as signed requests."}

// Entity is the entity of the audit entries.
const Entity = "webhook"

const prefix = "whk"

// The statuses of an endpoint. Unreachable is stored as Active.
const (
	Active      = "active"
	Unreachable = "unreachable"
	Paused      = "paused"
	Disabled    = "disabled"
	Archived    = "archived"
)

// The reasons why an endpoint is disabled. CredentialEnded and AccessEnded are stored as Active, since access can return.
const (
	Failing         = "failing"
	Gone            = "gone"
	CredentialEnded = "credential-ended"
	AccessEnded     = "access-ended"
	// Copied is not stored either; see Endpoint.Inherited.
	Copied = "copied"
)

// The reasons why the events of an active endpoint wait. They are not stored.
const (
	Throttled       = "throttled"
	TooManyFailures = "too-many-failures"
	TooManyRetries  = "too-many-retries"
)

// The payload and the ordering that are not the default.
const (
	Full      = "full"
	PerTarget = "per_target"
)

// Settings are the part of an endpoint that a rollback restores.
type Settings struct {
	Name        string   `cbor:"10,keyasint,omitempty" json:"name" doc:"display name"`
	URL         string   `cbor:"11,keyasint" json:"url" doc:"the URL that receives the requests; only its owner sees the path and the query"`
	EventTypes  []string `cbor:"12,keyasint,omitempty" json:"event_types,omitempty" doc:"the event types to send; all if absent"`
	TargetTypes []string `cbor:"13,keyasint,omitempty" json:"target_types,omitempty" doc:"the target types to send events about; all if absent"`
	ScopeID     urn.ID   `cbor:"14,keyasint,omitempty" json:"scope_id,omitempty" doc:"the scope to send events about; all if absent"`
	Payload     string   `cbor:"15,keyasint" json:"payload" doc:"thin, or full to include the target"`
	Ordering    string   `cbor:"16,keyasint" json:"ordering" doc:"none, or per_target to send the events of a target one after another"`
	Headers     []Header `cbor:"17,keyasint,omitempty" json:"headers,omitempty" doc:"the additional headers, without their values"`
	Status      string   `cbor:"18,keyasint" json:"status" doc:"active, unreachable, paused, disabled or archived"`
	Reason      string   `cbor:"19,keyasint,omitempty" json:"reason,omitempty" doc:"why it is disabled: failing, gone, credential-ended, access-ended or copied; or why it is active but waits: throttled, too-many-failures or too-many-retries"`
	OnlyOrg     urn.ID   `cbor:"20,keyasint,omitempty" json:"only_org,omitempty" doc:"the organization to send events about, from the key or the header Weir-Org; none for personal records"`

	Restrictions apikey.Restrictions `cbor:"21,keyasint" json:"restrictions" doc:"the restrictions of the credential that set the URL; they apply to all deliveries"`
	// ConfiguredIn is system.CopyID.
	ConfiguredIn string `cbor:"22,keyasint,omitempty" json:"configured_in,omitempty" doc:"in a copy of a cluster, the copy in which the URL was set; requests are sent only from there"`

	Effects []string `cbor:"23,keyasint,omitempty" json:"effects,omitempty" doc:"the effects of the events about objects to send; if absent, the effect does not matter"`
}

// Endpoint is the stored form of a webhook. Its JSON form contains nothing sealed.
type Endpoint struct {
	ID      urn.ID `cbor:"1,keyasint" json:"id" doc:"ID of the webhook"`
	OwnerID urn.ID `cbor:"2,keyasint" json:"owner_id" doc:"the principal whose events are sent"`
	OrgID   urn.ID `cbor:"3,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization that it belongs to"`
	Settings
	Secrets   []Secret   `cbor:"4,keyasint" json:"secrets" doc:"the signing secrets, newest first, without their values"`
	Version   uint64     `cbor:"5,keyasint" json:"version" doc:"increases with each change"`
	CreatedAt state.Time `cbor:"6,keyasint" json:"created_at" doc:"time of the creation"`
	UpdatedAt state.Time `cbor:"7,keyasint" json:"updated_at" doc:"time of the last change"`
	// Indexed is record.Fields.Indexed.
	Indexed bool `cbor:"8,keyasint,omitempty" json:"-"`
	// TransferredAt is when it last got another owner.
	TransferredAt state.Time `cbor:"9,keyasint,omitempty" json:"-"`
	// Plugin and hooks are set if the endpoint is derived from a plugin.
	Plugin *integrations.Row      `cbor:"-" json:"-"`
	hooks  []integrations.Binding `cbor:"-" json:"-"`
}

const archivedDetail = "the webhook or its scope is archived; create a new webhook"

// A rollback restores a URL with the restrictions that it had. Secrets stay as they are.
var endpoints = record.Declare(Ops, record.Kind[Endpoint]{
	Entity: Entity, Prefix: prefix, Noun: "webhook endpoint", Since: feature.Events,
	Spaces:  record.Spaces{Rows: key.Webhook, ByOwner: key.WebhookOwner, ByScope: key.WebhookScope, ByOrg: key.WebhookOrg},
	Content: func(e *Endpoint) []any { return []any{&e.Settings} },
	Manage:  owned.Managers, Rollback: owned.Owner, Stoppable: true, Redact: redactHistory,
	Events: "created updated transferred paused resumed disabled archived restored test delivery_dead",
	Fields: (*Endpoint).fields,
	Released: &record.Released{
		ArchivedCode: fault.PreconditionFailed, ArchivedDetail: archivedDetail,
		Unchanged: op.NothingToRevert("the webhook already has these settings"), IgnoresRules: true,
	},
})

var _ = endpoints.OnWrite(updateProgress).OnRollback(func(tx *op.Tx, e, before *Endpoint) error {
	if feature.WebhookPrivacy.Enabled(tx) && !sameOrigin(e.URL, before.URL) {
		e.Headers = without(e.Headers, before.Headers) // an update below that feature level kept them for another origin
	}
	if e.Status == Archived {
		e.Reason = ""
	} else if before.Status == Archived && checkRoom(tx, e.OwnerID) != nil {
		return fault.New(fault.PreconditionFailed, "the owner already has %d webhooks; archive one first", maxPerOwner)
	}
	return nil
})

func (e *Endpoint) fields() record.Fields {
	return record.Fields{
		Record: owned.Record{ID: e.ID, OwnerID: e.OwnerID, ScopeID: e.ScopeID, OrgID: e.OrgID}, Indexed: e.Indexed,
		Name: &e.Name, Status: &e.Status, Version: &e.Version, UpdatedAt: &e.UpdatedAt,
	}
}

// Account returns the owner and the organization whose limits apply.
func (e *Endpoint) Account() growth.Account { return growth.Account{Owner: e.OwnerID, Org: e.OrgID} }

// Find returns the endpoint of a webhook or of a plugin. For a plugin, the view must be of the newest state.
func Find(v state.View, id urn.ID) (*Endpoint, bool) {
	if e, ok := endpoints.Find(v, id); ok {
		return e, true
	}
	return ofPlugin(v, id)
}

// StatusIn returns the stored status, or Archived while the scope of the endpoint is archived.
func (e *Endpoint) StatusIn(v state.View) string {
	if e.ScopeID != "" {
		if scope, ok := tenancy.Find(v, e.ScopeID); !ok || scope.Archived {
			return Archived
		}
	}
	return e.Status
}

func updateProgress(tx *op.Tx, e, before *Endpoint) {
	switch p, open := ProgressOf(tx, e.ID); {
	case e.Status == Archived:
		forget(tx, e.ID)
	case !open:
		(&Progress{ID: e.ID, OwnerID: e.OwnerID}).start(tx)
	case e.ConfiguredIn != before.ConfiguredIn: // the events so far were meant for the receiver of another cluster
		p.dropBacklog(tx)
		p.skip(tx)
		p.Requests = nil
		p.reset(tx)
	case e.URL != before.URL, e.Status == Active && before.Status != Active:
		p.reset(tx)
	}
}

// save is Store.Save, with the reason of a disabled endpoint in the audit entry.
func (e *Endpoint) save(tx *op.Tx, action string, before *Endpoint) {
	var facts []fault.Member
	if e.Reason != "" {
		facts = []fault.Member{{Name: "reason", Value: e.Reason}}
	}
	endpoints.Save(tx, action, e, before, facts...)
}

var _ = endpoints.OnErase(func(e *Endpoint) { e.URL, e.Headers, e.Secrets = "", nil, make([]Secret, 1) }, func(e *Endpoint) {
	e.EventTypes, e.TargetTypes = []string{personal.Name}, nil
}, nil)
