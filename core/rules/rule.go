// Package rules manages policy rules: versioned conditions with an effect, bound to targets. It
// stores the rules, controls who may change them, and evaluates which of them apply to a request.
// Package access combines the results.
package rules

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on rules.
var Ops = &op.Set{Noun: "rule", Group: "Access", Short: "Deny access under conditions", InOrgs: true, Doc: "Rules deny access that would " +
	"otherwise be allowed. A rule has conditions and an effect, and is bound to scopes, principals, object types, objects, environments or connectors."}

// Names of rules and bindings in the audit trail.
const (
	Entity        = "rule"
	EntityBinding = "rule_binding"
)

// Effects of a rule. Deny always takes precedence. Allow only appears in evaluations and grants no
// access.
const (
	Allow = "allow"
	Deny  = "deny"
)

// Lifecycles of rules and bindings.
const (
	Active   = "active"
	Archived = "archived"
)

// policies lists the types of rules that control access. Other types are interpreted by other
// packages.
var policies = []string{"access", "sharing", "visibility", "ownership", "constraint"}

// maxPriority is the maximum absolute value of a priority.
const maxPriority = 1_000_000

// row is a rule. ID, name, type and home never change. Version is the number of the newest version.
type row struct {
	ID          urn.ID `cbor:"1,keyasint"`
	Name        string `cbor:"2,keyasint"`
	Description string `cbor:"3,keyasint,omitempty"`
	Type        string `cbor:"4,keyasint"`
	// ScopeID or ObjectID is the home of the rule, if it has one. The rule can be bound only there,
	// and the administrators of its home can change it.
	ScopeID   urn.ID     `cbor:"5,keyasint,omitempty"`
	ObjectID  urn.ID     `cbor:"6,keyasint,omitempty"`
	Body      body       `cbor:"7,keyasint"`
	Lifecycle string     `cbor:"8,keyasint"`
	Version   uint64     `cbor:"9,keyasint"`
	CreatedAt state.Time `cbor:"10,keyasint"`
	CreatedBy urn.ID     `cbor:"11,keyasint"`
	UpdatedAt state.Time `cbor:"12,keyasint"`
	EntryID   urn.ID     `cbor:"13,keyasint"`
	// Changes is the number of changes, including archiving.
	Changes uint64 `cbor:"14,keyasint"`
	// MayCoverFiles is set for a retention rule that was created at feature.FileRetention or later. It never changes,
	// so no edit, binding or rollback makes an earlier rule remove files.
	MayCoverFiles bool `cbor:"15,keyasint,omitempty"`
	// ModelKey ties a rule of the cluster to the model of an application; see package modelkey.
	ModelKey string `cbor:"16,keyasint,omitempty"`
}

// body is the content of one version of a rule.
type body struct {
	Effect   string `cbor:"1,keyasint"`
	Priority int64  `cbor:"2,keyasint,omitempty"`
	// When contains the conditions of an access rule, Other the conditions of all other types, as canonical
	// JSON. A redaction rule with an effect also has them parsed, in When and Hide.
	When  conditions        `cbor:"3,keyasint,omitempty"`
	Other op.JSON           `cbor:"4,keyasint,omitempty"`
	Hide  []redaction.Field `cbor:"5,keyasint,omitempty"`
	// Quota has the parsed conditions of a quota rule with an effect.
	Quota *quotaTerms `cbor:"6,keyasint,omitempty"`
	// CallsOnly is effects: false. The rule then applies only to the action of a call; see Request.Effect.
	CallsOnly bool `cbor:"7,keyasint,omitempty"`
	// WholeOrg is ReachOrganization.
	WholeOrg bool `cbor:"8,keyasint,omitempty"`
	// Message is shown with a denial.
	Message string `cbor:"9,keyasint,omitempty"`
}

func (b *body) conditions() op.JSON {
	if len(b.Other) > 0 {
		return b.Other
	}
	return b.When.json()
}

// optedOut returns the member effects if it is false, and nil otherwise.
func (b *body) optedOut() *bool {
	if b.CallsOnly {
		return new(false)
	}
	return nil
}

// setEffects sets the member effects of a rule of a type, unless it is nil.
func (b *body) setEffects(kind string, effects *bool) *fault.Fault {
	if effects == nil {
		return nil
	}
	if !*effects && !controlsAccess(kind) {
		return fault.Invalid("/effects", "applies only to rules that control access")
	}
	b.CallsOnly = !*effects
	return nil
}

