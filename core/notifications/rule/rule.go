// Package rule stores notification rules, which select events and name the principals to notify.
package rule

import (
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on notification rules.
var Ops = &op.Set{Noun: Entity, Group: "Events", Short: "Turn events into notifications", InOrgs: true, Templates: true, Doc: "A notification rule turns events " +
	"into notifications for the principals that can see them."}

const (
	// Entity is the entity of the audit entries.
	Entity = "notification_rule"
	prefix = "nrl"
)

// The statuses of a rule.
const (
	Active   = record.Active
	Paused   = "paused"
	Archived = record.Archived
)

// The channels of a notification.
const (
	InApp   = "in_app"
	Email   = "email"
	Webhook = "webhook"
)

// The default templates.
const (
	DefaultTitle = "{{event_type}}"
	DefaultBody  = "{{target_type}} {{target_id}}"
)

// Recipients names the principals that a rule notifies.
type Recipients struct {
	Principals []urn.ID       `cbor:"1,keyasint,omitempty" json:"principals,omitempty" op:"max=100,id=principal" doc:"up to 100 principals"`
	Roles      []tenancy.Role `cbor:"2,keyasint,omitempty" json:"roles,omitempty" op:"max=50" doc:"the members of the scope that have one of these roles, directly or by a group"`
}

// Settings are the part of a rule that a rollback restores.
type Settings struct {
	Name        string     `cbor:"10,keyasint,omitempty" json:"name" doc:"display name"`
	EventTypes  []string   `cbor:"11,keyasint" json:"event_types" doc:"the event types that it matches"`
	TargetTypes []string   `cbor:"12,keyasint,omitempty" json:"target_types,omitempty" doc:"the target types that it matches; all if absent"`
	ScopeID     urn.ID     `cbor:"13,keyasint,omitempty" json:"scope_id,omitempty" doc:"the scope whose events it matches; all if absent"`
	OrgID       urn.ID     `cbor:"14,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the scope, or the one that the key or the header Weir-Org named"`
	Recipients  Recipients `cbor:"15,keyasint" json:"recipients" doc:"the principals to notify"`
	Channels    []string   `cbor:"16,keyasint" json:"channels" doc:"in_app, email and webhook"`
	WebhookID   urn.ID     `cbor:"17,keyasint,omitempty" json:"webhook_id,omitempty" doc:"the endpoint for the channel webhook"`
	Topic       string     `cbor:"18,keyasint" json:"topic" doc:"the topic that preferences refer to"`
	Title       string     `cbor:"19,keyasint" json:"title" doc:"the template of the title"`
	Body        string     `cbor:"20,keyasint" json:"body" doc:"the template of the body"`
	Status      string     `cbor:"21,keyasint" json:"status" doc:"active, paused or archived"`

	ExcludeActor bool `cbor:"22,keyasint,omitempty" json:"exclude_actor,omitempty" doc:"whether it leaves out the principal that caused the event"`

	Effects []string `cbor:"23,keyasint,omitempty" json:"effects,omitempty" doc:"the effects of the events about objects that it matches; if absent, the effect does not matter"`
}

// Rule is a notification rule.
type Rule struct {
	ID      urn.ID `cbor:"1,keyasint" json:"id" doc:"ID of the rule"`
	OwnerID urn.ID `cbor:"2,keyasint" json:"owner_id" doc:"the principal that created it or took it over"`
	Settings
	Version   uint64     `cbor:"3,keyasint" json:"version" doc:"increases with each change"`
	CreatedAt state.Time `cbor:"4,keyasint" json:"created_at" doc:"time of the creation"`
	UpdatedAt state.Time `cbor:"5,keyasint" json:"updated_at" doc:"time of the last change"`
	// Revision is the revision of the last change.
	Revision uint64 `cbor:"6,keyasint" json:"-"`
	// Indexed is record.Fields.Indexed.
	Indexed bool `cbor:"7,keyasint,omitempty" json:"-"`
	// Backlog is set only by Get and List.
	Backlog *Backlog `cbor:"-" json:"backlog,omitempty" doc:"present while events wait for the rules of its owner in its organization"`
}

// Columns implements op.Tabular.
func (Rule) Columns() []string {
	return []string{"id", "name", "topic", "event_types", "channels", "status"}
}

// ETagVersion returns the version for the ETag header.
func (r Rule) ETagVersion() uint64 { return r.Version }

var rules = record.Declare(Ops, record.Kind[Rule]{
	Entity: Entity, Prefix: prefix, Noun: "notification rule", Since: feature.Notifications,
	Spaces: record.Spaces{
		Rows: key.NotificationRule, ByOwner: key.NotificationRuleOwner, ByScope: key.NotificationRuleScope, ByOrg: key.NotificationRuleOrg,
		Active: key.NotificationRuleActive,
	},
	Content:  func(r *Rule) []any { return []any{&r.Settings} },
	Manage:   owned.Managers,
	PerOwner: maxActive, PerScope: maxActive, Limit: growth.Rules,
	Events: "created updated paused resumed transferred archived restored", Stoppable: true,
	Fields: func(r *Rule) record.Fields {
		return record.Fields{
			Record: owned.Record{ID: r.ID, OwnerID: r.OwnerID, ScopeID: r.ScopeID, OrgID: r.OrgID}, Indexed: r.Indexed,
			Name: &r.Name, Status: &r.Status, Version: &r.Version, UpdatedAt: &r.UpdatedAt, Revision: &r.Revision,
		}
	},
	Released: &record.Released{
		ArchivedCode: fault.PreconditionFailed, ArchivedDetail: "the rule is archived; create a new rule",
		Unchanged: op.NothingToRevert("the rule already has these settings"), IgnoresRules: true,
	},
})

var _ = rules.OnWrite(updateTotals).OnRollback(checkRollback)

// Find returns a rule.
func Find(v state.View, id urn.ID) (*Rule, bool) { return rules.Find(v, id) }

// ActiveIn returns the active and paused rules of a scope. For an empty ID, it returns the rules without a scope.
func ActiveIn(v state.View, scope urn.ID) []*Rule { return slices.Collect(rules.ActiveIn(v, scope)) }

// Before returns the rule as it was before a revision, and whether it was active then and is now. A change therefore never
// applies to earlier events, however late they are processed.
func (r *Rule) Before(v *op.View, revision uint64) (was *Rule, ok bool) {
	if r.Status != Active || r.Revision < revision {
		return r, r.Status == Active
	}
	if r.Version > 1 && revision > 1 {
		v.AtRevision(revision-1, func(past state.View) { was, ok = Find(past, r.ID) })
	}
	return was, ok && was.Status == Active
}

// Matches reports whether an event passes the filters.
func (r *Rule) Matches(v *op.View, e *events.Event) bool {
	return events.MatchType(r.EventTypes, e.Type) && (len(r.TargetTypes) == 0 || slices.Contains(r.TargetTypes, e.TargetType)) &&
		events.InScopeWith(v, e, r.ScopeID, r.Effects) &&
		(r.ScopeID != "" || r.OrgID == "" || r.OrgID == events.OrgOf(v, e))
}

// Totals describes all rules, so that the leader reads neither rules nor the trail without need.
type Totals struct {
	Active int `cbor:"1,keyasint,omitempty"`
	// Revision is the revision of the last change of a rule.
	Revision uint64 `cbor:"2,keyasint"`
	// From is the end of the trail at the last change that found Active at 0.
	From audit.Position `cbor:"3,keyasint"`
}

var totals = state.TableOn(key.NotificationRuleTotals, func(*Totals) []any { return nil })

// TotalsOf returns the totals. The view must be of the newest state.
func TotalsOf(v state.View) *Totals {
	return state.OrZero(totals.Find(v))
}

func updateTotals(tx *op.Tx, r, before *Rule) {
	t := TotalsOf(tx)
	t.Revision = tx.Revision()
	if t.Active == 0 {
		t.From = audit.End(tx)
	}
	if before != nil && before.Status == Active {
		t.Active--
	}
	if r.Status == Active {
		t.Active++
	}
	totals.Put(tx.Tx, t)
}

var _ = rules.OnErase(func(r *Rule) { r.Title, r.Body = "", "" }, func(r *Rule) {
	r.EventTypes, r.TargetTypes, r.Topic = []string{personal.Name}, nil, personal.Name
}, nil)
