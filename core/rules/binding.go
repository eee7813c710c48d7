package rules

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Types of targets.
const (
	TargetScope       = "scope"
	TargetPrincipal   = "principal"
	TargetObjectType  = "object_type"
	TargetObject      = "object"
	TargetEnvironment = "environment"
	TargetConnector   = "connector"
)

// targets lists the types of targets. The order is the index of counts.Bound, which is stored.
var targets = []string{TargetScope, TargetPrincipal, TargetObjectType, TargetObject, TargetEnvironment, TargetConnector}

// MaxBound is the maximum number of access rules per target. It limits the cost of an access
// decision.
const MaxBound = 100

// target is an entity that rules are bound to.
type target struct{ kind, id string }

// Binding binds a rule to a target. There is at most one row per rule and target, which is reused
// if the rule is bound again.
type Binding struct {
	ID         urn.ID     `cbor:"1,keyasint" json:"id" doc:"the binding ID"`
	RuleID     urn.ID     `cbor:"2,keyasint" json:"rule_id" doc:"the rule ID"`
	TargetType string     `cbor:"3,keyasint" json:"target_type" doc:"scope, principal, object_type, object, environment or connector"`
	TargetID   string     `cbor:"4,keyasint" json:"target_id" doc:"the ID of the target; for object_type, the type"`
	Lifecycle  string     `cbor:"5,keyasint" json:"lifecycle" doc:"active or archived; archiving the rule ends its bindings"`
	BoundAt    state.Time `cbor:"6,keyasint" json:"bound_at" doc:"when the rule was last bound"`
	BoundBy    urn.ID     `cbor:"7,keyasint" json:"bound_by" doc:"the principal that last bound the rule"`
	UnboundAt  state.Time `cbor:"8,keyasint,omitempty" json:"unbound_at,omitzero" doc:"when the rule was unbound"`
	UnboundBy  urn.ID     `cbor:"9,keyasint,omitempty" json:"unbound_by,omitempty" doc:"the principal that unbound the rule"`
	Version    uint64     `cbor:"10,keyasint" json:"version" doc:"increased by each change"`
	Warning    string     `cbor:"-" json:"warning,omitempty" doc:"in the reply of rule.bind: a likely mistake"`
	op.Examined
}

// TableColumns implements op.Listed.
func (Binding) TableColumns() []string {
	return []string{"id", "rule_name!", "target_type", "target_name!", "lifecycle", "bound_by", "bound_at"}
}

func (b *Binding) target() target { return target{b.TargetType, b.TargetID} }

var byRule = state.IndexOn(key.RuleBindingRule, func(b *Binding) []any { return []any{b.RuleID, b.TargetType, b.TargetID, b.ID} })

var byTarget = state.IndexOn(key.RuleBindingTarget, func(b *Binding) []any { return []any{b.TargetType, b.TargetID, b.ID} })

var bindings = state.NewTable(state.Spec[Binding]{
	Space:      key.RuleBinding,
	Key:        func(b *Binding) key.Key { return state.Key(key.RuleBinding, b.ID) },
	References: func(b *Binding, to func(key.Key)) { to(state.Key(key.Rule, b.RuleID)) },
	Indexes:    []*state.Index[Binding]{byRule, byTarget},
})

func findBinding(v state.View, id urn.ID) (*Binding, bool) {
	return bindings.FindByID(v, urn.PrefixBinding, id)
}

// BindingsAbout returns a binding, or all that a rule ever had.
func BindingsAbout(v state.View, id urn.ID) (all []*Binding) {
	if b, ok := findBinding(v, id); ok {
		return []*Binding{b}
	}
	if urn.IsValid(id, urn.PrefixRule) {
		all = slices.AppendSeq(all, byRule.Under(v, id))
		state.Charge(v, len(all)*state.RecordWork)
	}
	return all
}

// bound returns the binding of a rule to a target.
func bound(v state.View, rule urn.ID, t target) (*Binding, bool) {
	return state.First(byRule.Under(v, rule, t.kind, t.id))
}

// targetRules lists the access rules and the redaction rules that are bound to a target, for access decisions. A target
// without such rules has no row.
type targetRules struct {
	TargetType string   `cbor:"1,keyasint"`
	TargetID   string   `cbor:"2,keyasint"`
	Rules      []urn.ID `cbor:"3,keyasint"`
	// Redactions has all rules that hide fields, and may have some that did earlier.
	Redactions []urn.ID `cbor:"4,keyasint,omitempty"`
}

func (r *targetRules) save(tx *op.Tx) {
	if len(r.Rules)+len(r.Redactions) == 0 {
		targetRuleTable.Delete(tx.Tx, state.Key(key.RuleRoster, r.TargetType, r.TargetID))
	} else {
		targetRuleTable.Put(tx.Tx, r)
	}
}

var targetRuleTable = state.NewTable(state.Spec[targetRules]{
	Space:     key.RuleRoster,
	Derived:   true,
	Cacheable: state.AlwaysCacheable[targetRules],
	Key:       func(r *targetRules) key.Key { return state.Key(key.RuleRoster, r.TargetType, r.TargetID) },
	References: func(r *targetRules, to func(key.Key)) {
		for _, id := range slices.Concat(r.Rules, r.Redactions) {
			to(state.Key(key.Rule, id))
		}
	},
})

func loadTargetRules(v state.View, t target) *targetRules {
	if r, ok := targetRuleTable.Get(v, state.Key(key.RuleRoster, t.kind, t.id)); ok {
		return r
	}
	return &targetRules{TargetType: t.kind, TargetID: t.id}
}

