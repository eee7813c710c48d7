package guards

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The access that data give is one more way to an object. It outlasts the end of a share, and lacks the redactions of
// the other ways. The functions of this file report that.

// mayStayGranted reports whether the type of an unshared object may have a grant.
func mayStayGranted(call op.Applied) bool {
	possible := true
	call.Peek(func(v state.View) {
		if h, known := objects.Find(v, call.ID("object_id")); known {
			possible = grants.Applies(v, h.Type, "")
		}
	})

	return possible
}

// ofUnproject returns a finding if the caller reads an object that a grant still gives to the scope.
func ofUnproject(v *op.View, in tenancy.UnprojectInput, _ op.Nothing) []finding {
	h, ok := objects.Find(v, in.ObjectID)
	if !ok || h.Lifecycle != objects.Active || !grants.InScope(v, h, in.ID) {
		return nil
	}

	if !v.WithPublicIn(op.AnyScope).Decide("read", op.Read, op.Object(h.ID)).Allowed {
		return nil
	}

	return []finding{{
		Code: "still-granted", Pointer: "/object_id",
		Detail: fmt.Sprintf("the scope %s still has the object, by a grant of the contract of its type", in.ID),
		Fix:    "change its data so that the grant ends",
	}}
}

// ofLiftedRedactions returns a finding for each redaction rule that the new readers of existing objects escape. A write
// that gives access is refused for that, but a build cannot be.
func ofLiftedRedactions(v *op.View, c *contract.Contract, out *contract.Contract) (all []finding) {
	pointer, ok := newOpening(v, c)
	if !ok || !out.IsBuilding() || !rules.Redacts(v) || !contract.MayHaveObjects(v, c.Type) {
		return nil
	}

	e := newRuleExaminer(v)
	f := declaredOrSampled(v, c)
	for _, stored := range rules.WithPaths(v, c.Type, "") {
		r := newExaminedRule(v, stored)
		if len(all) == maxRuleFindings || r.Type != rules.TypeRedaction || !e.isForType(r, c.Type, f) {
			continue
		}

		if !r.dependsOnWay(v, c) {
			continue
		}

		const format = "the redaction rule %q (%s) applies only through some scopes, so it hides nothing from " +
			"the new readers of existing objects, even if they have written the data that give them access"
		all = append(all, finding{
			Code: "redaction-lifted", Pointer: pointer, Detail: fmt.Sprintf(format, r.Name, r.ID),
			Fix: "to hide its fields from them too, bind it to the type, without the condition role",
		})
	}

	return all
}

// newOpening returns the place of a grant or an inherit that a version of a contract has added or changed.
func newOpening(v *op.View, c *contract.Contract) (pointer string, ok bool) {
	p := state.OrZero(grants.PolicyOf(v, c.Type))
	at := slices.IndexFunc(p.Declarations, func(d grants.Declaration) bool { return d.Evaluated == c.Version })

	switch {
	case at < 0 || c.OrgID != "":
		return "", false
	case p.Declarations[at].Inherits():
		return "/references", true
	}

	return "/grants/" + p.Declarations[at].Name, true
}

// isForType reports whether a rule names a type, or names none and has a path among the fields of the type.
func (e *ruleExaminer) isForType(r *examinedRule, typ string, f *fields) bool {
	types := e.typesOf(r)
	isField := func(p rulePath) bool { return slices.ContainsFunc(datapath.Readings(p.text), f.has) }

	return slices.Contains(types, typ) || (slices.Contains(types, "") && slices.ContainsFunc(r.paths(), isField))
}

// dependsOnWay reports whether a redaction applies only to the access through a scope. The scope of a grant does
// not count, since its rules apply to that grant.
func (r *examinedRule) dependsOnWay(v *op.View, c *contract.Contract) bool {
	needsRole := len(r.values("role")) > 0
	if !needsRole && r.IsBoundTo(v, rules.Target{TargetType: rules.TargetObjectType, TargetID: c.Type}) {
		return false
	}

	return slices.ContainsFunc(r.targets, func(t rules.Target) bool {
		p := r.Placement(v, t)

		switch {
		case t.TargetType != rules.TargetScope:
			return needsRole
		case p.ScopeKind == tenancy.KindOrg:
			return needsRole && !p.WholeOrg
		}

		return p.ScopeKind != tenancy.KindEnvironment && !grants.HasNamed(v, c.Type, urn.ID(t.TargetID))
	})
}
