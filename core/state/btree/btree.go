// Package btree stores sorted sets of short keys as B+ trees whose pages are rows. It is for indexes whose keys are deleted
// as fast as they are added, such as queues. A scan of the engine passes every key that was deleted since its last
// compaction; a tree needs only point reads, and a batch of adjacent keys changes few rows.
package btree

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// maxKeys is the capacity of a page. It affects how the log is applied.
const maxKeys = 32

// Page is a node of a tree. The root has the number 0. Empty pages are removed, and others are never merged.
type Page struct {
	Tree   []byte `cbor:"1,keyasint"`
	Number uint64 `cbor:"2,keyasint,omitempty"`
	// Keys are the members in a leaf. In other pages, the members below Children[i+1] begin with Keys[i].
	Keys     [][]byte `cbor:"3,keyasint,omitempty"`
	Children []uint64 `cbor:"4,keyasint,omitempty"`
	// Last is the highest number of a page so far. Only the root has it.
	Last uint64 `cbor:"5,keyasint,omitempty"`
}

// Leaf reports whether the keys of the page are members of the tree.
func (p *Page) Leaf() bool { return len(p.Children) == 0 }

// child returns the position of the child below which a key belongs.
func (p *Page) child(k []byte) int {
	i, found := slices.BinarySearchFunc(p.Keys, k, bytes.Compare)
	if found {
		i++
	}
	return i
}

// Table contains the trees of a volatile key space.
type Table struct {
	space key.Space
	pages *state.Table[Page]
}

// NewTable declares a table. It must be called only to initialize package variables.
func NewTable(space key.Space) *Table {
	t := &Table{space: space}
	t.pages = state.NewTable(state.Spec[Page]{
		Space: space,
		Key:   func(p *Page) key.Key { return t.key(p.Tree, p.Number) },
		References: func(p *Page, to func(key.Key)) {
			for _, n := range p.Children {
				to(t.key(p.Tree, n))
			}
		},
	})
	return t
}

func (t *Table) key(tree []byte, number uint64) key.Key {
	return key.New(t.space).String(string(tree)).Uint64(number)
}

// Forest reads the trees of a view, and keeps changes in memory until Flush.
type Forest struct {
	*state.Buffer[Page]
	table *Table
}

// Open returns the trees of a view.
func (t *Table) Open(v state.View) *Forest { return &Forest{state.NewBuffer(t.pages, v), t} }

// Tree returns the tree with a name. It is empty if it does not exist.
func (f *Forest) Tree(name []byte) Tree { return Tree{f, name} }

// Tree is a sorted set of keys. Keys that it receives or returns must not be changed.
type Tree struct {
	forest *Forest
	name   []byte
}

func (t Tree) page(number uint64) *Page { return t.forest.Get(t.forest.table.key(t.name, number)) }

func (t Tree) put(p *Page) { t.forest.Put(t.forest.table.key(t.name, p.Number), p) }

func (t Tree) drop(p *Page) { t.forest.Put(t.forest.table.key(t.name, p.Number), nil) }

// Seek returns the first key that is not less than from, or nil.
func (t Tree) Seek(from []byte) []byte {
	if root := t.page(0); root != nil {
		return t.seek(root, from)
	}
	return nil
}

func (t Tree) seek(p *Page, from []byte) []byte {
	if p.Leaf() {
		if i, _ := slices.BinarySearchFunc(p.Keys, from, bytes.Compare); i < len(p.Keys) {
			return p.Keys[i]
		}
		return nil
	}
	for _, n := range p.Children[p.child(from):] {
		if k := t.seek(t.page(n), from); k != nil {
			return k
		}
	}
	return nil
}

// After returns the position for Seek that follows a key.
func After(k []byte) []byte { return append(slices.Clip(k), 0) }

// Has reports whether a key is a member.
func (t Tree) Has(k []byte) bool { return bytes.Equal(t.Seek(k), k) }

// Add adds a key that is not empty, unless it is a member.
func (t Tree) Add(k []byte) {
	root := t.page(0)
	if root == nil {
		root = &Page{Tree: t.name}
	}
	if first, right := t.add(root, root, k); right != nil {
		left := t.newPage(root, root.Keys, root.Children)
		root.Keys, root.Children = [][]byte{first}, []uint64{left.Number, right.Number}
	}
}

// add adds a key below a page. If that splits the page, it returns the new one and the key at which it begins.
func (t Tree) add(root, p *Page, k []byte) (first []byte, right *Page) {
	i, found := slices.BinarySearchFunc(p.Keys, k, bytes.Compare)
	if !p.Leaf() {
		i = p.child(k)
		if k, right = t.add(root, t.page(p.Children[i]), k); right == nil {
			return nil, nil
		}
		p.Children = inserted(p.Children, i+1, right.Number)
	} else if found {
		return nil, nil
	}
	p.Keys = inserted(p.Keys, i, k)
	t.put(p)
	if len(p.Keys) <= maxKeys {
		return nil, nil
	}
	at := maxKeys / 2
	if i == maxKeys {
		at = i // ascending keys leave full pages behind
	}
	first = p.Keys[at]
	if p.Leaf() {
		right = t.newPage(root, p.Keys[at:], nil)
	} else {
		right = t.newPage(root, p.Keys[at+1:], p.Children[at+1:])
		p.Children = p.Children[:at+1]
	}
	p.Keys = p.Keys[:at]
	return first, right
}

func (t Tree) newPage(root *Page, keys [][]byte, children []uint64) *Page {
	root.Last++
	p := &Page{Tree: t.name, Number: root.Last, Keys: keys, Children: children}
	t.put(root)
	t.put(p)
	return p
}

// Remove removes a key, if it is a member.
func (t Tree) Remove(k []byte) {
	root := t.page(0)
	if root == nil || t.remove(root, k) {
		return
	}
	for len(root.Children) == 1 {
		only := t.page(root.Children[0])
		root.Keys, root.Children = only.Keys, only.Children
		t.drop(only)
		t.put(root)
	}
}

// remove removes a key below a page, and reports whether that removed the page.
func (t Tree) remove(p *Page, k []byte) (removed bool) {
	i, found := slices.BinarySearchFunc(p.Keys, k, bytes.Compare)
	if !p.Leaf() {
		if i = p.child(k); !t.remove(t.page(p.Children[i]), k) {
			return false
		}
		removed = len(p.Children) == 1
		p.Children = without(p.Children, i)
		i = max(i-1, 0)
	} else {
		if !found {
			return false
		}
		removed = len(p.Keys) == 1
	}
	if removed {
		t.drop(p)
		return true
	}
	p.Keys = without(p.Keys, i)
	t.put(p)
	return false
}

// inserted and without leave the elements of s unchanged, because queries share them.
func inserted[E any](s []E, i int, e E) []E { return slices.Concat(s[:i], []E{e}, s[i:]) }

func without[E any](s []E, i int) []E {
	if i == 0 {
		return s[1:]
	}
	return slices.Concat(s[:i], s[i+1:])
}
