package search

import (
	"slices"

	"github.com/weir-store/weir/core/rules/redaction"
)

// isHiddenBy reports whether a mask hides the values at the path.
func (p Path) isHiddenBy(mask *redaction.Mask) bool { return p.InData() && mask.MayHide(p[1:]) }

// NoteMask records that a run has looked at an object through a mask, which may be nil.
func (q *Query) NoteMask(mask *redaction.Mask) {
	for _, path := range q.selected {
		if q.paths[path].isHiddenBy(mask) && !slices.Contains(q.hidden, path) {
			q.hidden = append(q.hidden, path)
		}
	}
}

// Hidden returns the paths of Select that a mask has hidden in any object, whether or not it has a value there.
func (q *Query) Hidden() (paths []string) {
	for _, path := range q.hidden {
		paths = append(paths, q.paths[path].String())
	}

	slices.Sort(paths)
	return paths
}
