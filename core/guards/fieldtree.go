package guards

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
)

// kindSet is a set of the types of JSON values. It leaves out null, which is as good as a missing field.
type kindSet uint8

const (
	stringKind kindSet = 1 << iota
	numberKind
	boolKind
	arrayKind
	objectKind

	scalarKinds = stringKind | numberKind | boolKind
)

var (
	kindsByType = map[string]kindSet{
		"string": stringKind, "number": numberKind, "integer": numberKind, "boolean": boolKind,
		"array": arrayKind, "object": objectKind,
	}
	kindsByValue = map[canon.Kind]kindSet{
		canon.String: stringKind, canon.Number: numberKind, canon.Bool: boolKind,
		canon.Array: arrayKind, canon.Object: objectKind,
	}
)

// statedKinds returns the types in the keyword type; none if the keyword is absent.
func (s subschema) statedKinds() (kinds kindSet) {
	for _, name := range s.texts("type") {
		kinds |= kindsByType[name]
	}

	return kinds
}

// searchBudget bounds the work of one search in schemas and samples. A search that uses it up reports nothing further.
type searchBudget struct{ spent int }

// searchSteps is about 0.1 seconds. A step is a visit of a value, or a comparison of two names.
const searchSteps = 200_000

// spend counts some steps, and reports whether they are within the budget.
func (b *searchBudget) spend(steps int) bool {
	b.spent += steps

	return !b.isSpent()
}

func (b *searchBudget) isSpent() bool { return b.spent > searchSteps }

// closest is closestName within the budget.
func (b *searchBudget) closest(name string, candidates []string) (string, bool) {
	if b.isSpent() {
		return "", false
	}

	steps := len(candidates) * (1 + len(name)/8)
	for _, candidate := range candidates {
		steps += len(candidate) / 16
	}

	if !b.spend(steps) {
		return "", false
	}

	return closestName(name, candidates)
}

// fieldNode is a field in the data of a type, or the data themselves, as schemas describe it or as a sample has it.
// Paths step into lists by themselves, so the members of a list's items count as members of the list.
//
// A schema can be recursive, so a node finds its members only in expand.
type fieldNode struct {
	schemas []subschema
	values  []canon.Value
	// required is set if a schema of the enclosing object names the field in required.
	required bool
	// isReference is set by fields.addExamples if a contract declares that the field has IDs.
	isReference bool

	expanded bool
	// names are the keys of members, in the order in which they were found.
	names   []string
	members map[string]*fieldNode
	// kinds and itemKinds are the types that the field and its items can have; none if they are unknown.
	kinds, itemKinds kindSet
	// open is set if a schema provides for further members, as in a map.
	open bool
	// closed is set if a schema forbids further members.
	closed bool
}

// expand finds the members and the types of the node, and returns it.
func (n *fieldNode) expand(budget *searchBudget) *fieldNode {
	if n.expanded {
		return n
	}

	n.expanded = true
	n.members = map[string]*fieldNode{}

	e := fieldExpansion{node: n, budget: budget, seen: map[*canon.Value]bool{}}
	for _, s := range n.schemas {
		e.addSchema(s, &n.kinds)
	}

	for _, value := range n.values {
		e.addValue(value, &n.kinds)
	}

	return n
}

// member returns the node of a member, and adds it if necessary.
func (n *fieldNode) member(name string) *fieldNode {
	if n.members[name] == nil {
		n.names = append(n.names, name)
		n.members[name] = &fieldNode{}
	}

	return n.members[name]
}

// isFreeForm reports whether the schemas of an expanded node leave its members to the data.
func (n *fieldNode) isFreeForm() bool {
	if n.open {
		return true
	}

	kinds := n.kinds
	if kinds&arrayKind != 0 && kinds&objectKind == 0 {
		kinds = n.itemKinds
	}

	return len(n.names) == 0 && !n.closed && (kinds == 0 || kinds&^scalarKinds != 0)
}

