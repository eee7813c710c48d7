package datatypes

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// term has schemas that all apply to a value. The empty term accepts any value.
type term []*node

// union has terms of which at least one applies. The empty union accepts no value.
type union []term

// opaque stands in a term for a schema that cannot be examined. It makes the value unknown.
var opaque = &node{id: -1, token: json.Delim('{')}

// The limits beyond which a value becomes unknown, because combinations of schemas can grow exponentially.
const (
	maxTerms = 1000
	maxDepth = 100
	maxWork  = 10_000_000
)

// expander replaces $ref, allOf, anyOf and oneOf by the schemas that they name.
type expander struct {
	// draft is the URL in $schema.
	draft string
	work  int
}

// expand returns an equivalent union in which each term lists all schemas that apply.
func (e *expander) expand(u union) (expanded union) {
	for _, t := range u {
		terms := union{nil}
		for _, n := range t {
			terms = e.and(terms, n, 0)
		}
		expanded = append(expanded, terms...)
	}
	return expanded
}

// and adds a schema to each term.
func (e *expander) and(terms union, n *node, depth int) (out union) {
	if n.isFalse() {
		return nil
	}

	for _, t := range terms {
		e.work += len(t) + 1
		switch {
		case !n.isObject() || slices.Contains(t, n):
			out = append(out, t)
		case e.work > maxWork || depth > maxDepth || len(out) > maxTerms:
			return union{{opaque}}
		default:
			out = append(out, e.extend(t, n, depth+1)...)
		}
	}

	return out
}

func (e *expander) extend(t term, n *node, depth int) union {
	terms := union{append(slices.Clip(t), n)}
	if n.hasAny("$dynamicRef", "$recursiveRef") {
		return union{{opaque}}
	}

	if n.hasAny("$ref") {
		target := n.referenced
		if target == nil {
			return union{{opaque}}
		}
		if e.isBefore2019() { // these dialects ignore the keywords beside $ref
			return e.and(union{t}, target, depth)
		}
		terms = e.and(terms, target, depth)
	}

	for _, part := range n.get("allOf").all() {
		terms = e.and(terms, part, depth)
	}

	for _, keyword := range []string{"anyOf", "oneOf"} {
		branches := n.get(keyword).all()
		if !slices.ContainsFunc(branches, shapesValue) {
			continue
		}

		var alternatives union
		for _, branch := range branches {
			alternatives = append(alternatives, e.and(terms, branch, depth)...)
		}
		terms = alternatives
	}

	return terms
}

func (e *expander) isBefore2019() bool {
	return strings.Contains(e.draft, "/draft-0") || strings.Contains(e.draft, "json-schema.org/schema")
}

// shapesValue reports whether a schema can contribute to a type, unlike one that only has required or minLength.
func shapesValue(n *node) bool {
	return n.hasAny("type", "enum", "const", "properties", "patternProperties", "additionalProperties", "items",
		"prefixItems", "$ref", "$dynamicRef", "allOf", "anyOf", "oneOf")
}

// key returns a text that identifies a union.
func (u union) key() string {
	var b []byte
	for _, t := range u {
		for _, n := range t {
			b = append(strconv.AppendInt(b, int64(n.id), 10), '&')
		}
		b = append(b, '|')
	}
	return string(b)
}

// hasAny reports whether a schema of the term has one of some keywords.
func (t term) hasAny(keywords ...string) bool {
	return slices.ContainsFunc(t, func(n *node) bool { return n.hasAny(keywords...) })
}

// first returns the value of a keyword in the first schema that has it, or nil.
func (t term) first(keyword string) *node {
	for _, n := range t {
		if value := n.get(keyword); value != nil {
			return value
		}
	}
	return nil
}

// kinds is a set of kinds of JSON values.
type kinds uint8

const (
	null kinds = 1 << iota
	boolean
	integer
	// fraction is a number that need not be an integer.
	fraction
	text
	array
	object

	number  = integer | fraction
	anyKind = object<<1 - 1
)

var kindsByType = map[string]kinds{
	"null": null, "boolean": boolean, "integer": integer, "number": number, "string": text, "array": array,
	"object": object,
}

