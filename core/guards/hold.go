package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ofHold returns the findings of hold.place. Those about unknown IDs have the texts of the released warnings, so that
// the command line prints only one of them.
func ofHold(v *op.View, _ audit.PlaceInput, h audit.Hold) []finding {
	found := slices.Concat(ofHeldTarget(v, h.TargetID), ofHeldActor(v, h.ActorID), ofHeldScope(v, h.ScopeID))
	found = append(found, ofHeldCopies(v, &h)...)
	if h.Since > h.PlacedAt {
		found = append(found, finding{
			Code: "hold-starts-later", Pointer: "/since",
			Detail: "since is in the future, so the hold protects no existing audit entry", Fix: "check the time",
		})
	}

	return found
}

func unknownID(pointer, detail string) []finding {
	return []finding{{Code: "target-unknown", Pointer: pointer, Detail: detail, Fix: "check the ID"}}
}

// ofHeldTarget returns a finding unless the target is an object, or a record that has audit entries but no objects.
func ofHeldTarget(v *op.View, id urn.ID) []finding {
	if h, ok := objects.Find(v, id); id == "" || (ok && h.ID == id) {
		return nil
	}

	if strings.HasPrefix(string(id), urn.PrefixObject+"_") {
		return unknownID("/target_id", "target_id is not the ID of an existing object")
	}

	holdsNoObjects := func(kind, member string) []finding {
		return []finding{{
			Code: "hold-no-objects", Pointer: "/target_id",
			Detail: fmt.Sprintf("target_id is %s, so the hold protects the entries about it, but none of its objects", kind),
			Fix:    "name it in " + member,
		}}
	}

	if urn.IsValid(id, urn.PrefixScope, urn.PrefixOrg, urn.PrefixEnvironment) {
		return holdsNoObjects("a scope", "scope_id")
	}

	if _, ok := identity.Find(v, id); ok {
		return holdsNoObjects("a principal", "actor_id")
	}

	// Whether such a record exists is not checked, since the caller may not see it. Any word could be a principal.
	if e, ok := v.Catalog.EntityByPrefix(id); ok && e.Name != op.EntityPrincipal {
		return nil
	}

	return []finding{{
		Code: "hold-no-objects", Pointer: "/target_id",
		Detail: "target_id names no object, so the hold protects none; a type or a name does not select objects",
		Fix:    "write the ID of an object, or select objects with actor_id or scope_id",
	}}
}

func ofHeldActor(v *op.View, id urn.ID) []finding {
	if id == "" || id == op.System {
		return nil
	}

	if _, ok := identity.Find(v, id); !ok {
		return unknownID("/actor_id", "actor_id is not the ID of a principal, so the hold protects none of its objects")
	}

	if !relation.IsGroup(v, id) {
		return nil
	}

	return []finding{{
		Code: "hold-group", Pointer: "/actor_id",
		Detail: "actor_id is a group, so the hold protects neither the objects nor the actions of its members",
		Fix:    "place a hold for each member",
	}}
}

func ofHeldScope(v *op.View, id urn.ID) []finding {
	if id == "" {
		return nil
	}

	if urn.IsValid(id, urn.PrefixEnvironment) {
		id = objects.HomeOf(id)
	}

	scope, ok := tenancy.Find(v, id)
	if !ok {
		return unknownID("/scope_id", "scope_id is not the ID of a scope, so the hold protects none of its objects")
	}

	if scope.Kind == tenancy.KindOrg {
		return ofOwnership(v, id, "the hold does not protect them")
	}

	child, ok := childScope(v, id, func(child urn.ID) bool { return !isHeld(v, child) })
	if !ok {
		return nil
	}

	return []finding{{
		Code: "scopes-below", Pointer: "/scope_id",
		Detail: "the hold does not protect objects that are shared only into a scope below, such as " + string(child),
		Fix:    "place a hold on each scope below first, or on the organization",
	}}
}

// isHeld reports whether the caller can see a hold on a scope.
func isHeld(v *op.View, scope urn.ID) bool {
	if !v.Caller.Holds(op.ReadAudit) { // which hold.list needs
		return false
	}

	for h := range audit.HoldsInForce(v) {
		if h.ScopeID == scope {
			return true
		}
	}

	return false
}
