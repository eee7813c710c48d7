package tenancy

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// Descendants returns all scopes below one, level by level. It skips archived scopes and
// everything below them.
var Descendants = op.NewQuery(Ops, op.Spec[ChildrenInput, op.Page[Scope]]{
	Name:     "descendants",
	Summary:  "List all scopes below a scope, level by level.",
	Route:    "GET /v1/scopes/{id}/descendants",
	Access:   op.May("read", op.Read, func(in ChildrenInput) op.Target { return op.Scope(in.ID) }),
	Faults:   []fault.Code{fault.InvalidCursor},
	Example:  ChildrenInput{ID: sample.Scope},
	Result:   op.NewPage([]Scope{example}, ""),
	Validate: func(in *ChildrenInput) *fault.Fault { _, _, f := openDescent(in.Cursor); return f },
}, func(v *op.View, in ChildrenInput) (op.Page[Scope], error) {
	level, path, f := openDescent(in.Cursor)
	if f != nil {
		return op.Page[Scope]{}, f
	}
	d := &descent{v: v, level: level, page: op.EagerBuilder[Scope]{Paging: in.Paging, MaxRows: op.PageScan}}
	for ; d.level <= MaxDepth; d.level++ {
		d.reached = len(path) > 0
		if !d.walk(in.ID, 1, path) {
			return d.page.Page(), nil
		}
		path = nil
		if !d.reached {
			break
		}
	}
	return d.page.Page(), nil
})

// descent iterates over the scopes at a given level below a scope. It keeps only the path to
// the current scope, so that the cost of a page does not depend on the size of the tree.
type descent struct {
	v     *op.View
	level int
	page  op.EagerBuilder[Scope]
	// path leads to the scope that was visited last.
	path    []urn.ID
	reached bool
}

// walk visits the scopes below parent, starting after the given path. It returns false when the
// page is full.
func (d *descent) walk(parent urn.ID, depth int, path []urn.ID) bool {
	after := urn.ID("")
	if len(path) > 0 {
		after = path[0]
		d.path = append(d.path[:depth-1], after)
		if h, ok := Find(d.v, after); ok && !h.Archived && depth < d.level && !d.walk(after, depth+1, path[1:]) {
			return false
		}
	}
	for h := range Below(d.v, parent, after).Each {
		d.path = append(d.path[:depth-1], h.ID)
		atLevel := !h.Archived && depth == d.level
		d.reached = d.reached || atLevel
		if !d.page.Add(h.shown(), atLevel && visible(d.v, h.ID), d.cursor()) {
			return false
		}
		if !h.Archived && depth < d.level && !d.walk(h.ID, depth+1, nil) {
			return false
		}
	}
	return true
}

// cursor encodes the level and the path.
func (d *descent) cursor() op.Cursor {
	words := make([]string, 0, MaxDepth+1)
	words = append(words, strconv.Itoa(d.level))
	words = append(words, slicesx.Strings(d.path)...)
	return op.Cursor(strings.Join(words, " "))
}

// openDescent decodes a cursor.
func openDescent(cursor string) (level int, path []urn.ID, f *fault.Fault) {
	if cursor == "" {
		return 1, nil, nil
	}
	words := strings.Split(cursor, " ")
	path = slicesx.Map(words[1:], func(word string) urn.ID { return urn.ID(word) })
	level, err := strconv.Atoi(words[0])
	if err != nil || level < len(path) || level > MaxDepth || len(path) == 0 ||
		slices.ContainsFunc(path, func(id urn.ID) bool { return !urn.IsValid(id, urn.PrefixScope) }) {
		return 0, nil, fault.New(fault.InvalidCursor, "the cursor is not valid for this list")
	}
	return level, path, nil
}
