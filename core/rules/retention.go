package rules

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/retain"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// TypeRetention is the type of the rules that package lifecycle runs.
const TypeRetention = "retention"

// allFiles is the target of a rule for the files of all objects.
var allFiles = target{TargetObjectType, objects.FileType}

// parseRetention validates the conditions of a retention rule.
func parseRetention(raw op.JSON) (x retain.Target, f *fault.Fault) {
	all, f := canon.Parse(raw)
	if f != nil {
		return x, f
	}

	for _, m := range all.Members {
		at := "/" + canon.Pointer(m.Name)
		switch m.Name {
		case attributeNames[attrObjectType]:
			x.Types, f = attrObjectType.values(m.Value, at, 0)
		case TypeRetention:
		default:
			f = invalidCondition(at, "unknown condition; use object_type and retention")
		}
		if f != nil {
			return x, f
		}
	}

	terms, _ := all.Get(TypeRetention)
	if at, problem := x.Parse(terms); problem != "" {
		f = invalidCondition("/retention"+at, problem)
	}

	return x, f
}

var (
	notRetainer = fault.Reason("retention-needs-owner",
		"only the owners of its organization can manage this retention rule, and not through an agent or an impersonation")
	badRetentionTarget = fault.Reason("retention-target",
		"a retention rule can be bound to an object type by a cluster administrator, or to an organization or one of its scopes by an owner of the organization")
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
		return system.MissingTarget(v, action, op.Target{Entity: Entity, ID: id})
	}
	if err := r.checkAuthority(v, action); err != nil {
		return err
	}
	if r.Type != TypeRetention {
		return fault.New(fault.PreconditionFailed, "the rule has the type %s; use a rule of the type retention", r.Type)
	}
	return r.checkRetainer(v, r.retentionOrg(v.Now), false)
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
	var all []retain.Target
	terms, _ := parseRetention(r.Body.Other)
	for b := range state.ChargeLeftovers(tx, byRule.Under(tx, r.ID)) {
		if b.Lifecycle != Active || r.Lifecycle != Active {
			continue
		}
		x := terms
		x.RuleID, x.TargetID = r.ID, b.TargetID
		x.Files = r.MayCoverFiles && x.Action != retain.Cool && selectsFiles(x.Types, b.target())
		if b.TargetType == TargetScope {
			if x.OrgID, _ = tenancy.OrgOf(tx, urn.ID(b.TargetID)); x.OrgID == "" {
				continue // without an organization, the row would stand for a type
			}
		}
		if err := r.checkRetainer(tx.View(), x.OrgID, stops); err != nil { // a rule of the cluster can be bound in an organization
			return err
		}
		all = append(all, x)
	}
	return retain.Replace(tx, r.ID, all)
}

// selectsFiles reports whether the condition object_type names the type of files, or the target does if there is no such condition.
func selectsFiles(types []string, t target) bool {
	if len(types) == 0 {
		return t == allFiles
	}
	return slices.Contains(types, objects.FileType)
}
