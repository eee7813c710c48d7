package datatypes

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// use is the purpose for which a type describes data.
type use int

const (
	read use = iota
	update
	create
	patch
	// modify has the parts of object.modify. It is derived from patch.
	modify
)

// suffixes end the names of the types for each use.
var suffixes = [...]string{read: "", update: "Update", create: "Create", patch: "Patch", modify: "Modify"}

// shape is the set of values that a field can have, in terms that all languages share.
type shape struct {
	// unknown is set for any value. It overrides the other fields.
	unknown bool
	// scalars are the kinds of which all values are allowed. literals are single strings, booleans and integers.
	scalars  kinds
	literals []json.Token
	// items is set for an array, and values for an object without declared fields.
	items, values *shape
	records       []*record

	// large reports that an integer can exceed 64 bits, and bigint that it can also be written as a bigint.
	large, bigint bool
	// replaceable reports that a redaction can put a string in the place of the value.
	replaceable bool
	// target is the type of the objects whose IDs the strings are.
	target string
	// name is the preferred name of an enumeration.
	name string
}

// record is an object with declared fields. It becomes a named type.
type record struct {
	// origin identifies the schemas of the record.
	origin    string
	name, doc string
	use       use
	fields    []field
	// rest is the shape of the other fields, if the schema allows them explicitly.
	rest *shape
}

type field struct {
	name, doc string
	shape     *shape
	optional  bool
	// deprecated is the reason not to use the field, or "".
	deprecated string
}

func (s *shape) isEmpty() bool {
	return !s.unknown && s.scalars == 0 && s.literals == nil && s.items == nil && s.values == nil && s.records == nil
}

// addValue allows one value. It allows its whole kind if some language has no literal for it.
func (s *shape) addValue(value *node) {
	const maxExact = 1 << 53

	kind := kindOf(value)
	digits, _ := value.token.(json.Number)
	small, err := digits.Int64()
	isExact := err == nil && -maxExact < small && small < maxExact && digits != "-0"

	switch {
	case kind == array || kind == object:
		s.unknown = true
	case kind == fraction:
		s.scalars |= number
	case kind == null || (kind == integer && !isExact):
		s.scalars |= kind
	case !slices.Contains(s.literals, value.token):
		s.literals = append(s.literals, value.token)
	}
}

// literalsBeside returns the literals that are not of some kinds.
func (s *shape) literalsBeside(covered kinds) []json.Token {
	return slices.DeleteFunc(slices.Clone(s.literals), func(value json.Token) bool {
		return kindOf(&node{token: value})&covered != 0
	})
}

// readScalars returns the scalar kinds with the string that can replace the value.
func (s *shape) readScalars() kinds {
	if s.replaceable {
		return s.scalars | text
	}
	return s.scalars
}

// each calls visit for a shape, its items and its values.
func (s *shape) each(visit func(*shape)) {
	if s != nil {
		visit(s)
		s.items.each(visit)
		s.values.each(visit)
	}
}

// field returns the field with a name, or nil.
func (r *record) field(name string) *field {
	if i := slices.IndexFunc(r.fields, func(f field) bool { return f.name == name }); i >= 0 {
		return &r.fields[i]
	}
	return nil
}

// each calls visit for the shapes of a record, without entering other records.
func (r *record) each(visit func(*shape)) {
	for _, f := range r.fields {
		f.shape.each(visit)
	}
	r.rest.each(visit)
}

// signature returns a text that is equal for two records if they are the same type, given the classes of all records.
func (r *record) signature(classes map[*record]int) string {
	var b strings.Builder
	fmt.Fprint(&b, classes[r], r.rest != nil)
	for _, f := range r.fields {
		fmt.Fprintf(&b, "%q%v%q", f.name, f.optional, f.deprecated)
	}

	r.each(func(s *shape) {
		fmt.Fprintf(&b, "(%v %v %#v %q", s.unknown, s.scalars, s.literals, s.target)
		fmt.Fprint(&b, s.items != nil, s.values != nil, s.large, s.bigint, s.replaceable)
		for _, inner := range s.records {
			fmt.Fprint(&b, " ", classes[inner])
		}
	})

	return b.String()
}

// deduplicate replaces each record by the first one with the same origin and the same fields. Most records are the
// same for several uses. Records can be recursive, so it splits classes until they are stable, as for an automaton.
func deduplicate(records []*record, roots []*shape) {
	classes := classify(records, func(r *record) string { return r.origin })
	for {
		previous := classes
		classes = classify(records, func(r *record) string { return r.signature(previous) })
		if !slices.ContainsFunc(records, func(r *record) bool { return classes[r] != previous[r] }) {
			break
		}
	}

	replace := func(s *shape) {
		for i, r := range s.records {
			s.records[i] = records[classes[r]]
		}
	}
	for _, r := range records {
		r.each(replace)
	}
	for _, root := range roots {
		root.each(replace)
	}
}

// classify maps each record to the index of the first one with the same key.
func classify(records []*record, key func(*record) string) map[*record]int {
	classes := map[*record]int{}
	first := map[string]int{}
	for i, r := range records {
		k := key(r)
		if _, seen := first[k]; !seen {
			first[k] = i
		}
		classes[r] = first[k]
	}
	return classes
}
