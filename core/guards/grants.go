package guards

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/tenancy"
)

// ofGrants returns the findings of the grants of a contract. areKept reports that a call has not named them, so that a
// missing field is a mistake of its schema.
func ofGrants(v *op.View, c *contract.Contract, areKept bool) (found []finding) {
	if len(c.Grants) == 0 || c.Status != contract.Active {
		return nil
	}

	f := declaredOrSampled(v, c)
	checkPath := func(names []string, grant, member string) []finding {
		if areKept && f.declared {
			return ofStrandedPath(f, names, "the grant "+strconv.Quote(grant))
		}

		return f.check([]datapath.Path{datapath.Of(names...)}, "/grants/"+grant+member)
	}

	for _, name := range slices.Sorted(maps.Keys(c.Grants)) {
		g := c.Grants[name]
		at := "/grants/" + name
		if g.To != "" {
			found = slices.Concat(found, checkPath(g.Names, name, "/to"), ofReceivers(f, c, g, at+"/to"))
		}

		for _, names := range g.Tested {
			found = append(found, checkPath(names, name, "/when")...)
		}

		found = slices.Concat(found, ofGrantCondition(v, f, g.When, at+"/when"), ofGrantScope(v, g, at+"/to_scope"))
	}

	return slices.Compact(found)
}

// ofReceivers returns a finding if the field that to names cannot have the ID of a principal.
func ofReceivers(f *fields, c *contract.Contract, g contract.DataGrant, pointer string) []finding {
	for _, r := range c.References {
		if !c.RenamedFields.Of(r.Names).Has(g.Names) {
			continue
		}

		const format = "a grant needs the IDs of principals or teams, but %s refers to objects of the type %q"

		return []finding{{
			Code: "path-not-id", Pointer: pointer, Detail: fmt.Sprintf(format, g.To, r.Type),
			Fix: "name another field, or set inherit on the reference to give access to the readers of its target",
		}}
	}

	return f.checkHoldsIDs(f.current(g.Names), "a grant", pointer)
}

// ofGrantCondition returns the findings of the values in a condition, which may be empty.
func ofGrantCondition(v *op.View, f *fields, when, pointer string) (found []finding) {
	p, refusal := search.ParsePredicate(when, pointer, false)
	if when == "" || refusal != nil {
		return nil
	}

	if p.Warning() != "" {
		found = append(found, finding{
			Code: "condition-never-matches", Pointer: pointer, Detail: p.Warning(), Fix: "correct the value",
		})
	}

	for _, literal := range p.Literals() {
		found = append(found, f.ofLiteral(literal, pointer)...)
	}

	return append(found, ofComparedPrincipals(v, p, "", pointer)...)
}

// ofGrantScope returns a finding if a grant names an archived scope. Each principal reads the contracts of the cluster,
// but only the managers of a model know the status of all its scopes.
func ofGrantScope(v *op.View, g contract.DataGrant, pointer string) []finding {
	h, ok := tenancy.Find(v, g.ScopeID)
	if !ok || !h.Archived || !v.Caller.HoldsAny(op.Administer, op.ReadAudit) {
		return nil
	}

	return []finding{{
		Code: "target-ended", Pointer: pointer,
		Detail: fmt.Sprintf("the scope %s is archived, so the grant gives no access", h.ID),
		Fix:    "name another scope, or remove the grant",
	}}
}
