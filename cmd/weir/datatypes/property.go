package datatypes

import "slices"

// property is a field that a term declares.
type property struct {
	name     string
	schemas  union
	required bool
}

// conditionals are the keywords whose schemas apply only to some objects.
var conditionals = []string{"then", "else", "anyOf", "oneOf", "dependentSchemas", "dependencies"}

// ofObject returns the schemas of a term that declare fields. Two terms with the same result have the same fields.
func (t term) ofObject() term {
	return slices.DeleteFunc(slices.Clone(t), func(n *node) bool {
		return len(conditionalSchemas(n)) == 0 &&
			!n.hasAny("properties", "required", "patternProperties", "additionalProperties", "unevaluatedProperties")
	})
}

// conditionalSchemas returns the parts of a schema that can declare fields, but that expand does not resolve.
func conditionalSchemas(n *node) (found []*node) {
	for _, keyword := range conditionals {
		value := n.get(keyword)
		switch {
		case value == nil:
		case keyword == "then" || keyword == "else":
			found = append(found, value)
		case value.isObject() || !slices.ContainsFunc(value.all(), shapesValue):
			found = append(found, value.all()...)
		}
	}
	return found
}

// properties returns the fields of a term in written order. A field that only a condition declares has no schema.
func (e *expander) properties(t term) []*property {
	var all []*property
	byName := map[string]*property{}
	declare := func(name string) *property {
		if byName[name] == nil {
			byName[name] = &property{name: name}
			all = append(all, byName[name])
		}
		return byName[name]
	}

	for _, n := range t {
		for _, schema := range n.get("properties").all() {
			p := declare(schema.name)
			p.schemas = union{append(slices.Concat(p.schemas...), schema)}
		}
	}

	for _, n := range t {
		for _, name := range n.get("required").all() {
			declare(name.text()).required = true
		}
	}

	for _, name := range e.conditionalNames(t, map[*node]bool{}) {
		declare(name)
	}

	for _, p := range all {
		if p.schemas == nil {
			p.schemas = union{nil}
		}
	}

	e.work += len(all)
	return all
}

func (e *expander) conditionalNames(t term, seen map[*node]bool) (names []string) {
	for _, n := range t {
		for _, conditional := range conditionalSchemas(n) {
			if seen[conditional] {
				continue
			}
			seen[conditional] = true

			inner := slices.Concat(e.expand(union{{conditional}})...)
			for _, schema := range inner {
				for _, declared := range schema.get("properties").all() {
					names = append(names, declared.name)
				}
				for _, name := range schema.get("required").all() {
					names = append(names, name.text())
				}
			}
			names = append(names, e.conditionalNames(inner, seen)...)
		}
	}
	return names
}

// undeclared returns the union for the fields that a term does not name, and whether the term states it.
func (t term) undeclared() (values union, stated bool) {
	for _, n := range t {
		rest := n.get("additionalProperties")
		if rest == nil {
			continue
		}

		for _, schema := range n.get("patternProperties").all() {
			values = append(values, term{schema})
		}
		return append(values, term{rest}), true
	}

	rest := t.first("unevaluatedProperties")
	if rest == nil || t.hasAny("patternProperties") {
		return union{nil}, t.hasAny("patternProperties")
	}

	return union{{rest}}, true
}