// isDeclared reports whether a schema names the field.
func (n *fieldNode) isDeclared() bool { return len(n.schemas) > 0 || n.required }

// isDeclaredScalar reports whether the contracts give an expanded node no members, and neither does the sample.
func (n *fieldNode) isDeclaredScalar(budget *searchBudget) bool {
	if len(n.names) > 0 || (n.kinds|n.itemKinds)&objectKind != 0 {
		return false
	}

	// The schemas can belong to different types, so each one counts by itself.
	isFreeForm := func(s subschema) bool { return (&fieldNode{schemas: []subschema{s}}).expand(budget).isFreeForm() }

	return n.isReference || (len(n.schemas) > 0 && !slices.ContainsFunc(n.schemas, isFreeForm))
}

// fieldExpansion is one run of fieldNode.expand. Its methods add the types that they find to a set of the node.
type fieldExpansion struct {
	node   *fieldNode
	budget *searchBudget
	seen   map[*canon.Value]bool
}

func (e *fieldExpansion) addValue(value canon.Value, kinds *kindSet) {
	*kinds |= kindsByValue[value.Kind]

	for _, m := range value.Members {
		child := e.node.member(m.Name)
		child.values = append(child.values, m.Value)
	}

	for _, item := range value.Elems {
		e.addValue(item, &e.node.itemKinds)
	}
}

func (e *fieldExpansion) addSchema(s subschema, kinds *kindSet) {
	if !s.is(canon.Object) || e.seen[s.value] || !e.budget.spend(4) {
		return
	}

	e.seen[s.value] = true
	e.addKinds(s, kinds)
	e.addMembers(s)

	if s.reference() != "" {
		target, ok := s.target()
		e.node.open = e.node.open || !ok
		e.addSchema(target, kinds)
	}

	for _, branch := range s.each("anyOf", "oneOf") {
		e.node.open = e.node.open || isFreeFormBranch(branch)
	}

	inPlace := slices.Concat(
		s.each("allOf", "anyOf", "oneOf", "then", "else"),
		s.get("dependentSchemas").children(), s.get("dependencies").children(),
	)
	for _, part := range inPlace {
		e.addSchema(part, kinds)
	}

	for _, item := range s.each("items", "prefixItems", "additionalItems", "unevaluatedItems", "contains") {
		e.addSchema(item, &e.node.itemKinds)
	}
}

func (e *fieldExpansion) addKinds(s subschema, kinds *kindSet) {
	if s.has("type") {
		*kinds |= s.statedKinds()
		return
	}

	values := s.each("enum")
	e.budget.spend(len(values) / 8)
	for _, value := range append(values, s.get("const")) {
		if value.value != nil {
			*kinds |= kindsByValue[value.value.Kind]
		}
	}

	switch {
	case s.has("items"), s.has("prefixItems"):
		*kinds |= arrayKind
	case s.has("properties"):
		*kinds |= objectKind
	}
}

func (e *fieldExpansion) addMembers(s subschema) {
	properties := s.get("properties").children()
	required := s.texts("required")
	e.budget.spend(len(properties) + len(required))

	for _, property := range properties {
		if !property.isBool(false) {
			child := e.node.member(property.token)
			child.schemas = append(child.schemas, property)
		}
	}

	for _, name := range required {
		e.node.member(name).required = true
	}

	for _, others := range s.each("additionalProperties", "unevaluatedProperties") {
		if others.isBool(false) {
			e.node.closed = true
		} else {
			e.node.open = true
		}
	}

	e.node.open = e.node.open || s.has("patternProperties") || s.has("propertyNames")
}

// isFreeFormBranch reports whether one of several alternatives is an object with any members.
func isFreeFormBranch(s subschema) bool {
	if !s.is(canon.Object) {
		return s.isBool(true)
	}

	describing := []string{"properties", "required", "additionalProperties", "$ref", "allOf", "anyOf", "oneOf"}

	return len(s.value.Members) == 0 || (s.statedKinds()&objectKind != 0 && !slices.ContainsFunc(describing, s.has))
}
