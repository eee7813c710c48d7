package guards

import (
	"fmt"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ofComparedPrincipals returns a finding if a condition compares a principal with a name instead of an ID. org is the
// organization of the rule, if it has one.
func ofComparedPrincipals(v *op.View, p *search.Predicate, org urn.ID, pointer string) []finding {
	for _, literal := range p.PrincipalLiterals() {
		value := literal.Value.JSON()
		if namesPrincipal(v, value.Text, org) {
			continue
		}

		const format = "%s is the ID of a principal, but %.100s is not the ID of one that you know"

		return []finding{{
			Code: "target-unknown", Pointer: pointer, Detail: fmt.Sprintf(format, literal.Path, value.Append(nil)),
			Fix: "write the exact ID, or for the caller me without quotes",
		}}
	}

	return nil
}

// namesPrincipal reports whether a text has the form of a generated ID, or is a custom one that the caller knows.
func namesPrincipal(v *op.View, text string, org urn.ID) bool {
	id := urn.ID(text)
	if urn.IsValid(id, urn.PrefixUser) || urn.IsValid(id, urn.PrefixService) || id == v.Caller.ID {
		return true
	}

	if _, f := urn.ParsePrincipal(text); f != nil {
		return false
	}

	if v.Caller.HoldsAny(op.Administer) {
		_, exists := identity.Find(v, id)
		return exists
	}

	return org != "" && state.Any(tenancy.History(v, org, id, "").Each, func(*tenancy.Membership) bool { return true })
}
