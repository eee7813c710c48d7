package search

import "github.com/weir-store/weir/core/rules/redaction"

// Admission is how a run treats a row of a table.
type Admission uint8

// The admissions. Each one after Skip can replace the one before it.
const (
	// Skip omits the object.
	Skip Admission = iota
	// Cached uses the row.
	Cached
	// Masked uses the row without the values and words that a mask hides.
	Masked
	// Single reads the object from the state.
	Single
)

// Gate decides which rows of tables a caller gets. source is Input.Source.
type Gate interface {
	// Plain reports whether the caller may read all objects of a class, and Admit returns Skip or Cached for them by their owner alone.
	// Indexes are used only for blocks with plain classes, so hidden content influences no result and no limit.
	Plain(source int, class Value) bool
	// Admit decides for a row. The mask belongs to Masked.
	Admit(source int, row *Row) (Admission, *redaction.Mask)
	// Work returns the work for masks since its last call.
	Work() int
}

// Input is a table that has all that a run needs.
type Input struct {
	Table  *Table
	Source int
	// IsOffered reports that the caller reads the objects only by offers.
	IsOffered bool
}

// Row is a row of a table with all of its values, including hidden ones.
type Row struct {
	block        *block
	n            int
	class, owner *column
	columns      []*column
}

// ID returns the object.
func (r *Row) ID() ID { return r.block.ids[r.n] }

// Class returns the property Class.
func (r *Row) Class() Value { return r.class.at(r.n) }

// Since returns the property Since.
func (r *Row) Since() Value { return r.block.column(&sinceColumn).at(r.n) }

// Owner returns the ID of the owner.
func (r *Row) Owner() []byte {
	v := r.owner.at(r.n)
	return v[min(len(v), 1):]
}

// At returns the value at a path, given the result of Query.Use.
func (r *Row) At(path int) Value { return r.columns[path].at(r.n) }

// maxViews is the number of masks for which a run uses one block. It reads objects with further masks from the state.
const maxViews = 8

// view is the current block as a reader with a mask sees it.
type view struct {
	mask    *redaction.Mask
	columns []*column
	hits    hits
}

// visitor is the block that a run is looking at.
type visitor struct {
	Row
	part   *part
	gate   Gate
	source int
	plain  bool
	// views has one view for each mask that has occurred in the block. Their memory is reused for later blocks.
	views []view
	// last is the admission of the last row of a plain block, with its cells.
	last struct {
		known        bool
		class, owner uint32
		how          Admission
	}
}

// isPlain reports whether all classes of a block are plain.
func isPlain(b *block, gate Gate, source int) bool {
	for class := range b.column(&classColumn).distinct() {
		if len(class) > 0 && !gate.Plain(source, class) { // a dead row can have none
			return false
		}
	}
	return true
}

// enter makes a block the current one.
func (r *Run) enter(p *part, source int, plain bool) {
	at := &r.at
	at.part, at.source, at.plain, at.views, at.last.known = p, source, plain, at.views[:0], false
	at.Row = Row{block: p.block, class: p.column(&classColumn), owner: p.column(&ownerColumn), columns: at.columns[:0]}
	for i := range r.paths {
		at.columns = append(at.columns, p.column(&r.plan.needs.columns[i]))
	}
}

// admit decides for a row of the current block.
func (at *visitor) admit(n int) (Admission, *redaction.Mask) {
	at.n = n
	if !at.plain {
		return at.gate.Admit(at.source, &at.Row)
	}
	class, owner := at.class.cell(n), at.owner.cell(n)
	if last := &at.last; !last.known || last.class != class || last.owner != owner {
		last.known, last.class, last.owner = true, class, owner
		last.how, _ = at.gate.Admit(at.source, &at.Row)
	}
	return at.last.how, nil
}

// viewWith returns the view of the current block for a mask, or nil if there are too many.
func (r *Run) viewWith(mask *redaction.Mask) *view {
	at := &r.at
	for i := range at.views {
		if at.views[i].mask == mask {
			return &at.views[i]
		}
	}

	if at.views == nil {
		at.views = make([]view, 0, maxViews)
	}

	if len(at.views) == maxViews {
		return nil
	}

	at.views = at.views[:len(at.views)+1]
	v := &at.views[len(at.views)-1]
	v.mask, v.columns = mask, append(v.columns[:0], at.columns...)
	r.NoteMask(mask)
	for i := 0; mask != nil && i < len(v.columns); i++ {
		if r.paths[i].isHiddenBy(mask) {
			v.columns[i] = nullColumn
		}
	}

	if r.searches {
		r.search(&v.hits, at.block, mask)
	}

	return v
}
