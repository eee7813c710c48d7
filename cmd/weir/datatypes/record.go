package datatypes

import (
	"cmp"
	"fmt"
	"slices"
)

// record returns the type that has the fields of all alternatives of an object.
func (b *builder) record(objects union, p place) *record {
	p.marks = slices.DeleteFunc(slices.Clone(p.marks), func(m mark) bool { return len(m.path) == 0 })
	key := fmt.Sprintf("%s %d %#v %s", objects.key(), p.use, p.marks, union{p.filled.ofObject()}.key())
	if known, ok := b.byKey[key]; ok {
		return known
	}

	all := slices.Concat(objects...)
	p.name = b.nameOf(all, p)
	p.enclosing = nil
	r := &record{origin: objects.key(), name: p.name, use: p.use}
	if len(objects) == 1 {
		r.doc = description(all)
	}
	b.byKey[key] = r
	b.records = append(b.records, r)

	properties := b.merged(objects)
	for _, x := range properties {
		if f := b.field(x, p); !f.shape.isEmpty() {
			r.fields = append(r.fields, f)
		}
	}

	p.name += "Value"
	if rest := b.rest(furtherFields(objects), properties, p); !rest.isEmpty() {
		r.rest = rest
	}

	if p.use == patch || (p.use == read && !b.language.keepsRest) {
		r.addFormerFields(p)
	}

	return r
}

// furtherFields returns the union for the undeclared fields that the types of some objects allow. JSON Schema allows
// them by default, but then a misspelled field would compile.
func furtherFields(objects union) (values union) {
	for _, t := range objects {
		if undeclared, stated := t.undeclared(); stated || len(t.first("properties").all()) == 0 {
			values = append(values, undeclared...)
		}
	}
	return values
}

// merged returns the fields of all alternatives of an object. One is required if all of them require it.
func (b *builder) merged(objects union) (all []*property) {
	byName := map[string]*property{}
	requiredBy := map[string]int{}
	var inMaps union // an alternative without declared fields can have any of them
	for _, t := range objects {
		properties := b.properties(t)
		if len(properties) == 0 {
			values, _ := t.undeclared()
			inMaps = append(inMaps, values...)
		}

		for _, x := range properties {
			if x.required {
				requiredBy[x.name]++
			}

			if known := byName[x.name]; known != nil {
				known.schemas = append(known.schemas, x.schemas...)
			} else {
				byName[x.name] = x
				all = append(all, x)
			}
		}
	}

	for _, x := range all {
		x.required = requiredBy[x.name] == len(objects)
		x.schemas = append(x.schemas, inMaps...).distinct()
	}

	return all
}

func (b *builder) field(x *property, p place) field {
	inner := p
	inner.name += pascal(x.name)
	inner.filled = b.filledField(p.filled, x.name)
	inner.marks = enter(p.marks, func(name string) bool { return name == x.name })

	written := slices.Concat(x.schemas...)
	f := field{name: x.name, doc: description(written), shape: b.build(x.schemas, inner), optional: b.isOptional(x, p)}
	if m, ok := own(inner.marks, renamed); ok {
		f.deprecated = m.deprecation()
	} else if flag := written.first("deprecated"); flag != nil && flag.token == true {
		f.deprecated = "The schema marks it as deprecated."
	}

	if p.use == patch && !f.shape.isEmpty() { // null removes a field
		f.shape.scalars &^= null
		if !x.required {
			f.shape.scalars |= null
		}
	}

	return f
}

// isOptional reports whether a field of the record at a place can be absent.
func (b *builder) isOptional(x *property, p place) bool {
	if !x.required || p.use == patch {
		return true
	}

	if p.use == create {
		return b.filledField(p.filled, x.name).hasAny("default")
	}

	_, hidden := own(enter(p.marks, func(name string) bool { return name == x.name }), omitted, replaced)
	return hidden
}

// addFormerFields adds the old names of fields that the schema no longer declares, and the objects that fields have
// moved out of. Stored objects can have them, and a patch can remove them.
func (r *record) addFormerFields(p place) {
	for _, m := range p.marks {
		if m.kind != renamed {
			continue
		}

		name := m.path[0].Name
		if r.field(name) != nil {
			continue
		}

		f := field{name: name, shape: &shape{unknown: p.use == read, scalars: null}, optional: true}
		switch {
		case len(m.path) == 1:
			f.deprecated = m.deprecation()
		case r.rest == nil: // otherwise it is one of the further fields
			f.deprecated = "A field in it was moved to " + m.value + "."
		default:
			continue
		}

		r.fields = append(r.fields, f)
	}
}

// description returns the documentation of a value.
func description(t term) string {
	return cmp.Or(t.first("description").text(), t.first("title").text())
}
