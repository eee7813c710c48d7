package search

import (
	"bytes"
	"iter"
	"slices"
	"sort"
)

// walk is the part of a block that follows the start of a page, in the order of the result.
type walk struct {
	part   *part
	source int
	plain  bool
	// index is nil for the order of the IDs.
	index *index
	ahead []positions
	// key is the position of the first row.
	key []byte
}

// Scan adds the objects of tables. For a page, it walks each block in the order of the result, and only as far as rows can be on
// the page. It begins with the blocks whose first rows come first.
func (r *Run) Scan(inputs []Input, gate Gate) {
	if r.searches && len(r.terms) == 0 {
		return
	}
	r.at.gate = gate
	r.walks, r.walkKeys, r.walkPositions = slices.Grow(r.walks[:0], len(inputs)), r.walkKeys[:0], r.walkPositions[:0]
	for _, in := range inputs {
		for _, c := range in.Table.ChangedAfter(r.Revision) {
			r.overtaken.Add(c.ID)
			r.Add(c.ID)
		}
		for i := 0; i < len(in.Table.parts) && !r.exhausted; i++ {
			if !in.IsOffered {
				r.checkBlock(&in.Table.parts[i], in.Source)
			}

			r.scanBlock(&in.Table.parts[i], in.Source)
		}
	}
	slices.SortFunc(r.walks, func(a, b *walk) int { return bytes.Compare(a.key, b.key) })
	for _, w := range r.walks {
		if r.exhausted || !r.wants(w.key) {
			return
		}
		r.walk(w)
	}
}

// ScanOnce adds objects of a source through a table that is not kept. It is for a count that needs no content, so read may omit that.
func (r *Run) ScanOnce(ids iter.Seq[ID], source int, gate Gate, read func(ID) *Document) {
	const rows, workPerHeader = 1024, workPerObject / 4
	some := make([]ID, 0, 64)
	scan := func() {
		t := new(Table).Add(some, 0)
		for t.Missing(r.plan.needs) > 0 {
			t = t.With(t.Fill(r.plan.needs, Filling{Read: read, Spend: func(cost int) { r.spend(cost * workPerHeader) }}))
		}

		r.Scan([]Input{{Table: t, Source: source}}, gate)
		some = some[:0]
	}

	for id := range ids {
		some = append(some, id)
		if len(some) == rows {
			scan()
		}
		if r.exhausted {
			return
		}
	}
	scan()
}

// scanBlock adds the objects of a block, or its walk.
func (r *Run) scanBlock(p *part, source int) {
	flags := p.classFlags()
	if flags&ClassCopy != 0 {
		r.planForCopies()
	}

	if marks := flags & copyMarks; marks != 0 {
		r.noteMarkedCopies(p, source, marks)
	}

	plain := isPlain(p.block, r.at.gate, source)
	r.spend(workPerKey + r.at.gate.Work())
	if plain {
		r.excess -= excessPerRow * p.live
	}
	if r.pagesByID() || plain && r.plan.order != nil {
		r.addWalk(&walk{part: p, source: source, plain: plain})
		return
	}
	r.enter(p, source, plain)
	if x, within, _ := r.candidates(); x != nil {
		r.visitAll(x, within)
		return
	}
	for n := 0; n < len(p.ids) && !r.exhausted; n++ {
		if r.Descending { // the newest objects then come first, and most others are rejected cheaply
			r.visit(len(p.ids) - 1 - n)
		} else {
			r.visit(n)
		}
	}
}

func (r *Run) visitAll(x *index, within []positions) {
	for _, p := range within {
		for i := p.first; i < p.end && !r.exhausted; i++ {
			r.visit(int(x.rows[i]))
		}
	}
}

// addWalk finds the rows of a walk, and adds it unless there are none.
func (r *Run) addWalk(w *walk) {
	first, known := len(r.walkPositions), 0
	if r.plan.order != nil {
		w.index = w.part.index(r.plan.order)
		known = w.index.known
	}
	if known > 0 {
		r.enter(w.part, w.source, w.plain)
		r.visitAll(w.index, []positions{{0, known}})
	}
	if start := r.plan.start; start != nil && start.suits(len(w.part.ids)) {
		r.walkPositions = w.index.appendWithin(r.walkPositions, start.intervals)
	} else {
		r.walkPositions = append(r.walkPositions, positions{known, len(w.part.ids)})
	}
	w.ahead = r.walkPositions[first:]
	if r.floor != nil {
		known += sort.Search(len(w.part.ids)-known, func(i int) bool { return bytes.Compare(r.keyAt(w, known+i), r.floor) > 0 })
	}
	for len(w.ahead) > 0 && w.ahead[0].end <= known {
		w.ahead = w.ahead[1:]
	}
	if len(w.ahead) == 0 {
		return
	}
	w.ahead[0].first = max(w.ahead[0].first, known)
	first = len(r.walkKeys)
	r.walkKeys = append(r.walkKeys, r.keyAt(w, w.ahead[0].first)...)
	w.key = r.walkKeys[first:]
	r.walks = append(r.walks, w)
}

