package tenancy

import (
	"errors"
	"iter"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// MaxDepth is the maximum number of scopes above a scope. Creation enforces it, so every walk
// to the root is bounded.
const MaxDepth = 20

// Lineage returns a scope and the scopes above it, nearest first. It ends before a scope that does not exist.
func Lineage(v state.View, scope urn.ID) iter.Seq[*Header] {
	return func(yield func(*Header) bool) {
		id := scope
		for passed := 0; ; passed++ {
			h, ok := Find(v, id)
			if !ok {
				return
			}
			CheckDepth(scope, passed)
			if !yield(h) {
				return
			}
			id = h.ParentID
		}
	}
}

// Root returns the root scope above h, or h if that is a root. It returns false if a scope between them does not exist.
func (h *Header) Root(v state.View) (*Header, bool) {
	root := h
	for above := range Lineage(v, h.ParentID) {
		root = above
	}
	return root, root.ParentID == ""
}

// CheckDepth is called in a walk to the root with the number of scopes that it has passed. It panics as for
// a damaged row if they are too many, because a cycle would never end the walk.
func CheckDepth(scope urn.ID, passed int) {
	if passed > MaxDepth {
		panic(state.Damaged(errors.New("tenancy: the scopes above " + string(scope) + " form a cycle")))
	}
}
