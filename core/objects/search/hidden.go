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
	q.marks |= inner.marks

	for _, path := range inner.AllHidden() {
		q.hiddenInner = append(q.hiddenInner, typ+":"+path)
	}
}

// NoteMarks records the flags in the class of an object that the caller reads, and that is one of the objects of the
// query, or the target of a step into the data.
func (q *Query) NoteMarks(flags byte) {
	if flags&copyMarks != 0 && q.readsData() {
		q.marks |= flags & copyMarks
	}
}

// Marks returns ClassRedactedCopy and ClassOutdatedCopy if the result can depend on the data of such copies. The paths
// that differ from the original are not known, so all of the data count.
func (q *Query) Marks() byte { return q.marks }

func (q *Query) readsData() bool { return q.searches || slices.ContainsFunc(q.paths, Path.InData) }

// noteMarkedCopies looks for such copies that the caller reads in a block with these marks, since an index skips
// exactly the rows that lack a value.
func (r *Run) noteMarkedCopies(p *part, source int, marks byte) {
	if marks&^r.marks == 0 || !r.readsData() {
		return
	}

	r.enter(p, source, false)
	for n := 0; n < len(p.ids) && marks&^r.marks != 0; n++ {
		further := r.at.class.at(n).tag() & marks &^ r.marks
		if further == 0 || p.isDead(n) || r.isOutdated(p.ids[n]) {
			continue
		}

		if how, _ := r.at.admit(n); how == Cached || how == Masked { // the caller of the run notes those that it reads
			r.marks |= further
		}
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
