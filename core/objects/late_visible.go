package objects

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// PageOfVisible returns a page of the objects that a query finds with the rights in a state. It continues at the cursor
// of p, and begins with the objects that were created behind that cursor, like List.
func PageOfVisible[T any](
	v *op.View, rights state.View, g op.ObjectQuery, p op.Paging, show func(urn.ID, op.Level) (T, bool),
) (none op.Page[T], err error) {
	if g.After, err = lastIDOf(p.Cursor); err != nil {
		return none, err
	}

	walk := &lateWalk{levels: map[urn.ID]op.Level{}}
	cursors := lateCursors{now: v.Now, listed: func(position urn.ID, rows []*lateRow) (map[urn.ID]bool, error) {
		levels := visibleBehind(v, rights, g, position, rows)
		listed := map[urn.ID]bool{}
		for _, row := range rows {
			if level, visible := levels[row.ID]; visible {
				listed[row.ID] = true
				walk.levels[row.ID] = level
			}
		}

		return listed, nil
	}}

	if walk.missed, err = cursors.missed(p.Cursor); err != nil {
		return none, err
	}

	walk.ObjectIterator = v.Authorizer.Visible(rights, g)
	defer walk.Close()

	page := op.EagerPageOfObjects(walk, p, func(id urn.ID) (T, bool) { return show(id, walk.Level()) })
	if i := slices.IndexFunc(walk.missed, func(row *lateRow) bool { return row.ID == urn.ID(page.NextCursor) }); i >= 0 {
		page.NextCursor = withDue(string(g.After), walk.missed[i])
	}

	page.NextCursor, err = cursors.complete(page.NextCursor)

	return page, err
}

// visibleBehind returns the levels on the objects that a query finds from the lowest of some rows up to a position.
func visibleBehind(
	v *op.View, rights state.View, g op.ObjectQuery, position urn.ID, rows []*lateRow,
) map[urn.ID]op.Level {
	if g.Reverse || g.ByType {
		return nil
	}

	g.After = position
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

	return levels
}

// lateWalk returns some late objects, and then continues with an iterator.
type lateWalk struct {
	op.ObjectIterator
	missed []*lateRow
	levels map[urn.ID]op.Level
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
		return w.levels[w.ID()]
	}

	return w.ObjectIterator.Level()
}
