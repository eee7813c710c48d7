package guards

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// schemaDocument is the parsed schema of a contract. server/schema has compiled it, so it is valid.
type schemaDocument struct {
	root canon.Value
	// draft is 4, 6, 7 or 2020.
	draft int
	// named has the subschemas with an identifier, and those with an anchor after "#". It is nil until its first use.
	named map[string]subschema
}

// subschema is a place in a schemaDocument. Its value is nil if the place does not exist.
type subschema struct {
	document *schemaDocument
	value    *canon.Value
	// parent and token are the path from the root; see pointer.
	parent *subschema
	token  string
}

// schemaOf returns the root of the schema of a contract.
func schemaOf(v *op.View, c *contract.Contract) subschema {
	op.MayParse(v, c.Schema)

	d := &schemaDocument{draft: 2020}
	d.root, _ = canon.ParseLarge(c.Schema)
	root := d.top()

	switch dialect := root.text("$schema"); {
	case strings.Contains(dialect, "draft-04"):
		d.draft = 4
	case strings.Contains(dialect, "draft-06"):
		d.draft = 6
	case strings.Contains(dialect, "draft-07"), strings.Contains(dialect, "json-schema.org/schema"):
		d.draft = 7
	}

	return root
}

func (d *schemaDocument) top() subschema { return subschema{document: d, value: &d.root} }

// pointer returns the JSON Pointer of the place in the input of contract.set.
func (s subschema) pointer() string {
	if s.parent == nil {
		return "/schema"
	}

	return s.parent.pointer() + "/" + canon.Pointer(s.token)
}

// get returns the value of a keyword, or another member.
func (s subschema) get(name string) subschema {
	child := subschema{document: s.document, parent: &s, token: name}
	if !s.has(name) {
		return child
	}

	// The canonical order differs from the order of bytes only for some names beyond ASCII.
	members := s.value.Members
	i, ok := slices.BinarySearchFunc(members, name, func(m canon.Member, name string) int {
		return strings.Compare(m.Name, name)
	})
	if !ok {
		i = slices.IndexFunc(members, func(m canon.Member) bool { return m.Name == name })
	}

	child.value = &members[i].Value

	return child
}

func (s subschema) has(name string) bool {
	if s.value == nil {
		return false
	}

	_, ok := s.value.Get(name)

	return ok
}

func (s subschema) is(kind canon.Kind) bool { return s.value != nil && s.value.Kind == kind }

func (s subschema) isBool(want bool) bool { return s.is(canon.Bool) && s.value.Bool == want }

// text returns the value of a keyword if it is a string.
func (s subschema) text(keyword string) string {
	if held := s.get(keyword); held.is(canon.String) {
		return held.value.Text
	}

	return ""
}

// texts returns the value of a keyword that is a string or a list of them.
func (s subschema) texts(keyword string) (all []string) {
	for _, item := range s.each(keyword) {
		if item.is(canon.String) {
			all = append(all, item.value.Text)
		}
	}

	return all
}

// children returns the members of an object, or the items of a list.
func (s subschema) children() (all []subschema) {
	if s.value == nil {
		return nil
	}

	for i := range s.value.Members {
		m := &s.value.Members[i]
		all = append(all, subschema{s.document, &m.Value, &s, m.Name})
	}

	for i := range s.value.Elems {
		all = append(all, subschema{s.document, &s.value.Elems[i], &s, strconv.Itoa(i)})
	}

	return all
}

// each returns the values of some keywords, with the items of a list in its place.
func (s subschema) each(keywords ...string) (all []subschema) {
	for _, keyword := range keywords {
		if !s.has(keyword) {
			continue
		}

		if held := s.get(keyword); held.is(canon.Array) {
			all = append(all, held.children()...)
		} else {
			all = append(all, held)
		}
	}

	return all
}

// reference returns the value of $ref or $dynamicRef; empty if there is neither.
func (s subschema) reference() string { return cmp.Or(s.text("$ref"), s.text("$dynamicRef")) }

// target returns the subschema that reference points to. It does not find meta-schemas, and it resolves URIs only as
// far as generators use them, so callers must assume that a missing target can contain anything.
func (s subschema) target() (target subschema, found bool) {
	uri, fragment, _ := strings.Cut(s.reference(), "#")
	if fragment != "" && fragment[0] != '/' {
		return s.document.find("#" + fragment)
	}

	target = s.resource()
	if uri != "" {
		target, _ = s.document.find(lastSegment(uri))
	}

	for _, token := range strings.Split(unescapeFragment(fragment), "/")[1:] {
		i, err := strconv.Atoi(token)
		if err == nil && target.is(canon.Array) && i >= 0 && i < len(target.value.Elems) {
			list := target
			target = subschema{s.document, &list.value.Elems[i], &list, token}
		} else {
			target = target.get(canon.PointerName(token))
		}
	}

	return target, target.value != nil
}

// identifier returns the value of $id, or of its predecessor.
func (s subschema) identifier() string {
	if s.document.draft == 4 {
		return s.text("id")
	}

	return s.text("$id")
}

// resource returns the subschema in which the JSON Pointers of references in s begin.
func (s subschema) resource() subschema {
	for s.parent != nil && lastSegment(s.identifier()) == "" {
		s = *s.parent
	}

	return s
}

func (d *schemaDocument) find(name string) (subschema, bool) {
	if d.named == nil {
		d.named = map[string]subschema{}
		d.index(d.top())
	}

	s, ok := d.named[name]

	return s, ok
}

func (d *schemaDocument) index(s subschema) {
	if s.is(canon.Object) {
		id := s.identifier()
		_, fragment, _ := strings.Cut(id, "#")
		for _, name := range []string{lastSegment(id), "#" + cmp.Or(s.text("$anchor"), s.text("$dynamicAnchor"), fragment)} {
			if name != "" && name != "#" {
				d.named[name] = s
			}
		}
	}

	for _, child := range s.children() {
		d.index(child)
	}
}

// lastSegment returns the end of the path of a URI, which its relative and its absolute form have in common.
func lastSegment(uri string) string {
	path, _, _ := strings.Cut(uri, "#")

	return path[strings.LastIndexByte(path, '/')+1:]
}

// unescapeFragment decodes the percent signs in the fragment of a URI.
func unescapeFragment(fragment string) string {
	var decoded []byte
	for i := 0; i < len(fragment); i++ {
		c := fragment[i]
		if c == '%' && i+2 < len(fragment) {
			n, _ := strconv.ParseUint(fragment[i+1:i+3], 16, 8) // the compiler has accepted it
			c = byte(n)
			i += 2
		}

		decoded = append(decoded, c)
	}

	return string(decoded)
}
