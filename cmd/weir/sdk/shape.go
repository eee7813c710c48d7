package sdk

import (
	"maps"
	"slices"
	"strings"
)

// shape is a named type with members.
type shape struct {
	Name    string
	Members []parameter
}

// shapes returns the schemas of the document, and then the inputs of the operations that have a
// body. Each follows those that it contains, because pydantic needs types instead of their names.
func shapes(d *document) []shape {
	var all []shape
	seen := map[string]bool{}
	var visit func(s *schema)
	visit = func(s *schema) {
		if s == nil {
			return
		}
		values, _ := s.values()
		for _, inner := range slices.Concat(s.AllOf, s.AnyOf, []*schema{s.Items, values}) {
			visit(inner)
		}
		name := s.Ref[strings.LastIndex(s.Ref, "/")+1:]
		if name == "" || seen[name] {
			return
		}
		seen[name] = true
		named, next := d.Components.Schemas[name], shape{Name: name}
		for _, key := range slices.Sorted(maps.Keys(named.Properties)) {
			of := named.Properties[key]
			visit(of)
			next.Members = append(next.Members, parameter{Name: key, Description: of.Description, Schema: of, Required: named.Requires(key)})
		}
		all = append(all, next)
	}
	for _, name := range slices.Sorted(maps.Keys(d.Components.Schemas)) {
		visit(&schema{Ref: name})
	}
	for _, n := range d.Nouns() {
		for _, o := range n.Operations {
			input := shape{Name: class(n.Name) + class(o.Verb()) + "Input", Members: o.InBody()}
			for i, p := range input.Members {
				input.Members[i].Name = local(p)
			}
			if len(input.Members) > 0 && !seen[input.Name] && !o.Uploads() {
				all = append(all, input)
			}
		}
	}
	return all
}
