package objects

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// A late object can be created behind the cursor of a list, oldest first. The next page then begins with it. If the
// list has already returned late objects at the position of a cursor, the cursor ends with the Due of the last one.
const dueSeparator = "~"

// lateItems adds late objects to one page. The methods of a nil value do nothing.
type lateItems struct {
	v  *op.View
	in *ListInput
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

	position, returned, _ := strings.Cut(in.Cursor, dueSeparator)
	in.Cursor = position
	b.late = &lateItems{v: v, in: in}

	q, rows, err := b.late.behind(position, urn.ID(returned))
	for _, row := range rows {
		h, _ := findIncluded(v, row.ID, true) // the query has found it
		if !b.add(q.item(h), withDue(position, row)) || b.isFull() {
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

	position, _, _ := strings.Cut(string(next), dueSeparator)
	_, rows, err := l.behind(position, "")
	if len(rows) == 0 {
		return op.Cursor(position), err
	}

	return withDue(position, rows[len(rows)-1]), nil
}

func withDue(position string, row *lateRow) op.Cursor {
	return op.Cursor(position + dueSeparator + string(row.Due))
}

// behind returns the rows of lateAt after a Due whose objects belong to the list, so that no cursor depends on hidden
// ones. It also returns the query that has selected them.
func (l *lateItems) behind(position string, after urn.ID) (*query, []*lateRow, error) {
	id, ok := idAtCursor(position)
	if !ok {
		return nil, nil, nil
	}

	rows := slices.DeleteFunc(lateAt(l.v.Now, id), func(row *lateRow) bool { return row.Due <= after })
	if len(rows) == 0 {
		return nil, nil, nil
	}

	q, err := newQuery(l.v, l.in)
	if err != nil {
		return nil, nil, err
	}

	for _, row := range rows {
		q.only = append(q.only, row.ID)
	}

	matching, err := q.matchingOnly()
	if err != nil {
		return nil, nil, err
	}

	return q, slices.DeleteFunc(rows, func(row *lateRow) bool { return !matching[row.ID] }), nil
}

// idAtCursor returns the object at a position in a list of the indexes, or of a query in the order of IDs.
func idAtCursor(position string) (urn.ID, bool) {
	if urn.IsValid(urn.ID(position), urn.PrefixObject) {
		return urn.ID(position), true
	}

	id, err := base64.RawURLEncoding.DecodeString(position)
	if err != nil || len(id) != len(search.ID{}) {
		return "", false
	}

	return objectID(search.ID(id)), true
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
