package guards

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
)

const whenPointer = "/conditions/when"

// predicate returns the condition when of a rule; nil without one.
func (r *examinedRule) predicate() *search.Predicate {
	when := r.values("when")
	if len(when) == 0 || !r.ControlsAccess() {
		return nil
	}

	p, _ := search.ParsePredicate(when[0], whenPointer, true) // the node that received it has parsed it

	return p
}

// testedPaths returns the paths into the data that the condition when reads.
func (r *examinedRule) testedPaths() (all []rulePath) {
	p := r.predicate()
	if p == nil {
		return nil
	}

	for _, path := range p.Paths() {
		if path.InData() {
			all = append(all, rulePath{path.String(), whenPointer})
		}
	}

	return all
}

// ofWhen returns the findings of the condition when. ofPaths examines its paths.
func (e *ruleExaminer) ofWhen(r *examinedRule) (all []finding) {
	p := r.predicate()
	if p == nil {
		return nil
	}

	if p.Warning() != "" {
		all = append(all, finding{
			Code: "condition-never-matches", Pointer: whenPointer, Detail: p.Warning(), Fix: "correct the value",
		})
	}

	if p.ReadsOld() && slices.Equal(r.values("action"), []string{"create"}) {
		all = append(all, finding{
			Code: "condition-never-matches", Pointer: whenPointer,
			Detail: "a create has no stored object, so each path with old. is missing", Fix: "remove old.",
		})
	}

	org := e.orgOf(r)
	all = append(all, ofComparedPrincipals(e.v, p, org, whenPointer)...)

	if org == "" && !r.spansOrgs() {
		org = op.Personal
	}

	types := e.typesOf(r)
	for _, literal := range p.Literals() {
		var found []finding
		for _, typ := range types {
			if f, ok := e.fieldsOf(typeIn{typ, org}); ok {
				found = append(found, f.ofLiteral(literal, whenPointer)...)
			}
		}

		if len(types) > 0 && len(found) == len(types) && !slices.Contains(all, found[0]) {
			all = append(all, found[0])
		}
	}

	return all
}

// ofLiteral returns a finding if the contracts give a field no value like the one that it is compared with.
func (f *fields) ofLiteral(x search.Literal, pointer string) []finding {
	nodes := f.follow(x.Path[1:])
	if len(nodes) < len(x.Path) || f.budget.isSpent() {
		return nil
	}

	n := nodes[len(nodes)-1]
	value := x.Value.JSON()
	declared := (&fieldNode{schemas: n.schemas}).expand(&f.budget)
	kinds := declared.kinds | declared.itemKinds
	isKnown := declared.kinds != 0 && (declared.kinds&arrayKind == 0 || declared.itemKinds != 0)

	problem := finding{Code: "value-impossible", Pointer: pointer, Fix: "correct the value, or change the schema"}
	switch {
	case isKnown && kinds&kindsByValue[value.Kind] == 0:
		problem.Detail = fmt.Sprintf("in the contract of the type %q, %s has another type than %.100s",
			f.typ, x.Path, value.Append(nil))
	case !x.IsOrder && len(n.schemas) > 0 && !slices.ContainsFunc(n.schemas, f.allows(x.Value)):
		problem.Detail = fmt.Sprintf("the contract of the type %q does not allow %.100s for %s",
			f.typ, value.Append(nil), x.Path)
	default:
		return nil
	}

	return []finding{problem}
}

// allows returns a function that reports whether a schema lists a value in enum or const, or has neither.
func (f *fields) allows(v search.Value) func(subschema) bool {
	isValue := func(s subschema) bool {
		return s.is(canon.Array) || (s.value != nil && bytes.Equal(search.ValueOf(*s.value), v))
	}

	return func(s subschema) bool {
		for range 8 { // references can form a cycle
			if target, ok := s.target(); s.reference() != "" && ok && !s.has("enum") && !s.has("const") {
				s = target
			} else if s.get("items").is(canon.Object) && s.statedKinds() == arrayKind {
				s = s.get("items")
			}
		}

		listed := s.each("enum")
		if !f.budget.spend(len(listed)) || (!s.has("enum") && !s.has("const")) {
			return true
		}

		return slices.ContainsFunc(listed, isValue) || isValue(s.get("const"))
	}
}
