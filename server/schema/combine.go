package schema

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
)

// combinations compiles the keywords that apply subschemas to the same value.
func (s *subschema) combinations() {
	s.applyAll(s.children(s.keyword("allOf"))...)
	s.alternatives("anyOf", "must satisfy at least one of the schemas in anyOf")
	s.alternatives("oneOf", "must satisfy exactly one of the schemas in oneOf")
	if n := s.nodes[s.keyword("not")]; n != nil {
		s.appliesInPlace(n)
		s.require("not", "must not satisfy "+excerpt(s.keyword("not")), func(e *evaluation, v *canon.Value) bool { return !e.matches(n, v, nil) })
	}
	condition, then, otherwise := s.nodes[s.keyword("if")], s.nodes[s.keyword("then")], s.nodes[s.keyword("else")]
	if condition == nil {
		return
	}
	s.appliesInPlace(condition, then, otherwise)
	s.addCheck(func(e *evaluation, v *canon.Value, seen marks) bool {
		branch := otherwise
		if e.matches(condition, v, seen) {
			branch = then
		}
		return branch == nil || e.apply(branch, v, seen)
	})
}

// applyAll adds checks that the value satisfies each of the nodes.
func (s *subschema) applyAll(nodes ...*node) {
	for _, n := range s.appliesInPlace(nodes...) {
		s.addCheck(func(e *evaluation, v *canon.Value, seen marks) bool { return e.apply(n, v, seen) })
	}
}

func (s *subschema) alternatives(keyword, expectation string) {
	branches, several := s.appliesInPlace(s.children(s.keyword(keyword))...), keyword == "anyOf"
	if branches == nil {
		return
	}
	s.addCheck(func(e *evaluation, v *canon.Value, seen marks) bool {
		matched := 0
		for _, n := range branches {
			if !e.matches(n, v, seen) {
				continue
			}
			matched++
			if several && seen == nil || !several && matched > 1 {
				break
			}
		}
		if matched == 0 && !e.quiet {
			return e.explain(keyword, expectation, branches, v)
		}
		return matched == 1 || matched > 1 && several || e.fail(keyword, expectation)
	})
}

// explain reports that a value satisfies none of the branches. It adds the types if no branch accepts the value's type, and
// the violations of a branch if no other one accepts it.
func (e *evaluation) explain(keyword, expectation string, branches []*node, v *canon.Value) bool {
	var fitting []*node
	var types []string
	for _, branch := range branches {
		typed := branch
		e.spend(4)
		for ; typed.types == nil && typed.ref != nil; e.spend(1) {
			typed = typed.ref
		}
		if typed.types == nil || e.hasType(v, typed.types) {
			fitting = append(fitting, branch)
		}
		for _, name := range typed.types {
			if !slices.Contains(types, name) {
				types = append(types, name)
			}
		}
	}
	if len(fitting) == 0 {
		expectation = expectType(types)
	} else if len(fitting) == 1 {
		e.apply(fitting[0], v, nil)
	}
	return e.fail(keyword, expectation)
}
