package datatypes

import "slices"

// Field is a top-level field that a schema declares.
type Field struct {
	Name string
	// Type is boolean, integer, number or string if all values other than null have that type, and empty otherwise. An
	// integer that can need more than 64 bits is a number.
	Type string
	// Format is the format that all values other than null have, if any.
	Format string
}

// Fields returns the top-level fields of a schema in written order; none if it is not JSON.
func Fields(schema []byte) (fields []Field) {
	root, err := parse(schema)
	if err != nil {
		return nil
	}

	resolveReferences(root)
	e := &expander{draft: root.get("$schema").text()}

	schemas := map[string]union{}
	for _, t := range e.expand(union{{root}}) {
		for _, p := range e.properties(t) {
			if schemas[p.name] == nil {
				fields = append(fields, Field{Name: p.name})
			}

			schemas[p.name] = append(schemas[p.name], p.schemas...)
		}
	}

	for i := range fields {
		fields[i].Type, fields[i].Format = e.scalarType(schemas[fields[i].Name])
	}

	return fields
}

// scalarType returns Field.Type and Field.Format for the schemas of a field.
func (e *expander) scalarType(u union) (name, format string) {
	var all kinds
	var formats []string
	for _, t := range e.expand(u) {
		own := e.possibleKinds(t) &^ null
		if own == integer && t.exceedsInt64() {
			own = number
		}

		if own != 0 {
			all |= own
			formats = append(formats, t.first("format").text())
		}
	}

	if formats = slices.Compact(formats); len(formats) == 1 {
		format = formats[0]
	}

	names := map[kinds]string{
		boolean: "boolean", integer: "integer", fraction: "number", number: "number", text: "string",
	}

	return names[all], format
}

// possibleKinds returns the kinds that the keywords type, enum and const of a term allow.
func (e *expander) possibleKinds(t term) (all kinds) {
	values, restricted := e.values(t)
	if !restricted {
		return t.kinds()
	}

	for _, v := range values {
		all |= kindOf(v)
	}

	return all
}
