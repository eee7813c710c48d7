package search

import (
	"slices"

	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
)

// isHiddenBy reports whether a mask hides the values at the path.
func (p Path) isHiddenBy(mask *redaction.Mask) bool { return p.InData() && mask.MayHide(p[1:]) }

// NoteMask records that a run has looked at an object through a mask, which may be nil.
func (q *Query) NoteMask(mask *redaction.Mask) {
	if mask == nil {
		return
	}

	for i, path := range q.paths {
		if !slices.Contains(q.hidden, i) && path.isHiddenBy(mask) {
			q.hidden = append(q.hidden, i)
		}
	}
}

// NoteHiddenStep records that a mask has hidden the path of a step in a target.
func (q *Query) NoteHiddenStep(step *Step) {
	for i, d := range q.derived {
		if d != nil && slices.Contains(d.steps, step) && !slices.Contains(q.hidden, i) {
			q.hidden = append(q.hidden, i)
		}
	}
}

// NoteHiddenIn records the hidden paths of a query of a type, whose result this one uses.
func (q *Query) NoteHiddenIn(typ string, inner *Query) {
	for _, path := range inner.AllHidden() {
		q.hiddenInner = append(q.hiddenInner, typ+":"+path)
	}
}

// IsHiddenBy reports whether a mask hides the values at the path of the step.
func (s *Step) IsHiddenBy(mask *redaction.Mask) bool { return s.Path.isHiddenBy(mask) }

// Hidden returns the paths of Select that a mask has hidden in any object, whether or not it has a value there.
func (q *Query) Hidden() (paths []string) {
	for _, path := range q.hidden {
		if slices.Contains(q.selected, path) {
			paths = append(paths, q.nameOf(path))
		}
	}

	slices.Sort(paths)
	return paths
}

// AllHidden is Hidden for all paths of the query, and for those from NoteHiddenIn.
func (q *Query) AllHidden() []string {
	return slicesx.SortUnique(slices.Concat(slicesx.Map(q.hidden, q.nameOf), q.hiddenInner))
}
