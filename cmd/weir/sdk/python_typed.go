package sdk

import (
	"maps"
	"slices"
)

// typedMethod is an operation on objects as a method of weir.typed.Objects.
type typedMethod struct {
	*operation
	// content is the type variable for the data or the patch, and Result the one for the response.
	content, Result string
}

// typedMethods returns the methods for the types of a model.
func typedMethods(d *document) []typedMethod {
	method := func(verb, content, result string) typedMethod {
		return typedMethod{operation: typescriptOperation(d, "object."+verb), content: content, Result: result}
	}

	return []typedMethod{
		method("create", "Create", "Object"),
		method("get", "", "Result"),
		method("list", "", "Page"),
		method("count", "", "schema.Counted"),
		method("update", "Update", "Object"),
		method("patch", "Patch", "Patched"),
		method("upsert", "Create", "Upserted"),
	}
}

// ByID reports whether the operation names an object, and not its type.
func (m typedMethod) ByID() bool {
	return slices.ContainsFunc(m.InPath(), func(p parameter) bool { return p.Name == "id" })
}

// Arguments returns the declarations of the arguments. It omits those with which a response can lack required fields.
func (m typedMethod) Arguments() (all []string) {
	if m.ByID() {
		all = append(all, "id: str")
	}
	all = append(all, "*")

	for _, p := range m.Named() {
		switch name := local(p); {
		case name == "type" || name == "fields" || name == "expand_fields":
		case name == "include" && m.Verb() == "list":
		case name == "data" || name == "patch":
			all = append(all, name+": "+m.content)
		case p.Required:
			all = append(all, name+": "+argumentType(p))
		default:
			all = append(all, name+": "+argumentType(p)+" = OMIT")
		}
	}

	if m.Keyed() {
		all = append(all, "idempotency_key: Union[str, uuid.UUID] = OMIT")
	}

	return all
}

// untypedMembers returns the declarations of the members of a response that do not depend on the type of its objects.
func untypedMembers(d *document, name string) (all []string) {
	s := d.Components.Schemas[name]
	for _, key := range slices.Sorted(maps.Keys(s.Properties)) {
		if slices.Contains([]string{"type", "data", "items", "included"}, key) {
			continue
		}

		declared := pythonTypes("t.", "schema.").of(s.Properties[key])
		if !s.Requires(key) {
			declared = "NotRequired[" + declared + "]"
		}
		all = append(all, key+": "+declared)
	}
	return all
}
