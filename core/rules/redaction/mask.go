package redaction

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/slicesx"
)

// Mask is the paths of an object that are hidden from one reader. It is immutable. A nil *Mask hides nothing.
type Mask struct {
	fields []Field
	root   node
	// paths is the result of Paths.
	paths []string
}

// node is a position in the tree of the paths. Below a field, nothing counts.
type node struct {
	field   *Field
	members map[string]*node
	// each is the position of the items of a list that a literal path names. With stepsIn, they have this position.
	each    *node
	stepsIn bool
	// inner, unless nil, hides the items if the value at a field is a list.
	inner *node
}

// items returns the position of the items of a list at n, which has no field.
func (n *node) items() *node {
	if n.stepsIn {
		return n
	}

	return n.each
}

func newMask(fields []Field) *Mask {
	if len(fields) == 0 {
		return nil
	}

	m := &Mask{fields: fields}
	for i := range fields {
		f := &fields[i]
		m.paths = append(m.paths, f.listedAs(fields))
		if f.written != "" {
			m.root.addReading(f)
			continue
		}

		n := &m.root
		path, _ := datapath.Literal.Parse(f.Path)
		for _, step := range path {
			n = n.add(step)
		}

		n.field = f
	}

	m.paths = slicesx.SortUnique(m.paths)
	return m
}

// Everything returns a mask that hides all members. It stands in for one that is too costly to compute.
func Everything() *Mask {
	fields := []Field{{Path: "*", Strategy: omit}}
	return &Mask{fields: fields, root: node{field: &fields[0]}, paths: []string{"*"}}
}

// add returns the node for a member and for steps into lists after it, and creates it if necessary.
func (n *node) add(step datapath.Step) *node {
	if n.members == nil {
		n.members = map[string]*node{}
	}

	if n.members[step.Name] == nil {
		n.members[step.Name] = &node{}
	}

	n = n.members[step.Name]
	for range step.Lists {
		if n.each == nil {
			n.each = &node{}
		}

		n = n.each
	}

	return n
}

// CacheSize returns the approximate size for the row cache.
func (m *Mask) CacheSize() (size int) {
	if m == nil {
		return 0
	}

	for i := range m.fields {
		path := m.fields[i].Path
		size += 150 * (2 + strings.Count(path, ".") + strings.Count(path, datapath.Each))
	}

	return size
}

// UseWork returns the units of work for one use of the mask: encoding it twice, and writing each replacement.
func (m *Mask) UseWork() (units int) {
	if m == nil {
		return 0
	}
	for i := range m.fields {
		units += 64 + 2*(len(m.fields[i].Path)+len(m.fields[i].Replacement))
	}
	return units
}

// Paths returns the hidden paths in order, as their rules spell them.
func (m *Mask) Paths() []string {
	if m == nil {
		return nil
	}
	return slices.Clone(m.paths)
}

// Equal reports whether two masks hide the same paths in the same way.
func (m *Mask) Equal(other *Mask) bool {
	return m == other || m != nil && other != nil && slices.Equal(m.fields, other.fields)
}

// Under returns the part of the mask that concerns one member of the content.
func (m *Mask) Under(name string) *Mask {
	if m == nil {
		return nil
	}

	return newMask(slices.DeleteFunc(slices.Clone(m.fields), func(f Field) bool {
		rest, below := strings.CutPrefix(f.Path, name)
		items := f.written != "" && strings.HasPrefix(rest, datapath.Each)

		return !below || (rest != "" && rest[0] != '.' && !items)
	}))
}

// Protects reports whether a merge patch would write a hidden path or replace a value around one. Members that repeat what the reader
// has seen do not count. The answer does not depend on hidden content.
func (m *Mask) Protects(patch, seen canon.Value) bool {
	return m != nil && m.root.protects(patch, seen)
}

func (n *node) protects(patch, seen canon.Value) bool {
	if n.field != nil || n.each != nil || patch.Kind != canon.Object || (n.stepsIn && seen.Kind == canon.Array) {
		return true
	}
	return slices.ContainsFunc(patch.Members, func(m canon.Member) bool {
		below := n.members[m.Name]
		shown, ok := seen.Get(m.Name)
		return below != nil && (!ok || !shown.Equal(m.Value)) && below.protects(m.Value, shown)
	})
}

// Affects reports whether the value at a path of a query can contain hidden content. Such paths step into lists by themselves.
func (m *Mask) Affects(names []string) bool { return m != nil && m.root.affects(names) }

func (n *node) affects(names []string) bool {
	return n != nil && (n.field != nil || len(names) == 0 || n.members[names[0]].affects(names[1:]) || n.each.affects(names))
}

// Hides reports whether a JSON Pointer into the content leads to a hidden value, or into one.
func (m *Mask) Hides(pointer string) bool {
	return m != nil && m.root.hides(strings.Split(pointer, "/")[1:])
}

func (n *node) hides(steps []string) bool {
	if n == nil || n.field != nil || len(steps) == 0 {
		return n != nil && n.field != nil
	}

	isIndex := strings.Trim(steps[0], "0123456789") == ""

	return n.members[canon.PointerName(steps[0])].hides(steps[1:]) || (isIndex && n.items().hides(steps[1:]))
}

// storedField is a Field of an encoded mask.
type storedField struct {
	Field
	Short   int
	Written string `json:",omitempty"`
}

// Encode returns a text without spaces and quotes that identifies the mask; it is empty for nil.
func (m *Mask) Encode() string {
	if m == nil {
		return ""
	}
	var stored []storedField
	if m.root.field == nil {
		stored = slicesx.Map(m.fields, func(f Field) storedField { return storedField{f, f.short, f.written} })
	}
	b, _ := json.Marshal(stored) // strings and numbers always encode
	return base64.RawURLEncoding.EncodeToString(b)
}

// Decode reverses Encode for a mask that is not nil. Any other text hides everything.
func Decode(text string) *Mask {
	var stored []storedField
	if b, err := base64.RawURLEncoding.DecodeString(text); err != nil || json.Unmarshal(b, &stored) != nil || len(stored) == 0 {
		return Everything()
	}

	return newMask(slicesx.Map(stored, func(f storedField) Field {
		f.short = f.Short
		f.written = f.Written

		return f.Field
	}))
}
