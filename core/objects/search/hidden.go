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

// NoteHiddenStep records that a mask has hidden the path of a step in a target.
func (q *Query) NoteHiddenStep(step *Step) {
	for _, path := range q.selected {
		if q.isDerived(path) && slices.Contains(q.derived[path].steps, step) && !slices.Contains(q.hidden, path) {
			q.hidden = append(q.hidden, path)
		}
	}
}

// IsHiddenBy reports whether a mask hides the values at the path of the step.
func (s *Step) IsHiddenBy(mask *redaction.Mask) bool { return s.Path.isHiddenBy(mask) }

// Hidden returns the paths of Select that a mask has hidden in any object, whether or not it has a value there.
func (q *Query) Hidden() (paths []string) {
	for _, path := range q.hidden {
		paths = append(paths, q.nameOf(path))
	}

	slices.Sort(paths)
	return paths
}
