package schema

import (
	"fmt"
	"math"
	"math/bits"

	"github.com/weir-store/weir/core/canon"
)

// objects compiles the keywords for objects.
func (s *subschema) objects() {
	s.sizes("Properties", "fields", canon.Object, func(_ *evaluation, v *canon.Value) int { return len(v.Members) })
	if names := s.keyword("required"); names != nil {
		s.addCheck(s.required("required", "is required", names))
	}
	s.properties()
	if n := s.nodes[s.keyword("propertyNames")]; n != nil {
		s.require("propertyNames", "must have only field names that satisfy "+excerpt(s.keyword("propertyNames")), func(e *evaluation, v *canon.Value) bool {
			e.spend(2)
			name := &canon.Value{Kind: canon.String}
			for i := range v.Members {
				name.Text = v.Members[i].Name
				if !e.matches(n, name, nil) {
					return false
				}
			}
			return true
		})
	}
	s.dependents("dependencies", s.keyword("dependencies"))
	s.dependents("dependentRequired", s.keyword("dependentRequired"))
	s.dependents("dependentSchemas", s.keyword("dependentSchemas"))
}

func (e *evaluation) has(object *canon.Value, name string) bool {
	e.spend(1 + bits.Len(uint(len(object.Members)))*(16+len(name))/32)
	_, ok := object.Get(name)
	return ok
}

func (s *subschema) required(keyword, expectation string, list *canon.Value) check {
	names := textsOf(list)
	return func(e *evaluation, v *canon.Value, _ marks) bool {
		ok := true
		for i := 0; i < len(names) && v.Kind == canon.Object && (ok || !e.quiet); i++ {
			if !e.has(v, names[i]) {
				e.enter(segment{index: -1, name: names[i], declared: true})
				ok = e.fail(keyword, expectation)
				e.leave()
			}
		}
		return ok
	}
}

// dependents compiles the names or the subschemas that the presence of a member requires.
func (s *subschema) dependents(keyword string, byName *canon.Value) {
	for i := range members(byName) {
		name, value := byName.Members[i].Name, &byName.Members[i].Value
		var then check
		if n := s.nodes[value]; n != nil {
			s.appliesInPlace(n)
			then = func(e *evaluation, v *canon.Value, seen marks) bool { return e.apply(n, v, seen) }
		} else {
			then = s.required(keyword, "is required together with "+excerpt(&canon.Value{Kind: canon.String, Text: name}), value)
		}
		s.addCheck(func(e *evaluation, v *canon.Value, seen marks) bool { return !e.has(v, name) || then(e, v, seen) })
	}
}

// memberSchemas are the subschemas for the members of an object.
type memberSchemas struct {
	named      map[string]*node
	patterns   []*pattern
	matching   []*node
	additional *node
}

func (s *subschema) properties() {
	m := &memberSchemas{named: map[string]*node{}, additional: s.nodes[s.keyword("additionalProperties")]}
	named, patterns := members(s.keyword("properties")), members(s.keyword("patternProperties"))
	for i := range named {
		m.named[named[i].Name] = s.nodes[&named[i].Value]
	}
	for i := range patterns {
		m.patterns = append(m.patterns, s.pattern(s.at+"/patternProperties/"+canon.Pointer(patterns[i].Name), patterns[i].Name))
		m.matching = append(m.matching, s.nodes[&patterns[i].Value])
	}
	if len(named) > 0 || len(patterns) > 0 || m.additional != nil {
		s.addCheck(m.check)
	}
}

func (m *memberSchemas) check(e *evaluation, v *canon.Value, seen marks) bool {
	ok := true
	for i := 0; i < len(v.Members) && (ok || !e.quiet); i++ {
		at, value := segment{index: -1, name: v.Members[i].Name}, &v.Members[i].Value
		e.spend(1 + len(at.name)/64)
		n, evaluated := m.named[at.name]
		at.declared = evaluated
		if evaluated {
			ok = e.applyAt("properties", n, value, at) && ok
		}
		for j, pattern := range m.patterns {
			if e.match(pattern, at.name) {
				evaluated, ok = true, e.applyAt("patternProperties", m.matching[j], value, at) && ok
			}
		}
		if !evaluated && m.additional != nil {
			evaluated, ok = true, e.applyAt("additionalProperties", m.additional, value, at) && ok
		}
		if evaluated {
			seen.set(i)
		}
	}
	return ok
}

