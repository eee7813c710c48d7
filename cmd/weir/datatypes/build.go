package datatypes

import (
	"encoding/json"
	"slices"
)

// builder converts the schema of one type into shapes.
type builder struct {
	expander
	language language
	// prefix begins the names of all records.
	prefix string
	// root is the whole schema. marks are relative to the data.
	root  *node
	marks []mark

	records []*record
	byKey   map[string]*record
}

// place is the context in which a value is built.
type place struct {
	use   use
	marks []mark
	// filled has the schemas from which a create takes defaults.
	filled term
	// name is the preferred name of a type for the value.
	name string
	// enclosing has the keys of the arrays and maps around the value, up to the nearest record.
	enclosing []string
	// inAnyOf reports that the value can fit several of its alternatives at once.
	inAnyOf bool
}

// The limits on the size of the output.
const (
	workPerShape = 50
	// maxNesting is the number of arrays and maps that can directly contain each other.
	maxNesting = 8
)

// buildType returns the shapes of a type's data for all uses.
func buildType(t Type, lang language) (*objectType, error) {
	schema := t.Schema
	if len(schema) == 0 {
		schema = []byte("{}")
	}
	root, err := parse(schema)
	if err != nil {
		return nil, err
	}

	resolveReferences(root)

	b := &builder{language: lang, prefix: exported(t.Name), root: root, marks: marksOf(t), byKey: map[string]*record{}}
	b.draft = root.get("$schema").text()

	built := &objectType{name: t.Name, references: referencesOf(b.marks)}
	for u := read; u <= patch; u++ {
		if u == create && !t.Defaults {
			built.shapes[create] = built.shapes[update]
			continue
		}
		built.shapes[u] = b.data(u)
	}
	deduplicate(b.records, built.shapes[:])
	built.shapes[modify] = b.modification(built.shapes[patch])

	return built, nil
}

// data returns the shape of the data themselves, which are always an object.
func (b *builder) data(u use) *shape {
	b.work = 0
	p := place{use: u, name: b.prefix, marks: marksFor(u, b.marks)}
	if u == create {
		p.filled = b.unconditional(term{b.root})
	}

	isObject := &node{id: -2, token: json.Delim('{'), byName: map[string]*node{"type": {token: "object"}}}
	s := b.build(union{{b.root, isObject}}, p)
	if s.unknown || s.isEmpty() {
		return &shape{values: &shape{unknown: true}}
	}

	return s
}

// marksFor returns the marks that concern a use.
func marksFor(u use, marks []mark) []mark {
	return slices.DeleteFunc(slices.Clone(marks), func(m mark) bool {
		return u != read && (m.kind == omitted || m.kind == replaced)
	})
}

// build returns the shape of the values that a union accepts.
func (b *builder) build(u union, p place) *shape {
	key := u.key()
	b.work += workPerShape
	isRecursive := slices.Contains(p.enclosing, key) // only a record has a name by which it can contain itself
	if isRecursive || len(p.enclosing) > maxNesting || b.work > maxWork {
		return &shape{unknown: true}
	}
	p.enclosing = append(slices.Clip(p.enclosing), key)

	terms := b.expand(u)
	s := &shape{name: b.nameOf(slices.Concat(terms...), p)}
	arrays, objects := b.addScalars(s, terms)
	if s.unknown {
		return &shape{unknown: true}
	}

	if arrays != nil {
		inner := p
		inner.marks = enterItems(p.marks)
		inner.filled = b.filledItems(p.filled)
		if p.use == patch { // a patch replaces an array as a whole
			inner.use = update
		}
		s.items = b.build(arrays, inner)
	}

	p.inAnyOf = slices.ContainsFunc(terms, func(t term) bool { return t.hasAny("anyOf") })
	b.addObjects(s, objects, p)
	if b.language.closedRecords && p.use != read && s.records != nil && len(b.expand(furtherFields(objects))) > 0 {
		s.values = &shape{unknown: true}
	}

	s.bigint = b.language.bigints && p.use != read && s.scalars&integer != 0
	if m, ok := own(p.marks, reference); ok && s.scalars&text != 0 {
		s.target = m.value
	}

	onlyArrays := s.scalars == 0 && s.literals == nil && objects == nil && arrays != nil
	s.replaceable = slices.ContainsFunc(p.marks, func(m mark) bool {
		return len(m.path) == 0 && m.kind == replaced && (m.lists == 0 || !onlyArrays)
	})

	return s
}

