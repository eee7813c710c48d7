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
		Fix: "to restrict that access too, a rule of the cluster must be bound to the type, without role or scope_id",
	}
}

// isLifted reports whether a declaration of a type gives access that escapes a rule.
func (e *ruleExaminer) isLifted(r *examinedRule, typ string, d *grants.Declaration) bool {
	if !e.dependsOnWay(r, typ, d) {
		return false
	}

	covered := append([]string{typ, objects.FileType}, grants.Inheriting(e.v, typ)...)

	return slices.ContainsFunc(covered, func(t string) bool {
		isWritten := d.Gives() == op.Write && (t == typ || t == objects.FileType)
		if r.paths() == nil {
			return e.liftsDenial(r, t, t != typ, isWritten)
		}

		isOnUpdates := len(r.values("action")) == 0 || r.namesAction("update") || t == objects.FileType
		isOnReading := r.Type == rules.TypeRedaction || r.namesAction("read")

		return (isOnReading || (isWritten && isOnUpdates)) && e.hasPathsIn(r, t) && !e.isRepeatedOn(r, t)
	})
}

// liftsDenial is isLifted for a rule without paths, and one type. The types of files and referrers are dependents. A
// denial to read or update the object itself only closes the scope, so it does not count.
func (e *ruleExaminer) liftsDenial(r *examinedRule, typ string, isDependent, isWritten bool) bool {
	types := e.typesOf(r)
	isNamed := slices.Contains(types, typ)

	switch {
	case !isNamed && !slices.Contains(types, ""):
		return false
	case r.namesAction("file_link"):
		return true
	case !isDependent:
		return isWritten && r.namesAction("rollback")
	case isWritten && r.namesAction("create", "delete"):
		return true
	}

	return isNamed && (isWritten || len(r.values("action")) == 0 || r.namesAction("read"))
}

// namesAction reports whether the condition action has one of some actions.
func (r *examinedRule) namesAction(actions ...string) bool {
	return slices.ContainsFunc(r.values("action"), func(named string) bool { return slices.Contains(actions, named) })
}

// dependsOnWay reports whether a rule applies only through scopes, and one of them may have objects of a type. The
// declaration's own scope does not count.
func (e *ruleExaminer) dependsOnWay(r *examinedRule, typ string, d *grants.Declaration) bool {
	needsRole := len(r.values("role")) > 0
	isLeft := func(id string) bool {
		scope, exists := tenancy.Find(e.v, urn.ID(id))
		switch {
		case !exists || scope.ID == d.ScopeID:
			return false
		case scope.Kind == tenancy.KindOrg && (r.Reach != "" || (d.IsToScope() && d.ScopeID == "")):
			return false
		}

		return e.hasObjects(typ, scope.ID)
	}

	if scopes := r.values("scope_id"); len(scopes) > 0 {
		return len(r.targets) > 0 && slices.ContainsFunc(scopes, isLeft)
	}

	return slices.ContainsFunc(r.targets, func(t rules.Target) bool {
		if t.TargetType != rules.TargetScope {
			return needsRole && !d.IsToScope() && e.mayCover(t, typ)
		}

		switch p := r.Placement(e.v, t); p.ScopeKind {
		case tenancy.KindOrg:
			// Without a role, its paths and its denials of create hold on each way to the objects of the organization.
			isOnAllWays := !needsRole && (r.paths() != nil || slices.Equal(r.values("action"), []string{"create"}))

			return !isOnAllWays && !p.WholeOrg && !d.IsToScope() && isLeft(t.TargetID)
		case tenancy.KindEnvironment:
			return false
		}

		return isLeft(t.TargetID)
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
	actions := r.values("action")
	if r.ControlsAccess() && typ != objects.FileType {
		actions = []string{"update"} // a grant allows no creation
	}

	names := func(p rulePath) []string { return datapath.NamesOf(p.text) }

	var general [][]string
	for _, stored := range rules.Restricting(e.v, typ) {
		other := newExaminedRule(e.v, stored)
		if other.ControlsAccess() == r.ControlsAccess() && other.isGeneral(typ, actions) {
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

// isGeneral reports whether the conditions of a rule match each caller, for a type and some actions, or all if empty.
func (r *examinedRule) isGeneral(typ string, actions []string) bool {
	isOmitted := func(action string) bool { return !r.namesAction(action) }

	return !slices.ContainsFunc(r.conditions.Members, func(m canon.Member) bool {
		switch m.Name {
		case "redactions", "paths":
			return false
		case "object_type":
			return !slices.Contains(r.values(m.Name), typ)
		case "action":
			return len(actions) == 0 || slices.ContainsFunc(actions, isOmitted)
		}

		return true
	})
}
