package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/similar"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

const (
	// comparedTypes limits the names of types that are read from one table.
	comparedTypes = 2000
	// typedObjects is the number of objects whose types are compared, and the most that are read to find an active one.
	typedObjects = 100
)

// ofType returns the findings of the object type that a guard of an organization names. org is empty for the cluster.
func ofType(v *op.View, typ string, org urn.ID, pointer string) []finding {
	if typ == "" || contract.CheckType(typ) != nil {
		return nil
	}

	if found := ofWildcard(v, typ, pointer); found != nil {
		return found
	}

	if len(readableContracts(v, typ, org)) > 0 {
		return nil
	}

	if meant, ok := closestName(typ, typesWithContracts(v, org)); ok {
		return misspeltType(pointer, meant, "the type %q has no contract, but %q has one", typ)
	}

	return ofUnusedType(v, typ, pointer)
}

// ofWildcard returns a finding for a type that is written as a pattern or a list.
func ofWildcard(v *op.View, typ, pointer string) []finding {
	isPattern := strings.ContainsAny(typ, "*,|?%") || strings.EqualFold(typ, "all") || strings.EqualFold(typ, "any")
	if !isPattern || (typ != "*" && isTypeUsed(v, typ)) {
		return nil
	}

	// For *, this is the text of objects.WildcardWarning, so that the command line prints only one of them.
	return []finding{{
		Code: "type-wildcard", Pointer: pointer,
		Detail: fmt.Sprintf("%s is not a wildcard, so this applies only to objects whose type is literally %[1]s", typ),
		Fix:    "repeat the call for each type",
	}}
}

// ofUnusedType returns a finding if the caller sees no use of a type, but one of a similar type.
func ofUnusedType(v *op.View, typ, pointer string) []finding {
	if isTypeUsed(v, typ) {
		return nil
	}

	meant, ok := closestName(typ, usedTypes(v, typ))
	if !ok {
		return nil
	}

	return misspeltType(pointer, meant, "you can see no objects of the type %q, but the type %q is in use", typ)
}

// misspeltType returns the finding type-unknown. The format of its detail takes typ and meant.
func misspeltType(pointer, meant, format, typ string) []finding {
	return []finding{{
		Code: "type-unknown", Pointer: pointer,
		Detail: fmt.Sprintf(format, typ, meant), Fix: fmt.Sprintf("write the type %q", meant),
	}}
}

// typesWithContracts returns the types that have a contract of the cluster or of an organization.
func typesWithContracts(v *op.View, org urn.ID) (all []string) {
	for _, owner := range readableModels(v, contract.Entity, org) {
		all = append(all, contract.ActiveTypes(v, owner, comparedTypes)...)
	}

	return slicesx.SortUnique(all)
}

func mayListTypes(v *op.View) bool {
	return v.Caller.Holds(op.Administer) && v.Caller.OrgID == "" && v.Caller.PermitsQuery("object_type", "list")
}

// isTypeUsed reports whether the caller can see a type in the list of all types, or an object of it.
func isTypeUsed(v *op.View, typ string) bool {
	if mayListTypes(v) {
		_, ok := objects.FindType(v, typ)
		return ok
	}

	for range newestObjects(v, typ, typedObjects) {
		return true
	}

	return false
}

// usedTypes returns some types for which isTypeUsed holds, to compare them with typ. No index has the types of the
// objects that a principal can read, so it looks at the newest objects, and tries likely spellings of typ.
func usedTypes(v *op.View, typ string) (all []string) {
	if mayListTypes(v) {
		all = objects.TypeNames(v, comparedTypes)
	}

	for h := range newestObjects(v, "", typedObjects) {
		all = append(all, h.Type)
	}

	lower := strings.ToLower(typ)
	likely := []string{lower, lower + "s", strings.TrimSuffix(lower, "s"), strings.ReplaceAll(lower, "-", "_")}
	for _, owned := range ownedTypes(v) {
		if _, ok := closestName(typ, []string{owned}); ok && len(likely) < 16 {
			likely = append(likely, owned)
		}
	}

	for _, other := range slicesx.SortUnique(likely) {
		if other != typ && other != "" && isTypeUsed(v, other) {
			all = append(all, other)
		}
	}

	return slicesx.SortUnique(all)
}

// ownedTypes returns the types of the caller's own objects in the organization of the call, or outside of all.
func ownedTypes(v *op.View) []string {
	return objects.TypesUnder(v, objects.OwnedPrefix(v.Caller.ID, contract.OrgOfCall(v)))
}

// closestName is similar.Closest for the names of types and fields. Short names that differ in their first letter, such
// as note and vote, are different words more often than typing errors.
func closestName(name string, candidates []string) (string, bool) {
	if len(name) == 0 || len(name) > 5 {
		return similar.Closest(name, candidates)
	}

	rhymes := func(other string) bool {
		return len(other) == len(name) && other[1:] == name[1:] && !strings.EqualFold(other, name)
	}

	return similar.Closest(name, slices.DeleteFunc(slices.Clone(candidates), rhymes))
}
