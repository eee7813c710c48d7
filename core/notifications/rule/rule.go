// Package rule stores notification rules, which select events and name the principals to notify.
package rule

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on notification rules.
var Ops = &op.Set{Noun: Entity, Group: "Events", Short: "Turn events into notifications", InOrgs: true, Templates: true, Doc: "A notification rule turns events " +
	"into notifications for the principals that can see them."}

const (
	// Entity is the entity of the audit entries.
	Entity = "notification_rule"
	// Since is the feature level of notifications.
	Since  = 9
	prefix = "nrl"
)

// The statuses of a rule.
const (
	Active   = "active"
	Archived = "archived"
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
	Status      string     `cbor:"21,keyasint" json:"status" doc:"active or archived"`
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
	// Indexed is owned.Record.Indexed.
	Indexed bool `cbor:"7,keyasint,omitempty" json:"-"`
}

// Columns implements op.Tabular.
func (Rule) Columns() []string {
	return []string{"id", "name", "topic", "event_types", "channels", "status"}
}

// ETagVersion returns the version for the ETag header.
func (r Rule) ETagVersion() uint64 { return r.Version }

var (
	byOwner = &state.Index[Rule]{Space: key.NotificationRuleOwner, Keys: func(r *Rule, add func(key.Key)) {
		add(state.Key(key.NotificationRuleOwner, string(r.OwnerID), r.ID))
	}}
	byScope = &state.Index[Rule]{Space: key.NotificationRuleScope, Keys: func(r *Rule, add func(key.Key)) {
		if r.ScopeID != "" {
			add(state.Key(key.NotificationRuleScope, r.ScopeID, r.ID))
		}
	}}
	active = &state.Index[Rule]{Space: key.NotificationRuleActive, Keys: func(r *Rule, add func(key.Key)) {
		if id, _ := r.ID.Bytes(); r.Status == Active {
			add(activeOf(r.OwnerID).Fixed16(id))
			add(activeIn(r.ScopeID).Fixed16(id))
		}
	}}
	byOrg = owned.OrgIndex(key.NotificationRuleOrg, (*Rule).owned)
	rules = state.NewTable(state.Spec[Rule]{
		Space:      key.NotificationRule,
		Key:        func(r *Rule) key.Key { return state.Key(key.NotificationRule, r.ID) },
		Indexes:    []*state.Index[Rule]{byOwner, byScope, active, byOrg},
		References: func(r *Rule, to func(key.Key)) { to(state.Key(key.Principal, string(r.OwnerID))) },
	})
	kind = &owned.Kind[Rule]{Space: key.NotificationRule, Table: rules, ByOwner: byOwner, ByScope: byScope, ByOrg: byOrg, Of: (*Rule).owned}
)

func (r *Rule) owned() owned.Record {
	return owned.Record{ID: r.ID, OwnerID: r.OwnerID, ScopeID: r.ScopeID, OrgID: r.OrgID, Indexed: r.Indexed}
}

func activeOf(owner urn.ID) key.Key {
	return state.Key(key.NotificationRuleActive, "owner", string(owner))
}

func activeIn(scope urn.ID) key.Key {
	if scope == "" {
		return state.Key(key.NotificationRuleActive, "none")
	}
	return state.Key(key.NotificationRuleActive, "scope", scope)
}

// Find returns a rule.
func Find(v state.View, id urn.ID) (*Rule, bool) {
	if !urn.IsValid(id, prefix) {
		return nil, false
	}
	return rules.Get(v, state.Key(key.NotificationRule, id))
}

// ActiveIn returns the active rules of a scope. For an empty ID, it returns those without a scope.
func ActiveIn(v state.View, scope urn.ID) (all []*Rule) {
	active.Open(v, state.Range{Prefix: activeIn(scope)}).Each(func(r *Rule) bool {
		all = append(all, r)
		return true
	})
	return all
}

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
		events.InScope(v, e, r.ScopeID) && (r.ScopeID != "" || r.OrgID == "" || r.OrgID == events.OrgOf(v, e))
}

// Totals describes all rules, so that the leader reads neither rules nor the trail without need.
type Totals struct {
	Active int `cbor:"1,keyasint,omitempty"`
	// Revision is the revision of the last change of a rule.
	Revision uint64 `cbor:"2,keyasint"`
	// From is the end of the trail at the last change that found Active at 0.
	From audit.Position `cbor:"3,keyasint"`
}

var totals = state.NewTable(state.Spec[Totals]{
	Space: key.NotificationRuleTotals,
	Key:   func(*Totals) key.Key { return state.Key(key.NotificationRuleTotals) },
})

// TotalsOf returns the totals. The view must be of the newest state.
func TotalsOf(v state.View) *Totals {
	if t, ok := totals.Get(v, state.Key(key.NotificationRuleTotals)); ok {
		return t
	}
	return &Totals{}
}

// store writes the next version of the rule.
func (r *Rule) store(tx *op.Tx, before *Rule) {
	r.Version, r.UpdatedAt, r.Revision = r.Version+1, tx.Time(), tx.Revision()
	rules.Put(tx.Tx, r)
	t := TotalsOf(tx)
	if t.Revision = tx.Revision(); t.Active == 0 {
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

// save stores and records the rule, unless it equals before.
func (r *Rule) save(tx *op.Tx, action string, before *Rule) {
	if reflect.DeepEqual(r, before) {
		return
	}
	r.store(tx, before)
	record := op.Record{Action: action, Entity: Entity, TargetID: r.ID, ScopeID: r.ScopeID, After: r}
	if before != nil {
		record.Before = before
	}
	if r.OrgID != "" {
		record.Metadata = []fault.Member{{Name: "org_id", Value: string(r.OrgID)}}
	}
	tx.Record(record)
}