// arrays compiles the keywords for arrays.
func (s *subschema) arrays() {
	s.sizes("Items", "items", canon.Array, func(_ *evaluation, v *canon.Value) int { return len(v.Elems) })
	if v := s.keyword("uniqueItems"); v != nil && v.Bool {
		s.require("uniqueItems", "must not have equal items", (*evaluation).distinct)
	}
	s.items()
	s.contains()
}

func (e *evaluation) distinct(v *canon.Value) bool {
	e.spend(8 * len(v.Elems))
	keys := make(map[string]struct{}, len(v.Elems))
	for i := range v.Elems {
		keys[string(e.keyOf(&v.Elems[i]))] = struct{}{}
		if len(keys) <= i {
			return false
		}
	}
	return true
}

func (s *subschema) items() {
	firstKeyword, restKeyword := "prefixItems", "items"
	first := s.children(s.keyword(firstKeyword))
	if v := s.keyword("items"); v != nil && v.Kind == canon.Array { // 2020-12 does not allow it
		first, firstKeyword, restKeyword = s.children(v), "items", "additionalItems"
	}
	rest := s.nodes[s.keyword(restKeyword)]
	if first == nil && rest == nil {
		return
	}
	s.addCheck(func(e *evaluation, v *canon.Value, seen marks) bool {
		ok := true
		for i := 0; i < len(v.Elems) && (ok || !e.quiet); i++ {
			keyword, n := restKeyword, rest
			if i < len(first) {
				keyword, n = firstKeyword, first[i]
			} else if rest == nil {
				break
			}
			ok = e.applyAt(keyword, n, &v.Elems[i], segment{index: i}) && ok
			seen.set(i)
		}
		return ok
	})
}

func (s *subschema) contains() {
	n := s.nodes[s.keyword("contains")]
	if n == nil {
		return
	}
	low, high := count(s.keyword("minContains"), 1), count(s.keyword("maxContains"), math.MaxInt)
	satisfying := " that satisfy " + excerpt(s.keyword("contains"))
	tooFew, tooMany := fmt.Sprintf("must have at least %d items%s", low, satisfying), fmt.Sprintf("must have at most %d items%s", high, satisfying)
	keyword := "contains"
	if low > 1 {
		keyword = "minContains"
	}
	s.spend(60)
	s.addCheck(func(e *evaluation, v *canon.Value, seen marks) bool {
		found := 0
		for i := range v.Elems {
			if e.matches(n, &v.Elems[i], nil) {
				found++
				seen.set(i)
			}
		}
		return v.Kind != canon.Array || (found >= low || e.fail(keyword, tooFew)) && (found <= high || e.fail("maxContains", tooMany))
	})
}

// unevaluated compiles the keywords for unevaluated members and items, so its check must be the last.
func (s *subschema) unevaluated() {
	properties, items := s.nodes[s.keyword("unevaluatedProperties")], s.nodes[s.keyword("unevaluatedItems")]
	if s.tracks = properties != nil || items != nil; !s.tracks {
		return
	}
	s.addCheck(func(e *evaluation, v *canon.Value, seen marks) bool {
		ok := true
		for i := 0; i < len(seen) && (ok || !e.quiet); i++ {
			switch {
			case seen[i]:
			case v.Kind == canon.Object && properties != nil:
				seen[i], ok = true, e.applyAt("unevaluatedProperties", properties, &v.Members[i].Value, segment{index: -1, name: v.Members[i].Name}) && ok
			case v.Kind == canon.Array && items != nil:
				seen[i], ok = true, e.applyAt("unevaluatedItems", items, &v.Elems[i], segment{index: i}) && ok
			}
		}
		return ok
	})
}
