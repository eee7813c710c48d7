package guards

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The access that data give lacks the rules of the scopes that an object is in. A write is refused if its caller would
// escape such a rule, but no check has seen the data from before the grant or the rule. So the call that adds the later
// one has a finding. Stored guards have none, since an owner may mean to give that access.

// ofLiftedRules returns a finding for each rule that the new declarations of a contract lift on existing objects.
func ofLiftedRules(v *op.View, c, out *contract.Contract) (all []finding) {
	if c.OrgID != "" || !out.IsBuilding() || !contract.MayHaveObjects(v, c.Type) {
		return nil
	}

	isOlder := func(d grants.Declaration) bool { return d.Evaluated != c.Version }
	added := slices.DeleteFunc(slices.Clone(state.OrZero(grants.PolicyOf(v, c.Type)).Declarations), isOlder)
	if len(added) == 0 {
		return nil
	}

	e := newRuleExaminer(v)
	for _, stored := range rules.Restricting(v, "") {
		r := newExaminedRule(v, stored)
		at := slices.IndexFunc(added, func(d grants.Declaration) bool { return e.isLifted(r, c.Type, &d) })
		if at < 0 {
			continue
		}

		pointer := "/grants/" + added[at].Name
		if added[at].Inherits() {
			pointer = "/references"
		}

		all = append(all, ruleLifted(r, c.Type, &added[at], pointer))
		if len(all) == maxRuleFindings {
			break
		}
	}

	return all
}

// ofLiftingGrants returns a finding if a declaration lifts a changed rule on existing objects.
func (e *ruleExaminer) ofLiftingGrants(r *examinedRule) []finding {
	restricts := r.Type == rules.TypeRedaction || (r.ControlsAccess() && r.Effect == rules.Deny)
	if !restricts || len(r.values("when")) > 0 || !mayReadModel(e.v, contract.Entity, "") {
		return nil
	}

	for p := range grants.Policies(e.v, "") {
		for i := range p.Declarations {
			if d := &p.Declarations[i]; e.isLifted(r, p.Type, d) {
				return []finding{ruleLifted(r, p.Type, d, r.targetPointer)}
			}
		}
	}

	return nil
}

func ruleLifted(r *examinedRule, typ string, d *grants.Declaration, pointer string) finding {
	way := "the grant " + d.Name
	if d.Inherits() {
		way = "the reference with inherit"
	}

	const format = "the rule %q (%s) applies only through some scopes, so it does not restrict the access that %s gives " +
		"to existing objects of the type %q, even for the principals that have written their data"

	return finding{
		Code: "rule-lifted", Pointer: pointer, Detail: fmt.Sprintf(format, r.Name, r.ID, way, typ),
		Fix: "to restrict that access too, a rule of the cluster must be bound to the type, without role",
	}
}

// isLifted reports whether a declaration of a type gives access that escapes a rule.
func (e *ruleExaminer) isLifted(r *examinedRule, typ string, d *grants.Declaration) bool {
	if !e.dependsOnWay(r, typ, d) {
		return false
	}

	covered := append([]string{typ, objects.FileType}, grants.Inheriting(e.v, typ)...)
	actions := r.values("action")
	deniesAll := len(actions) == 0 && r.paths() == nil
	isOnReading := r.Type == rules.TypeRedaction || slices.Contains(actions, "read") || deniesAll

	return slices.ContainsFunc(covered, func(t string) bool {
		isOnUpdates := len(actions) == 0 || slices.Contains(actions, "update")
		isWritten := d.Gives() == op.Write && ((t == typ && isOnUpdates) || t == objects.FileType)

		switch {
		case !isOnReading && !isWritten:
			return false
		case r.paths() == nil: // a denial for the object itself only closes the scope
			return t != typ && slices.Contains(e.typesOf(r), t)
		}

		return e.hasPathsIn(r, t) && !e.isRepeatedOn(r, t)
	})
}

// dependsOnWay reports whether a rule applies only through scopes, and one of them may have objects of a type. The
// declaration's own scope does not count.
func (e *ruleExaminer) dependsOnWay(r *examinedRule, typ string, d *grants.Declaration) bool {
	needsRole := len(r.values("role")) > 0

	return slices.ContainsFunc(r.targets, func(t rules.Target) bool {
		if t.TargetType != rules.TargetScope {
			return needsRole && !d.IsToScope() && e.mayCover(t, typ)
		}

		scope := urn.ID(t.TargetID)
		switch p := r.Placement(e.v, t); p.ScopeKind {
		case tenancy.KindOrg:
			return needsRole && !p.WholeOrg && !d.IsToScope() && e.hasObjects(typ, scope)
		case tenancy.KindEnvironment:
			return false
		}

		return scope != d.ScopeID && e.hasObjects(typ, scope)
	})
}

// mayCover reports whether the caller can learn that a target other than a scope covers an object of a type, or one
// of its files or referrers.
func (e *ruleExaminer) mayCover(t rules.Target, typ string) bool {
	h, ok := objects.Find(e.v, urn.ID(t.TargetID))
	if t.TargetType != rules.TargetObject || !ok || !e.v.Decide("read", op.Read, op.Object(h.ID)).Allowed {
		return e.hasObjects(typ, "")
	}

	own := h.Granting(e.v).Type
	d, inherits := grants.Inherited(e.v, own)

	return own == typ || (inherits && d.TargetType == typ)
}

// hasObjects caches seesObjects.
func (e *ruleExaminer) hasObjects(typ string, scope urn.ID) bool {
	has, known := e.populated[typeIn{typ, scope}]
	if !known {
		has = seesObjects(e.v, typ, scope)
		e.populated[typeIn{typ, scope}] = has
	}

	return has
}

// hasPathsIn reports whether a rule with paths names a type, or names none and has a path among its fields.
func (e *ruleExaminer) hasPathsIn(r *examinedRule, typ string) bool {
	types := e.typesOf(r)
	if !slices.Contains(types, "") {
		return slices.Contains(types, typ)
	}

	f, ok := e.fieldsOf(typeIn{typ: typ})

	return ok && slices.ContainsFunc(r.paths(), func(p rulePath) bool {
		return slices.ContainsFunc(datapath.Readings(p.text), f.has) || (typ == objects.FileType && f.mayBeForFiles(p))
	})
}

// isRepeatedOn reports whether the rules that are bound to a type hide or protect each path of a rule for all callers.
func (e *ruleExaminer) isRepeatedOn(r *examinedRule, typ string) bool {
	isNarrowing := func(m canon.Member) bool {
		return !slices.Contains([]string{"redactions", "paths", "action", "object_type"}, m.Name)
	}

	names := func(p rulePath) []string { return datapath.NamesOf(p.text) }

	var general [][]string
	for _, stored := range rules.Restricting(e.v, typ) {
		other := newExaminedRule(e.v, stored)
		if other.ControlsAccess() == r.ControlsAccess() && !slices.ContainsFunc(other.conditions.Members, isNarrowing) {
			general = append(general, slicesx.Map(other.paths(), names)...)
		}
	}

	return !slices.ContainsFunc(r.paths(), func(p rulePath) bool {
		inner := names(p)

		return !slices.ContainsFunc(general, func(outer []string) bool {
			return len(outer) <= len(inner) && slices.Equal(outer, inner[:len(outer)])
		})
	})
}
