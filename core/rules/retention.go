package rules

import (
	"iter"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// TypeRetention is the type of the rules that package lifecycle runs.
const TypeRetention = "retention"

// The actions of a retention rule.
const (
	RetentionCool   = "cool"
	RetentionDelete = "delete"
	RetentionPurge  = "purge"
)

const (
	sinceRetention = 11
	maxDays        = 36_500
	// maxRetentions is the number of bindings of retention rules in one organization, and to all object types together.
	maxRetentions = 100
)

// Retention is an active retention rule with one of its targets.
type Retention struct {
	// OrgID is the organization of the scope in TargetID. It is empty if the target is an object type.
	OrgID    urn.ID `cbor:"1,keyasint,omitempty"`
	RuleID   urn.ID `cbor:"2,keyasint"`
	TargetID string `cbor:"3,keyasint"`
	Action   string `cbor:"4,keyasint"`
	Days     int64  `cbor:"5,keyasint"`
	// Types are the alternatives of the condition object_type.
	Types []string `cbor:"6,keyasint,omitempty"`
}

var (
	retentionsByOrg = state.IndexOn(key.Declare(key.Space{ID: 0xE2D1, Layer: "rules", Name: "retention_target_org", Volatile: true}),
		func(x *Retention) []any { return []any{string(x.OrgID), x.RuleID, x.TargetID} })
	retentions = state.TableOn(key.Declare(key.Space{ID: 0xE2D0, Layer: "rules", Name: "retention_target", Volatile: true}),
		func(x *Retention) []any { return []any{x.RuleID, x.TargetID} }, retentionsByOrg)
)

// RetentionsIn returns the retention rules that are bound in an organization, or to object types if org is empty.
func RetentionsIn(v state.View, org urn.ID) iter.Seq[*Retention] {
	return retentionsByOrg.Under(v, string(org))
}

// RetentionsOf returns a retention rule with each of its targets, in their order.
func RetentionsOf(v state.View, rule urn.ID) iter.Seq[*Retention] { return retentions.Under(v, rule) }

// parseRetention validates the conditions of a retention rule.
func parseRetention(raw op.JSON) (x Retention, f *fault.Fault) {
	all, f := canon.Parse(raw)
	if f != nil {
		return x, f
	}
	for _, m := range all.Members {
		switch at := "/" + canon.Pointer(m.Name); m.Name {
		case attributeNames[attrObjectType]:
			x.Types, f = attrObjectType.values(m.Value, at)
		case TypeRetention:
		default:
			f = invalidCondition(at, "unknown condition; use object_type and retention")
		}
		if f != nil {
			return x, f
		}
	}
	terms, _ := all.Get(TypeRetention)
	action, _ := terms.Get("action")
	days, _ := terms.Get("after_days")
	x.Action = action.Text
	x.Days, _ = strconv.ParseInt(days.Text, 10, 64)
	switch {
	case terms.Kind != canon.Object || len(terms.Members) > 2:
		f = invalidCondition("/retention", "must be an object with action and after_days")
	case !slices.Contains([]string{RetentionCool, RetentionDelete, RetentionPurge}, x.Action):
		f = invalidCondition("/retention/action", "must be cool, delete or purge")
	case days.Kind != canon.Number || x.Days < 1 || x.Days > maxDays:
		f = invalidCondition("/retention/after_days", "must be an integer from 1 to 36500")
	}
	return x, f
}

var (
	notRetainer = fault.Reason("retention-needs-owner",
		"only the owners of its organization can manage this retention rule, and not through an agent or an impersonation")
	badRetentionTarget = fault.Reason("retention-target",
		"a retention rule can be bound to an object type by a cluster administrator, or to an organization or one of its scopes by an owner of the organization")
	tooManyRetentions = fault.Reason("retention-limit", "an organization, and all object types together, can have 100 bindings of retention rules; unbind one first")
)

// retentionOrg returns the organization whose owners manage the rule. It is empty for other rules, which follow their home.
func (r *row) retentionOrg(v state.View) (id urn.ID) {
	if r.Type == TypeRetention && r.ScopeID != "" {
		id, _ = tenancy.OrgOf(v, r.ScopeID)
	}
	return id
}

// checkRetainer returns an error unless the caller owns the organization, if there is one, and acts as itself. Cluster
// administrators cannot delete the objects of an organization, so they pass only if they stop a rule.
func (r *row) checkRetainer(v *op.View, in urn.ID, stops bool) error {
	allowed := in == "" || org.IsOwner(v.Now, in, v.Caller.ID, v.Time) || stops && v.Caller.Holds(op.Administer)
	if r.Type != TypeRetention || allowed && v.Caller.OnBehalfOf() == "" {
		return nil
	}
	return &op.AccessDenied{
		Fault: fault.New(fault.PermissionDenied, "%s", notRetainer), Action: "rule_change", Target: op.Target{Entity: Entity, ID: r.ID}, Decision: op.Decision{Visible: true},
	}
}

// checkRetentionTarget returns an error unless the caller may bind a retention rule to a target.
func (r *row) checkRetentionTarget(v *op.View, t target) error {
	if t.kind == TargetObjectType {
		return nil // checkTarget has required a rule of the cluster
	}
	if in, _ := tenancy.OrgOf(v, urn.ID(t.id)); t.kind == TargetScope && in != "" {
		return r.checkRetainer(v, in, false)
	}
	return fault.New(fault.ValidationFailed, "%s", badRetentionTarget)
}

// RequireRetention returns an error unless the ID names a retention rule that the caller may bind.
func RequireRetention(v *op.View, id urn.ID, action string) error {
	r, ok := find(v.Now, id)
	if !ok || !r.inOrg(v) {
		return op.NotFound()
	}
	if err := r.checkAuthority(v, action); err != nil {
		return err
	}
	if r.Type != TypeRetention {
		return fault.New(fault.PreconditionFailed, "the rule has the type %s; use a rule of the type retention", r.Type)
	}
	return r.checkRetainer(v, r.retentionOrg(v.Now), false)
}

// retentionChanged is the function of OnRetention.
var retentionChanged = func(*op.Tx, urn.ID) {}

// OnRetention sets the function that is called after a retention rule or one of its bindings has changed. Call it only to
// initialize a package variable.
func OnRetention(f func(tx *op.Tx, rule urn.ID)) bool {
	retentionChanged = f
	return true
}

// indexRetention checks the right to a stored change of a rule or of one of its bindings, and updates the rows of its targets.
// Commands and rollbacks both end here.
func (r *row) indexRetention(tx *op.Tx, stops bool) error {
	if r.Type != TypeRetention {
		return nil
	}
	if err := r.checkRetainer(tx.View(), r.retentionOrg(tx), stops); err != nil {
		return err
	}
	for _, x := range slices.Collect(RetentionsOf(tx, r.ID)) {
		retentions.Delete(tx.Tx, retentions.Key(x.RuleID, x.TargetID))
	}
	terms, _ := parseRetention(r.Body.Other)
	for _, b := range slices.Collect(state.Where(byRule.Under(tx, r.ID), func(b *Binding) bool { return b.Lifecycle == Active && r.Lifecycle == Active })) {
		x := terms
		x.RuleID, x.TargetID = r.ID, b.TargetID
		if b.TargetType == TargetScope {
			if x.OrgID, _ = tenancy.OrgOf(tx, urn.ID(b.TargetID)); x.OrgID == "" {
				continue // without an organization, the row would stand for a type
			}
		}
		if err := r.checkRetainer(tx.View(), x.OrgID, stops); err != nil { // a rule of the cluster can be bound in an organization
			return err
		}
		if len(state.Take(RetentionsIn(tx, x.OrgID), maxRetentions)) == maxRetentions {
			return fault.New(fault.LimitExceeded, "%s", tooManyRetentions).With("limit", int64(maxRetentions))
		}
		retentions.Put(tx.Tx, &x)
	}
	retentionChanged(tx, r.ID)
	return nil
}
