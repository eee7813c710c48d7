package search

import (
	"fmt"
	"slices"
	"strings"
	"unique"
)

// Class is the property of an object that decides, with its owner, how a Gate admits it. Its first byte has flags,
// such as ClassCopy.
const Class = "class"

// Since is the property with the moment at which the grant of an object began, if a Gate can need it. It is not
// a part of the class, of which a block should have few.
const Since = "since"

// The columns that every query needs.
var (
	classColumn = columnOf(Path{Class})
	sinceColumn = columnOf(Path{Since})
	ownerColumn = columnOf(Path{"owner_id"})
)

// columnKey identifies the column of a path.
type columnKey struct {
	path Path
	name name
	// top is the name of the column of the path's top-level member; zero outside of the data.
	top name
}

func columnOf(p Path) columnKey {
	k := columnKey{path: p, name: unique.Make(p.String())}
	if p.InData() {
		k.top = unique.Make(p[:2].String())
	}
	return k
}

// Needs are the parts of a table that a query reads.
type Needs struct {
	// columns begin with the paths that NewNeeds got.
	columns []columnKey
	words   bool
	orders  []*order
}

// NewNeeds returns the needs for some paths, and perhaps for words.
func NewNeeds(paths []Path, words bool) *Needs {
	n := &Needs{words: words}
	for _, p := range paths {
		n.columns = append(n.columns, columnOf(p))
	}
	for _, k := range []columnKey{classColumn, sinceColumn, ownerColumn} {
		if !slices.ContainsFunc(n.columns, func(known columnKey) bool { return known.name == k.name }) {
			n.columns = append(n.columns, k)
		}
	}
	return n
}

// ReadsContent reports whether anything but properties is needed.
func (n *Needs) ReadsContent() bool {
	return n.words || slices.ContainsFunc(n.columns, func(k columnKey) bool { return len(k.path) > 1 })
}

// String returns a text that is equal for equal needs.
func (n *Needs) String() string {
	var b strings.Builder
	for _, name := range n.names() {
		fmt.Fprintf(&b, "%q ", name.Value())
	}
	fmt.Fprint(&b, n.words)
	return b.String()
}

// names returns the names of the columns and indexes.
func (n *Needs) names() []name {
	all := make([]name, 0, len(n.columns)+len(n.orders))
	for _, k := range n.columns {
		all = append(all, k.name)
	}
	for _, o := range n.orders {
		all = append(all, o.name)
	}
	return all
}

// order describes an index.
type order struct {
	name name
	// query has only the order, and columns has its paths.
	query   Query
	columns []columnKey
}

// addOrder adds the index for some terms, whose paths are positions in n.columns, and returns it.
func (n *Needs) addOrder(terms []orderTerm, descendingIDs bool) *order {
	o := &order{query: Query{Descending: descendingIDs}}
	for _, t := range terms {
		k := n.columns[t.path]
		t.path = len(o.columns)
		o.columns, o.query.paths, o.query.order = append(o.columns, k), append(o.query.paths, k.path), append(o.query.order, t)
	}
	o.name = unique.Make(fmt.Sprint("order ", o.query.paths, o.query.order, descendingIDs))
	if i := slices.IndexFunc(n.orders, func(known *order) bool { return known.name == o.name }); i >= 0 {
		return n.orders[i]
	}
	n.orders = append(n.orders, o)
	return o
}
