package schema

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
)

// template is the part of a subschema that leads to the keyword default. Subschemas that lead to none have no template.
type template struct {
	node *node
	// value is the encoded default, if there is one, and at is its JSON Pointer.
	value []byte
	at    string
	// same are the templates that always apply to the same value.
	same       []*template
	properties []property
	// others is for the members that are not among declared.
	others   *template
	declared map[string]bool
	// first are for the first items of a list, and may contain nil. rest is for the others.
	first []*template
	rest  *template
}

type property struct {
	name string
	*template
}

// defaults are the default keywords of a schema.
type defaults struct {
	// root is nil if no default can be reached.
	root *template
	// all are the templates that have a value.
	all []*template
}

// compileDefaults links the templates of the compiled subschemas. It spends no steps, since the steps of a released
// edition never change. Its work is linear in the size of the schema, which is paid for.
func (c *compiler) compileDefaults(root *node) (d defaults) {
	templates := map[*node]*template{}
	var pending []*node

	for _, s := range c.all {
		if value := member(s.value, "default"); value != nil && !s.resource.meta {
			templates[s.node] = &template{node: s.node, value: value.Append(nil), at: s.at + "/default"}
			d.all = append(d.all, templates[s.node])
			pending = append(pending, s.node)
		}
	}

	if pending == nil {
		return d
	}

	parents := map[*node][]*node{}
	for _, s := range c.all {
		s.link(&template{}, func(child *node) *template {
			parents[child] = append(parents[child], s.node)
			return nil
		})
	}

	for ; len(pending) > 0; pending = pending[1:] {
		for _, parent := range parents[pending[0]] {
			if templates[parent] == nil {
				templates[parent] = &template{node: parent}
				pending = append(pending, parent)
			}
		}
	}

	for _, s := range c.all {
		if t := templates[s.node]; t != nil {
			s.link(t, func(child *node) *template { return templates[child] })
		}
	}

	d.root = templates[root]

	return d
}

// link sets the members of t from the subschemas that apply whatever the data are. of returns the template of one of
// them, or nil.
func (s *subschema) link(t *template, of func(child *node) *template) {
	for _, n := range s.unconditional() {
		if same := of(n); same != nil {
			t.same = append(t.same, same)
		}
	}

	if s.isOnlyRef() {
		return
	}

	named := members(s.keyword("properties"))
	for i := range named {
		if inner := of(s.nodes[&named[i].Value]); inner != nil {
			t.properties = append(t.properties, property{named[i].Name, inner})
		}
	}

	if s.keyword("patternProperties") == nil {
		t.others = of(s.nodes[s.keyword("additionalProperties")])
	}

	if t.others != nil {
		t.declared = map[string]bool{}
		for _, m := range named {
			t.declared[m.Name] = true
		}
	}

	first := s.children(s.keyword("prefixItems"))
	rest := s.keyword("items")
	if rest != nil && rest.Kind == canon.Array {
		first = s.children(rest)
		rest = s.keyword("additionalItems")
	}

	for _, n := range first {
		t.first = append(t.first, of(n))
	}

	t.rest = of(s.nodes[rest])
}

// unconditional returns the subschemas that apply to the same value as s, unless that is null. Generators write an
// optional object as a choice between it and null.
func (s *subschema) unconditional() []*node {
	all := []*node{s.ref}
	if s.isOnlyRef() {
		return all
	}

	all = append(all, s.children(s.keyword("allOf"))...)
	for _, keyword := range []string{"anyOf", "oneOf"} {
		isNull := func(n *node) bool { return slices.Equal(n.types, []string{"null"}) }
		if branches := slices.DeleteFunc(s.children(s.keyword(keyword)), isNull); len(branches) == 1 {
			all = append(all, branches[0])
		}
	}

	return all
}
