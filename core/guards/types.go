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

// The built-in types besides objects.FileType. Only connectors carry listings.
const (
	secretType  = "secret"
	listingType = "weir.listing"
)

// ofType returns the findings of the type that a rule or a read policy of an organization names, which can be a
// built-in one. org is empty for the cluster.
func ofType(v *op.View, typ string, org urn.ID, pointer string) []finding {
	if typ == objects.FileType || typ == secretType || typ == listingType {
		return nil
	}

	if found := ofDataType(v, typ, org, pointer); found != nil {
		return found
	}

	meant, resembles := closestBuiltIn(typ)
	if !resembles && contract.CheckType(typ) == nil {
		return nil
	}

	if isTypeUsed(v, typ) || len(readableContracts(v, typ, org)) > 0 || slices.Contains(typesOfTenants(v, org), typ) {
		return nil
	}

	if resembles {
		return misspeltType(pointer, meant, "you can see no objects of the type %q, but %q is a built-in type", typ)
	}

	return []finding{{
		Code: "type-unknown", Pointer: pointer,
		Detail: fmt.Sprintf("the type %q is reserved, but is not a built-in type", typ),
		Fix:    fmt.Sprintf("write %q, %q or a type of your application", objects.FileType, secretType),
	}}
}

// closestBuiltIn returns the built-in type that a name seems to stand for. A typing error in file is not enough, since
// film and fill are words of their own.
func closestBuiltIn(typ string) (string, bool) {
	if strings.EqualFold(typ, "file") || strings.EqualFold(typ, "files") {
		return objects.FileType, true
	}

	if _, ok := similar.Closest(typ, []string{secretType, "weir." + secretType}); ok || typ == "weir."+secretType {
		return secretType, true
	}

	// The prefix would allow a second typing error, as in wire_file.
	if strings.HasPrefix(strings.ToLower(typ), "weir") || strings.HasSuffix(typ, ".file") {
		return similar.Closest(typ, []string{objects.FileType})
	}

	return "", false
}

// ofDataType is ofType for a guard that applies only to the types of applications.
func ofDataType(v *op.View, typ string, org urn.ID, pointer string) []finding {
	if typ == "" || contract.CheckType(typ) != nil {
		return nil
	}

	if found := slices.Concat(ofWildcard(v, typ, pointer), ofTypeID(v, typ, pointer)); found != nil {
		return found
	}

	ofTenants := typesOfTenants(v, org)
	if len(readableContracts(v, typ, org)) > 0 || slices.Contains(ofTenants, typ) {
		return nil
	}

	if meant, ok := closestName(typ, typesWithContracts(v, org)); ok {
		return misspeltType(pointer, meant, "the type %q has no contract, but %q has one", typ)
	}

	// Tenants choose their names independently, so a type in use is not a misspelling of another tenant's.
	if meant, ok := closestName(typ, ofTenants); ok && !isTypeUsed(v, typ) {
		return misspeltType(pointer, meant, "the type %q has no contract, but %q has one in an organization", typ)
	}

	return ofUnusedType(v, typ, pointer)
}

// ofTypeID returns a finding for an ID in the place of a type. It does not look for the record with that ID.
func ofTypeID(v *op.View, typ, pointer string) []finding {
	prefix, f := urn.TypeOf(urn.ID(typ))
	if f != nil || isTypeUsed(v, typ) {
		return nil
	}

	fix := "write the name of a type"
	switch prefix {
	case urn.PrefixObject:
		fix += ", or bind a rule to the object with the target_type object"
	case urn.PrefixScope, urn.PrefixOrg:
		fix += ", or name the scope with the target_type scope of a rule, or the scope_id of a read policy"
	case urn.PrefixUser, urn.PrefixService:
		fix += ", or bind a rule to the principal with the target_type principal"
	}

	return []finding{{
		Code: "type-unknown", Pointer: pointer,
		Detail: typ + " is an ID and not a type, so this applies to no object that you can see", Fix: fix,
	}}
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

// typesOfTenants returns the types of tenantContracts.
func typesOfTenants(v *op.View, org urn.ID) []string {
	return slicesx.SortUnique(slicesx.Map(tenantContracts(v, org), func(k contract.Name) string { return k.Type }))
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