func (b *body) equal(c *body) bool {
	return b.Effect == c.Effect && b.Priority == c.Priority && string(b.conditions()) == string(c.conditions()) &&
		len(b.Hide) == len(c.Hide) && (b.Quota == nil) == (c.Quota == nil) && b.CallsOnly == c.CallsOnly &&
		b.WholeOrg == c.WholeOrg && b.Message == c.Message
}

// version is one immutable version of a rule.
type version struct {
	ID        urn.ID     `cbor:"1,keyasint"`
	RuleID    urn.ID     `cbor:"2,keyasint"`
	Number    uint64     `cbor:"3,keyasint"`
	Body      body       `cbor:"4,keyasint"`
	CreatedAt state.Time `cbor:"5,keyasint"`
	CreatedBy urn.ID     `cbor:"6,keyasint"`
	Reason    string     `cbor:"7,keyasint,omitempty"`
}

// byPriority orders rules by descending priority.
var byPriority = state.IndexOn(key.RulePriority, func(r *row) []any { return []any{rank(r.Body.Priority), r.ID} })

// rank converts a priority to an ascending sort key.
func rank(priority int64) uint64 { return uint64(maxPriority - priority) }

var rows = state.NewTable(state.Spec[row]{
	Space:     key.Rule,
	Cacheable: state.AlwaysCacheable[row],
	Key:       func(r *row) key.Key { return state.Key(key.Rule, r.ID) },
	References: func(r *row, to func(key.Key)) {
		to(state.Key(key.Registry, r.EntryID))
		if r.ScopeID != "" {
			to(state.Key(key.Scope, r.ScopeID))
		}
		if r.ObjectID != "" {
			to(state.Key(key.Object, r.ObjectID))
		}
	},
	Indexes: []*state.Index[row]{byPriority, byModelKey},
})

var versions = state.NewTable(state.Spec[version]{
	Space:      key.RuleVersion,
	Key:        func(x *version) key.Key { return state.Key(key.RuleVersion, x.RuleID, x.Number) },
	References: func(x *version, to func(key.Key)) { to(state.Key(key.Rule, x.RuleID)) },
})

func find(v state.View, id urn.ID) (*row, bool) {
	return rows.FindByID(v, urn.PrefixRule, id)
}

// denies reports whether the rule is active and denies access when it matches.
func (r *row) denies() bool {
	return r.Lifecycle == Active && r.Body.Effect == Deny && controlsAccess(r.Type)
}

// append stores the current body as a new version. The reason is stored, so released texts must not
// change.
func (r *row) append(tx *op.Tx, reason string) {
	r.Version++
	versions.Insert(tx.Tx, &version{
		ID: tx.NewID(urn.PrefixVersion), RuleID: r.ID, Number: r.Version, Body: r.Body,
		CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, Reason: reason,
	})
}

// put writes the rule after a change and updates the counts. It fails if the rule begins to hide fields, and one of its targets is full.
func (r *row) put(tx *op.Tx, before *row) error {
	var hidden []redaction.Field
	if before.hides() {
		hidden = before.Body.Hide
	}

	if f := r.checkHidden(tx, hidden); f != nil {
		return f
	}

	r.Changes++
	r.UpdatedAt = tx.Time()
	updateCounts(tx, func(t *counts) {
		if before != nil && before.denies() {
			t.Denials--
		}
		if r.denies() {
			t.Denials++
		}
		if before.protects() {
			t.Protections--
		}
		if r.protects() {
			t.Protections++
		}
		if before.isOnData() {
			t.OnData--
		}
		if r.isOnData() {
			t.OnData++
		}
		if before.hides() {
			t.Redactions--
		}
		if r.hides() {
			t.Redactions++
		}
		if before.reachesOrg() {
			t.Reaching--
		}
		if r.reachesOrg() {
			t.Reaching++
		}
		if before.limitsCreators() {
			t.CreatorQuotas--
		}
		if r.limitsCreators() {
			t.CreatorQuotas++
		}
	})
	rows.Put(tx.Tx, r)
	if r.hides() && !before.hides() {
		return r.enlistAll(tx)
	}
	if before == nil {
		return nil
	}
	return r.indexRetention(tx, r.Lifecycle == Archived)
}