// rowAt returns the row at a position of a walk.
func (r *Run) rowAt(w *walk, position int) int {
	switch {
	case w.index != nil:
		return int(w.index.rows[position])
	case r.Descending:
		return len(w.part.ids) - 1 - position
	}
	return position
}

// keyAt returns the key at a position of a walk. It is valid until the next key is made.
func (r *Run) keyAt(w *walk, position int) []byte {
	n := r.rowAt(w, position)
	if w.index == nil {
		r.key, _ = r.appendKey(r.key[:0], nil, 0, w.part.ids[n])
	} else {
		r.indexed.columns, r.indexed.row = w.index.columns, n
		r.key, _ = w.index.order.query.appendKey(r.key[:0], &r.indexed, 0, w.part.ids[n])
	}
	return r.key
}

// walk visits rows until the rest cannot be on the page. If the filter rejects most of them, it changes to the candidates of an
// index after it has visited as many rows as there are candidates. So it takes at most twice as long as the better way.
func (r *Run) walk(w *walk) {
	// Making a key and searching the indexes of the filter take longer than visiting a row.
	const rowsPerKey, rowsBeforeSearch = 4, 64
	r.enter(w.part, w.source, w.plain)
	searchAt, changeAt, visited := 0, -1, 0
	if r.found.limit != nil {
		searchAt = rowsBeforeSearch
	}
	var x *index
	var within []positions
	for _, p := range w.ahead {
		for i := p.first; i < p.end && !r.exhausted; i++ {
			n := r.rowAt(w, i)
			if w.part.isDead(n) {
				continue
			}
			if visited == searchAt {
				x, within, changeAt = r.candidates()
			}
			if x != nil && visited >= changeAt {
				r.visitAll(x, within)
				return
			}
			visited++
			if visited%rowsPerKey == 0 && (r.found.limit != nil || r.unread.limit != nil) && !r.wants(r.keyAt(w, i)) {
				return
			}
			r.visit(n)
		}
	}
}

// candidates returns the smallest part of an index of the current block that has all matches, and the number of its live rows.
// The index is nil if that is more than a quarter of the block.
func (r *Run) candidates() (best *index, within []positions, live int) {
	p := r.at.part
	live = p.live/4 + 1
	for i := 0; r.at.plain && i < len(r.plan.restrictions) && live > 0; i++ {
		restriction := r.plan.restrictions[i]
		if !restriction.suits(len(p.ids)) {
			continue
		}
		r.spend(workPerKey * len(restriction.intervals))
		x := p.index(restriction.index)
		var some []positions
		if x.known > 0 {
			some = append(some, positions{0, x.known})
		}
		some = x.appendWithin(some, restriction.intervals)
		if n := p.countLive(x, some, live); n < live {
			best, within, live = x, some, n
		}
	}
	return best, within, live
}

// countLive returns the number of live rows at some positions of an index, or at least limit. Dead rows must not count, because the
// caller may not be allowed to read them.
func (p *part) countLive(x *index, within []positions, limit int) (n int) {
	for _, some := range within {
		n += some.end - some.first
	}
	if p.dead == nil || n-(len(p.ids)-p.live) >= limit {
		return n
	}
	for _, some := range within {
		for _, row := range x.rows[some.first:some.end] {
			if p.isDead(int(row)) {
				n--
			}
		}
	}
	return n
}

// visit adds a row of the current block.
func (r *Run) visit(n int) {
	at := &r.at
	if at.part.isDead(n) {
		return
	}
	if at.plain && r.searches && r.viewWith(nil).hits.verdicts[n] == no {
		return
	}

	r.spend(workPerVisit)
	if r.isOutdated(at.part.ids[n]) {
		return
	}

	how, mask := at.admit(n)
	if how == Skip {
		return
	}
	if !at.plain {
		r.excess -= excessPerRow
		r.spend(at.gate.Work())
	}

	var v *view
	if how != Single {
		v = r.viewWith(mask)
	}
	switch {
	case v == nil, r.searches && v.hits.verdicts[n] == unreadable:
		r.Add(at.part.ids[n])
	case !r.searches:
		r.addRow(v, n, yes, 0)
	case v.hits.verdicts[n] != no:
		r.addRow(v, n, v.hits.verdicts[n], int(v.hits.ranks[n]))
	}
}

// addRow adds a row of the current block with the result of the search.
func (r *Run) addRow(v *view, n int, holds verdict, rank int) {
	ids := r.at.part.ids
	r.row.columns, r.row.row, r.row.values = v.columns, n, nil
	if r.isOverLimit() {
		if r.mayEndEarly() {
			r.Add(ids[n])
		} else {
			r.exhausted = true
		}
		return
	}
	holds = min(holds, r.evaluateFilter())
	if holds == no {
		return
	}
	for _, path := range r.selected {
		if r.row.at(path).tag() == tagCut {
			holds = unknown
		}
	}
	known := true
	if r.Limit > 0 {
		r.key, known = r.appendKey(r.key[:0], &r.row, rank, ids[n])
	}
	switch {
	case !known, holds == unknown && r.Count:
		r.read(ids[n])
	case holds == unknown:
		r.postpone()
	default:
		r.match(ids[n])
	}
}
