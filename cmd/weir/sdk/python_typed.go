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
	// inBatch selects the method of weir.typed.BatchItems.
	inBatch bool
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
		method("modify", "Patch", "Object"),
		method("upsert", "Create", "Upserted"),
	}
}

// batchMethods returns the methods that build the items of a batch.
func batchMethods(d *document) (all []typedMethod) {
	for _, m := range typedMethods(d) {
		if m.content != "" {
			m.inBatch = true
			all = append(all, m)
		}
	}
	return all
}

// ByID reports whether the operation names an object, and not its type.
func (m typedMethod) ByID() bool {
	return slices.ContainsFunc(m.InPath(), func(p parameter) bool { return p.Name == "id" })
}

// options returns the parameters other than the ID and the type. It omits those with which a response can lack
// required fields.
func (m typedMethod) options() []parameter {
	all := m.Named()
	if m.inBatch {
		all = slices.Concat(m.InBody(), m.InQuery())
	}

	return slices.DeleteFunc(all, func(p parameter) bool {
		isPartial := p.Name == "fields" || p.Name == "expand_fields" || (p.Name == "include" && m.Verb() == "list")
		return p.Name == "type" || isPartial
	})
}

// typeOf returns the type of an argument.
func (m typedMethod) typeOf(p parameter) string {
	switch p.Name {
	case "data", "patch", "set":
		return m.content
	case "add":
		return "Add"
	case "insert", "remove":
		return "Lists"
	}

	if m.inBatch && p.Schema.Prefixes != nil {
		return "Id"
	}

	return argumentType(p)
}

// Arguments returns the declarations of the arguments.
func (m typedMethod) Arguments() (all []string) {
	if m.ByID() {
		all = append(all, "id: "+m.typeOf(m.InPath()[0]))
	}
	all = append(all, "*")

	for _, p := range m.options() {
		declared := local(p) + ": " + m.typeOf(p)
		if !p.Required {
			declared += " = OMIT"
		}
		all = append(all, declared)
	}

	if m.inBatch {
		all = append(all, "ids: Mapping[str, int] = OMIT")
	} else if m.Keyed() {
		all = append(all, "idempotency_key: Union[str, uuid.UUID] = OMIT")
	}

	return all
}

// Input returns the expression for the input of an item of a batch.
func (m typedMethod) Input() string {
	target := `"type": self._type`
	if m.ByID() {
		target = `"id": id`
	}

	return "{" + target + ", " + pairs(m.options(), local) + "}"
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