// HasBound reports whether an access rule or a redaction rule is bound to an object.
func HasBound(v state.View, object urn.ID) bool {
	return targetRuleTable.Has(v, state.Key(key.RuleRoster, TargetObject, string(object)))
}

// BoundObject returns the object whose HasBound depends on a key of the space key.RuleRoster, or "".
func BoundObject(k key.Key) urn.ID {
	if _, d := key.Decode(k); d.String() == TargetObject {
		return urn.ID(d.String())
	}
	return ""
}

// counts is a single row with the number of rules and bindings. It allows access decisions to skip
// lookups.
type counts struct {
	// Denials is the number of active access rules that deny.
	Denials uint64 `cbor:"1,keyasint"`
	// Bound is the number of active bindings of access rules for each type of target.
	Bound [6]uint64 `cbor:"2,keyasint"`
	// Others is the number of active bindings of other rules, maintained from feature level 2 on.
	Others uint64 `cbor:"3,keyasint,omitempty"`
	// Redactions is the number of rules that hide fields, and RedactedPrincipals counts their entries in the lists of principals.
	Redactions         uint64 `cbor:"4,keyasint,omitempty"`
	RedactedPrincipals uint64 `cbor:"5,keyasint,omitempty"`
	// CreatorQuotas is the number of quota rules of the cluster that have an effect.
	CreatorQuotas uint64 `cbor:"6,keyasint,omitempty"`
	// Protections is the number of Denials with the condition paths, and without when.
	Protections uint64 `cbor:"7,keyasint,omitempty"`
	// Reaching is the number of Denials and Redactions with ReachOrganization.
	Reaching uint64 `cbor:"8,keyasint,omitempty"`
	// OnData is the number of Denials with the condition when.
	OnData uint64 `cbor:"9,keyasint,omitempty"`
}

var countTable = state.NewTable(state.Spec[counts]{
	Space:     key.RuleTally,
	Cacheable: state.AlwaysCacheable[counts],
	Key:       func(*counts) key.Key { return state.Key(key.RuleTally) },
})

var countsKey = state.Key(key.RuleTally)

func loadCounts(v state.View) *counts {
	return state.OrZero(countTable.Get(v, countsKey))
}

// updateCounts applies a change to the counts and writes them if they differ.
func updateCounts(tx *op.Tx, change func(t *counts)) {
	t := loadCounts(tx)
	before := *t
	change(t)
	if *t != before {
		countTable.Put(tx.Tx, t)
	}
}

var tooManyRules = fault.Reason("one target has at most %d rules; say more in the conditions of fewer", "a target can have at most %s rules; combine their conditions in fewer rules")

// setActive activates or ends a binding.
func (b *Binding) setActive(tx *op.Tx, rule *row, active bool) error {
	if active && rule.Type == TypeRetention {
		if err := rule.checkRetentionTarget(tx.View(), b.target()); err != nil {
			return err
		}
	}

	if active {
		if f := rule.checkHidden(tx, nil); f != nil {
			return f
		}

		b.Lifecycle, b.BoundAt, b.BoundBy, b.UnboundAt, b.UnboundBy = Active, tx.Time(), tx.Caller.ID, 0, ""
	} else {
		b.Lifecycle, b.UnboundAt, b.UnboundBy = Archived, tx.Time(), tx.Caller.ID
	}

	b.Version++
	bindings.Put(tx.Tx, b)
	if !controlsAccess(rule.Type) {
		updateCounts(tx, func(t *counts) {
			switch {
			case active && feature.RateLimits.Enabled(tx):
				t.Others++
			case !active && t.Others > 0:
				t.Others--
			}
		})
		if active && rule.hides() {
			return rule.enlist(tx, b.target()).ErrorOrNil()
		}
		rule.delist(tx, b.target())
		return rule.indexRetention(tx, !active)
	}

	kind := slices.Index(targets, b.TargetType)
	r := loadTargetRules(tx, b.target())
	if active {
		if len(r.Rules) == MaxBound {
			return fault.New(fault.LimitExceeded, tooManyRules, MaxBound).With("max_rules", int64(MaxBound))
		}
		r.Rules = append(r.Rules, b.RuleID)
		updateCounts(tx, func(t *counts) { t.Bound[kind]++ })
	} else {
		r.Rules = slices.DeleteFunc(slices.Clone(r.Rules), func(id urn.ID) bool { return id == b.RuleID })
		updateCounts(tx, func(t *counts) { t.Bound[kind]-- })
	}

	r.save(tx)
	return nil
}

// record adds an audit entry for a change.
func (b *Binding) record(tx *op.Tx, rule *row, before *Binding) {
	r := op.Record{
		Action: "rule_change", Entity: EntityBinding, TargetID: b.ID, ScopeID: rule.ScopeID, Before: optional.Any(before), After: b,
		Metadata: []fault.Member{{Name: "rule_id", Value: string(b.RuleID)}, {Name: "bound_to", Value: b.TargetType}},
	}
	if b.TargetType == TargetScope {
		r.ScopeID = urn.ID(b.TargetID)
	}
	tx.Record(r)
}

var exampleBinding = Binding{
	ID: "bnd_01890a5d0c1e7000a000000000000009", RuleID: exampleID, TargetType: TargetObjectType, TargetID: "invoice",
	Lifecycle: Active, BoundAt: sample.Time, BoundBy: "root", Version: 1,
}