// addScalars adds the scalars of some terms to a shape. It returns the union for the items of the terms that accept
// arrays, and the terms that accept objects.
func (b *builder) addScalars(s *shape, terms union) (items, objects union) {
	for _, t := range terms {
		s.large = s.large || t.exceedsInt64()
		values, restricted := b.values(t)
		allowed := t.kinds()

		switch {
		case slices.Contains(t, opaque) || (!restricted && allowed == anyKind):
			s.unknown = true
		case restricted:
			for _, value := range values {
				s.addValue(value)
			}
		default:
			s.scalars |= allowed &^ (array | object)
			if allowed&array != 0 {
				items = append(items, t.items()...)
			}
			if allowed&object != 0 {
				objects = append(objects, t.ofObject())
			}
		}
	}

	return items, objects
}

// nameOf returns the preferred name of a type for some schemas. A definition takes precedence over the place.
func (b *builder) nameOf(t term, p place) string {
	for i, n := range t {
		// A definition that is only a part, such as a base in allOf, does not name the whole.
		if n.definitionName() != "" && !slices.ContainsFunc(t[:i], declaresValue) &&
			!slices.ContainsFunc(t[i+1:], declaresValue) {
			return b.prefix + pascal(n.definitionName())
		}
	}
	return p.name
}

func declaresValue(n *node) bool { return n.hasAny("properties", "enum", "const") }

// addObjects adds the alternatives of an object to a shape.
func (b *builder) addObjects(s *shape, objects union, p place) {
	var declared, plain union
	for _, t := range objects {
		if len(b.properties(t)) > 0 {
			declared = append(declared, t)
		} else {
			plain = append(plain, t)
		}
	}

	if declared != nil && !b.keepsApart(declared, p) {
		s.records = []*record{b.record(objects, p)}
		return
	}

	for _, t := range declared {
		alternative := p
		if len(declared) > 1 {
			alternative.name += pascal(b.discriminator(t))
		}

		if r := b.record(union{t}, alternative); !slices.Contains(s.records, r) {
			s.records = append(s.records, r)
		}
	}

	if plain != nil {
		var values union
		for _, t := range plain {
			undeclared, _ := t.undeclared()
			values = append(values, undeclared...)
		}
		s.values = b.rest(values, nil, p)
	}
}

// discriminator returns the value of the first field of an object that can have only one, or "".
func (b *builder) discriminator(t term) string {
	for _, x := range b.properties(t) {
		if values, _ := b.values(slices.Concat(x.schemas...)); len(values) == 1 {
			return values[0].text()
		}
	}
	return ""
}

// keepsApart reports whether each alternative of an object gets its own type.
func (b *builder) keepsApart(objects union, p place) bool {
	switch {
	case p.use == patch || b.language.unions == noUnions: // a patch can change the alternative
		return false
	case b.language.unions == allUnions:
		return true
	}

	all := make([][]*property, len(objects))
	tags := make([]string, len(objects))
	for i, t := range objects {
		all[i] = b.properties(t)
		tags[i] = b.discriminator(t)

		for j, earlier := range all[:i] {
			if p.inAnyOf && tags[i] == tags[j] { // a literal with the fields of both would fit neither type
				return false
			}

			if !b.requiresMore(all[i], earlier, p) && !b.requiresMore(earlier, all[i], p) {
				return false
			}
		}
	}

	return true
}

// requiresMore reports whether an alternative requires a field that another one does not declare.
func (b *builder) requiresMore(properties, others []*property, p place) bool {
	return slices.ContainsFunc(properties, func(x *property) bool {
		isSame := func(other *property) bool { return other.name == x.name }
		return !slices.ContainsFunc(others, isSame) && !b.isOptional(x, p)
	})
}

// rest returns the shape of the fields that are not among the declared ones.
func (b *builder) rest(values union, declared []*property, p place) *shape {
	// Only some of the fields have these marks, so only those count that allow more values.
	p.marks = slices.DeleteFunc(enter(p.marks, func(name string) bool {
		return !slices.ContainsFunc(declared, func(x *property) bool { return x.name == name })
	}), func(m mark) bool { return m.kind == reference || m.kind == renamed })

	p.filled = b.filledValues(p.filled)
	s := b.build(values, p)
	if p.use == patch && !s.isEmpty() {
		s.scalars |= null
	}

	return s
}
