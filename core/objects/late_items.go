package objects

import (
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// lateItems adds late objects to one page. The methods of a nil value do nothing.
type lateItems struct {
	v  *op.View
	in *ListInput
	// query has selected the latest result of listed.
	query *query
	// fills reports that the page has no room for other items.
	fills bool
}

// beginPage returns a builder with the objects that were created behind the cursor after it was issued. It leaves only
// the position in the cursor of the input.
func beginPage(v *op.View, in *ListInput) (*pageBuilder, error) {
	b, err := newPageBuilder(v, in)
	if oldestFirst := in.Order == "created_at" || (in.Order == "" && in.Search == ""); err != nil || !oldestFirst {
		return b, err
	}

	cursor := in.Cursor
	in.Cursor = positionOf(cursor)
	b.late = &lateItems{v: v, in: in}

	rows, err := b.late.cursors().missed(cursor)
	for _, row := range rows {
		h, _ := findIncluded(v, row.ID, true) // the query has found it
		if !b.add(b.late.query.item(h), withDue(in.Cursor, row)) || b.isFull() {
			b.late.fills = true
			break
		}
	}

	return b, err
}

func (l *lateItems) fillsPage() bool { return l != nil && l.fills }

// cursor returns the cursor of a page whose successor continues at a position, which is empty for the last page.
func (l *lateItems) cursor(b *pageBuilder, next op.Cursor) (op.Cursor, error) {
	if l == nil {
		return next, nil
	}

	if l.fills {
		return b.last, nil
	}

	return l.cursors().complete(op.Cursor(positionOf(string(next))))
}

func (l *lateItems) cursors() lateCursors { return lateCursors{now: l.v.Now, listed: l.listed} }

func (l *lateItems) listed(_ urn.ID, rows []*lateRow) (_ map[urn.ID]bool, err error) {
	if l.query, err = newQuery(l.v, l.in); err != nil {
		return nil, err
	}

	for _, row := range rows {
		l.query.only = append(l.query.only, row.ID)
	}

	return l.query.matchingOnly()
}

// matchingOnly returns the objects in q.only that the query selects.
func (q *query) matchingOnly() (map[urn.ID]bool, error) {
	matching := map[urn.ID]bool{}
	o := search.Options{Limit: len(q.only)}
	for {
		found, err := q.run(o)
		if err != nil {
			return nil, err
		}

		if found.Incomplete {
			return nil, tooMuch()
		}

		for _, hit := range found.Hits {
			matching[objectID(hit.ID)] = true
		}

		if o.After = found.Next; o.After == nil {
			return matching, nil
		}
	}
}
