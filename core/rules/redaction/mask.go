package redaction

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/slicesx"
)

// Mask is the paths of an object that are hidden from one reader. It is immutable. A nil *Mask hides nothing.
type Mask struct {
	fields []Field
	root   node
}

// node is a position in the tree of the paths. Below a field, nothing counts.
type node struct {
	field   *Field
	members map[string]*node
	each    *node
}

func newMask(fields []Field) *Mask {
	if len(fields) == 0 {
		return nil
	}
	m := &Mask{fields: fields}
	for i := range fields {
		n := &m.root
		for part := range strings.SplitSeq(fields[i].Path, ".") {
			n = n.add(cutLists(part))
		}
		n.field = &fields[i]
	}
	return m
}

// Everything returns a mask that hides all members. It stands in for one that is too costly to compute.
func Everything() *Mask {
	fields := []Field{{Path: "*", Strategy: omit}}
	return &Mask{fields: fields, root: node{field: &fields[0]}}
}

// add returns the node for a member and for steps into lists after it, and creates it if necessary.
func (n *node) add(name string, lists int) *node {
	if n.members == nil {
		n.members = map[string]*node{}
	}
	if n.members[name] == nil {
		n.members[name] = &node{}
	}
	for n = n.members[name]; lists > 0; n, lists = n.each, lists-1 {
		if n.each == nil {
			n.each = &node{}
		}
	}
	return n
}

// CacheSize returns the approximate size for the row cache.
func (m *Mask) CacheSize() (size int) {
	for _, path := range m.Paths() {
		size += 150 * (2 + strings.Count(path, ".") + strings.Count(path, each))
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

// Paths returns the hidden paths in order.
func (m *Mask) Paths() []string {
	if m == nil {
		return nil
	}
	return slicesx.Map(m.fields, func(f Field) string { return f.Path })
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
	return newMask(slices.DeleteFunc(slices.Clone(m.fields), func(f Field) bool { return f.Path != name && !strings.HasPrefix(f.Path, name+".") }))
}

// Protects reports whether a merge patch would write a hidden path or replace a value around one. Members that repeat what the reader
// has seen do not count. The answer does not depend on hidden content.
func (m *Mask) Protects(patch, seen canon.Value) bool {
	return m != nil && m.root.protects(patch, seen)
}

func (n *node) protects(patch, seen canon.Value) bool {
	if n.field != nil || n.each != nil || patch.Kind != canon.Object {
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
	return n.members[canon.PointerName(steps[0])].hides(steps[1:]) || strings.Trim(steps[0], "0123456789") == "" && n.each.hides(steps[1:])
}

// storedField is a Field of an encoded mask.
type storedField struct {
	Field
	Short int
}

// Encode returns a text without spaces and quotes that identifies the mask; it is empty for nil.
func (m *Mask) Encode() string {
	if m == nil {
		return ""
	}
	var stored []storedField
	if m.root.field == nil {
		stored = slicesx.Map(m.fields, func(f Field) storedField { return storedField{f, f.short} })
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
	return newMask(slicesx.Map(stored, func(f storedField) Field { f.short = f.Short; return f.Field }))
}