// statedKinds returns the kinds that all keywords type allow.
func (t term) statedKinds() kinds {
	allowed := anyKind
	for _, n := range t {
		stated := n.get("type")
		if stated == nil {
			continue
		}

		own := kindsByType[stated.text()]
		for _, name := range stated.all() {
			own |= kindsByType[name.text()]
		}
		allowed &= own
	}
	return allowed
}

// kinds returns the kinds of a term. Without type, a schema with properties is meant for an object, and one with items
// for an array.
func (t term) kinds() kinds {
	if t.hasAny("type") {
		return t.statedKinds()
	}

	var implied kinds
	if t.hasAny("properties", "patternProperties", "additionalProperties") {
		implied |= object
	}
	if t.hasAny("items", "prefixItems") {
		implied |= array
	}
	if implied == 0 {
		return anyKind
	}

	return implied
}

// kindOf returns the kind of a value.
func kindOf(n *node) kinds {
	switch value := n.token.(type) {
	case nil:
		return null
	case bool:
		return boolean
	case string:
		return text
	case json.Number:
		parts, ok := canon.ParseScientific(string(value))
		significant := strings.TrimRight(parts.Digits, "0")
		if ok && (significant == "" || parts.Exponent+len(parts.Digits)-len(significant) >= 0) {
			return integer
		}
		return fraction
	}

	if n.isArray() {
		return array
	}
	return object
}

// values returns the values to which enum or const restrict a term, or false.
func (e *expander) values(t term) (values []*node, restricted bool) {
	for _, n := range t {
		var own []*node
		switch {
		case n.hasAny("const") && !strings.Contains(e.draft, "draft-04"):
			own = []*node{n.get("const")}
		case n.hasAny("enum"):
			own = n.get("enum").all()
		default:
			continue
		}

		// A value must be in each list, so any of them is a superset.
		if !restricted || len(own) < len(values) {
			values = own
		}
		restricted = true
	}

	allowed := t.statedKinds()
	return slices.DeleteFunc(slices.Clone(values), func(v *node) bool { return kindOf(v)&allowed == 0 }), restricted
}

// exceedsInt64 reports whether a schema names an integer that needs more than 64 bits.
func (t term) exceedsInt64() bool {
	for _, n := range t {
		if n.get("format").text() == "uint64" {
			return true
		}

		named := slices.Concat(n.get("enum").all(), n.get("examples").all())
		for _, keyword := range strings.Fields("minimum maximum exclusiveMinimum exclusiveMaximum const default") {
			named = append(named, n.get(keyword))
		}
		if slices.ContainsFunc(named, isBeyondInt64) {
			return true
		}
	}
	return false
}

func isBeyondInt64(n *node) bool {
	if n == nil {
		return false
	}

	digits, isNumber := n.token.(json.Number)
	if _, err := digits.Int64(); !isNumber || err == nil {
		return false
	}

	value, _ := digits.Float64() // infinite if it is out of range
	return value >= 1<<63 || value <= -1<<63
}

// items returns the union for the items of an array. The positions of a tuple are not distinguished.
func (t term) items() union {
	var all term
	for _, n := range t {
		prefix := n.get("prefixItems")
		rest := n.get("items")
		if rest.isArray() {
			prefix = rest
			rest = n.get("additionalItems")
		}

		if prefix != nil {
			return tuple(prefix.all(), rest, n.get("maxItems"))
		}
		if rest != nil {
			all = append(all, rest)
		}
	}
	return union{all}
}

func tuple(prefix []*node, rest, maxItems *node) (items union) {
	for _, item := range prefix {
		items = append(items, term{item})
	}

	switch {
	case maxItems != nil && maxItems.token == json.Number(strconv.Itoa(len(prefix))):
		return items
	case rest == nil:
		return union{nil}
	}

	return append(items, term{rest})
}

// distinct returns a union without repeated terms.
func (u union) distinct() (terms union) {
	seen := map[string]bool{}
	for _, t := range u {
		if key := (union{t}).key(); !seen[key] {
			seen[key] = true
			terms = append(terms, t)
		}
	}
	return terms
}