// record adds an audit entry for a change.
func (r *row) record(tx *op.Tx, action string, before *row) {
	x := op.Record{Action: action, Entity: Entity, TargetID: r.ID, ScopeID: r.ScopeID, After: r.shown()}
	if before != nil {
		x.Before = before.shown()
	}
	tx.Record(x)
}

// Rule is a rule as returned to callers.
type Rule struct {
	ID          urn.ID     `json:"id" doc:"the rule ID"`
	Name        string     `json:"name" doc:"the name; it need not be unique"`
	Description string     `json:"description" doc:"the description"`
	Type        string     `json:"rule_type" doc:"access, sharing, visibility, ownership and constraint control access; redaction hides fields; retention cools, deletes or purges old objects; rate_limit limits calls; quota limits the number of objects; feature_flag has no effect"`
	Effect      string     `json:"effect" doc:"allow or deny"`
	Priority    int64      `json:"priority" doc:"the position in lists and reports, highest first; it does not affect the verdict"`
	Conditions  op.JSON    `json:"conditions" doc:"the conditions under which the rule matches; without conditions it always matches"`
	Effects     *bool      `json:"effects,omitempty" doc:"for a rule that controls access, whether its actions also apply to other calls with that effect, such as rollbacks; absent below feature level 12"`
	Reach       string     `json:"reach,omitempty" doc:"organization if the rule covers all objects and scopes of the organization that it is bound to; otherwise absent"`
	Message     string     `json:"message,omitempty" doc:"the text that a denial by the rule shows; absent if it has none"`
	ScopeID     *urn.ID    `json:"scope_id" doc:"the scope that the rule is restricted to; null if none"`
	ObjectID    *urn.ID    `json:"object_id" doc:"the object that the rule is restricted to; null if none"`
	Lifecycle   string     `json:"lifecycle" doc:"active or archived"`
	Version     uint64     `json:"version" doc:"the number of the newest version"`
	CreatedAt   state.Time `json:"created_at" doc:"when the rule was created"`
	CreatedBy   urn.ID     `json:"created_by" doc:"the principal that created the rule"`
	UpdatedAt   state.Time `json:"updated_at" doc:"when the rule was last changed"`
	EntryID     urn.ID     `json:"registry_entry_id" doc:"the registry entry of the rule"`
	ModelKey    string     `json:"model_key,omitempty" doc:"the unique key of the rule in the model of an application; absent if it has none"`
	op.Examined
}

// TableColumns implements op.Listed.
func (Rule) TableColumns() []string {
	return []string{
		"id", "name", "model_key?", "rule_type", "effect", "lifecycle", "scope_id?", "object_id?", "priority",
		"conditions",
	}
}

// ETagVersion returns the version for the ETag header.
func (r Rule) ETagVersion() uint64 { return r.Version }

// output returns the rule for a reply.
func (r *row) output(v state.View) Rule {
	out := r.shown()
	if controlsAccess(r.Type) && feature.Effects.Enabled(v) {
		out.Effects = new(!r.Body.CallsOnly)
	}
	return out
}

// shown returns the rule for its history and its audit entries, which must not depend on the feature level.
func (r *row) shown() Rule {
	return Rule{
		ID: r.ID, Name: r.Name, Description: r.Description, Type: r.Type, Effect: r.Body.Effect, Priority: r.Body.Priority,
		Conditions: r.Body.conditions(), ScopeID: optional.Of(r.ScopeID), ObjectID: optional.Of(r.ObjectID), Lifecycle: r.Lifecycle,
		Version: r.Version, CreatedAt: r.CreatedAt, CreatedBy: r.CreatedBy, UpdatedAt: r.UpdatedAt, EntryID: r.EntryID, Effects: r.Body.optedOut(),
		Reach: r.Body.reach(), ModelKey: r.ModelKey, Message: r.Body.Message,
	}
}

const exampleID urn.ID = "rul_01890a5d0c1e7000a000000000000008"

var example = Rule{
	ID: exampleID, Name: "No services", Description: "Services change no invoices.", Type: "access", Effect: Deny,
	Conditions: op.JSON(`{"action":["delete","update"],"principal_kind":"service"}`), Lifecycle: Active, Version: 1,
	CreatedAt: sample.Time, CreatedBy: "root", UpdatedAt: sample.Time, EntryID: "reg_01890a5d0c1e7000a000000000000001",
}
