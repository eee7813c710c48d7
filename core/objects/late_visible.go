package objects

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// PageOfVisible returns a page of the objects that a query finds with the rights in a state. It continues at the cursor
// of p, and begins with the objects that were created behind that cursor, like List.
func PageOfVisible[T any](
	v *op.View, rights state.View, g op.ObjectQuery, p op.Paging, show func(urn.ID, op.Level) (T, bool),
) (op.Page[T], error) {
	position, returned, _ := strings.Cut(p.Cursor, dueSeparator)
	if p.Cursor != "" && !urn.IsValid(urn.ID(position), urn.PrefixObject) {
		return op.Page[T]{}, op.ForeignCursor()
	}

	g.After = urn.ID(position)
	missed := visibleBehind(v, rights, g)
	missed = slices.DeleteFunc(missed, func(o visibleLate) bool { return o.Due <= urn.ID(returned) })

	walk := &lateWalk{ObjectIterator: v.Authorizer.Visible(rights, g), missed: missed}
	defer walk.Close()

	page := op.EagerPageOfObjects(walk, p, func(id urn.ID) (T, bool) { return show(id, walk.Level()) })
	if i := slices.IndexFunc(missed, func(o visibleLate) bool { return o.ID == urn.ID(page.NextCursor) }); i >= 0 {
		page.NextCursor = withDue(position, missed[i].lateRow)
		return page, nil
	}

	g.After = urn.ID(page.NextCursor)
	if behind := visibleBehind(v, rights, g); len(behind) > 0 {
		page.NextCursor = withDue(string(g.After), behind[len(behind)-1].lateRow)
	}

	return page, nil
}

// visibleLate is a late object with a principal's level on it.
type visibleLate struct {
	*lateRow
	level op.Level
}

// visibleBehind returns the objects of lateAt that a query would have found before its position, oldest first.
func visibleBehind(v *op.View, rights state.View, g op.ObjectQuery) (found []visibleLate) {
	if g.After == "" || g.Reverse || g.ByType {
		return nil
	}

	position := g.After
	rows := lateAt(v.Now, position)
	if len(rows) == 0 {
		return nil
	}

	for _, row := range rows {
		g.After = min(g.After, firstIDAt(millisOf(row.ID)))
	}

	g.Unlimited = true
	walk := v.Authorizer.Visible(rights, g)
	defer walk.Close()

	levels := map[urn.ID]op.Level{}
	for walk.Next() && walk.ID() <= position {
		levels[walk.ID()] = walk.Level()
	}

	for _, row := range rows {
		if level, visible := levels[row.ID]; visible {
			found = append(found, visibleLate{row, level})
		}
	}

	return found
}

// lateWalk returns some late objects, and then continues with an iterator.
type lateWalk struct {
	op.ObjectIterator
	missed []visibleLate
	// steps counts the calls of Next.
	steps int
}

func (w *lateWalk) Next() bool {
	w.steps++

	return w.steps <= len(w.missed) || w.ObjectIterator.Next()
}

func (w *lateWalk) ID() urn.ID {
	if w.steps <= len(w.missed) {
		return w.missed[w.steps-1].ID
	}

	return w.ObjectIterator.ID()
}

func (w *lateWalk) Level() op.Level {
	if w.steps <= len(w.missed) {
		return w.missed[w.steps-1].level
	}

	return w.ObjectIterator.Level()
}
