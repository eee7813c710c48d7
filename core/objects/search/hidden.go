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
	q.redactedCopies = q.redactedCopies || inner.redactedCopies

	for _, path := range inner.AllHidden() {
		q.hiddenInner = append(q.hiddenInner, typ+":"+path)
	}
}

// NoteRedactedCopy records that the caller reads a copy in which the partner has hidden fields, and that this is one of
// the objects of the query, or the target of a step into the data.
func (q *Query) NoteRedactedCopy() { q.redactedCopies = q.redactedCopies || q.readsData() }

// ReadsRedactedCopies reports whether the result can depend on fields that a partner has hidden. Their paths are not
// known, so all of the data count.
func (q *Query) ReadsRedactedCopies() bool { return q.redactedCopies }

func (q *Query) readsData() bool { return q.searches || slices.ContainsFunc(q.paths, Path.InData) }

// noteRedactedCopies looks for such a copy that the caller reads in a block, since an index skips exactly the rows that
// lack a value.
func (r *Run) noteRedactedCopies(p *part, source int) {
	if r.redactedCopies || !r.readsData() {
		return
	}

	r.enter(p, source, false)
	for n := 0; n < len(p.ids) && !r.redactedCopies; n++ {
		if r.at.isRedactedCopy(n) && !p.isDead(n) && !r.isOutdated(p.ids[n]) {
			how, _ := r.at.admit(n)
			r.redactedCopies = how == Cached || how == Masked // the caller of the run notes those that it reads
		}
	}
}

func (r *Row) isRedactedCopy(n int) bool { return r.class.at(n).tag()&ClassRedactedCopy != 0 }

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
