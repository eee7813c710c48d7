package grants

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Scopes returns the scopes and the organization to which grants give an object, whatever its lifecycle is.
func Scopes(v state.View, h *objects.Header) []urn.ID { return ScopesOf(Of(v, h)) }

// ScopesOf returns the distinct scopes that some grants give their object to.
func ScopesOf(all iter.Seq[Held]) (scopes []urn.ID) {
	for held := range all {
		if held.IsToScope() && !slices.Contains(scopes, held.Receivers[0].ID) {
			scopes = append(scopes, held.Receivers[0].ID)
		}
	}

	return scopes
}

// InScope reports whether a scope or an organization is among the Scopes of an object.
func InScope(v state.View, h *objects.Header, scope urn.ID) bool {
	return hasScope(Scopes(v, h), scope)
}

func hasScope(all []urn.ID, scope urn.ID) bool {
	return slices.ContainsFunc(all, func(id urn.ID) bool { return tenancy.SameScope(id, scope) })
}

// Gives is InScope for an ID. A file is in the scopes of its parent.
func Gives(v state.View, object, scope urn.ID) bool {
	h, ok := objects.Find(v, object)

	return ok && InScope(v, h.Granting(v), scope)
}

// NamedScopes returns the scopes that the grants of a type name or have named. Callers must not change the result.
func NamedScopes(v state.View, typ string) []urn.ID {
	if p, ok := PolicyOf(v, typ); ok {
		return p.Scopes
	}

	return nil
}

// HasNamed reports whether a scope is among the NamedScopes of a type.
func HasNamed(v state.View, typ string, scope urn.ID) bool {
	return hasScope(NamedScopes(v, typ), scope)
}

// TypesNaming returns the types for which HasNamed is true.
func TypesNaming(v state.View, scope urn.ID) (types []string) {
	for p := range policies.Under(v) {
		if HasNamed(v, p.Type, scope) {
			types = append(types, p.Type)
		}
	}

	return types
}

// Lasts reports whether a grant of an earlier state is still declared, and was not changed since.
func Lasts(now, past state.View, typ, name string) bool {
	was, ok := state.OrZero(PolicyOf(past, typ)).named(name)
	if ok {
		_, ok = state.OrZero(PolicyOf(now, typ)).find(name, was.Since)
	}

	return ok
}

// IsSuspended reports whether a grant is suspended for one receiver of an object.
func IsSuspended(v state.View, object urn.ID, name string, receiver urn.ID) bool {
	to, _ := load(v, object).entryOf(name).receiver(receiver)

	return to.Suspended
}
