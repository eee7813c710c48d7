package objects

import (
	"encoding/base64"
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A late object can be created behind the cursor of a list, oldest first. The next page then begins with it. If the
// list has already returned late objects at the position of a cursor, the cursor ends with the Due of the last one.
const dueSeparator = "~"

// lateCursors reads and makes the cursors of one list.
type lateCursors struct {
	now state.View
	// listed reports which of some rows at a position belong to the list, so that no cursor depends on hidden ones.
	listed func(position urn.ID, rows []*lateRow) (map[urn.ID]bool, error)
}

// missed returns the objects that were created behind a cursor after it was issued, oldest first.
func (c lateCursors) missed(cursor string) ([]*lateRow, error) {
	position, returned, _ := strings.Cut(cursor, dueSeparator)
	id, ok := idAtCursor(position)
	if !ok {
		return nil, nil
	}

	rows := slices.DeleteFunc(lateAt(c.now, id), func(row *lateRow) bool { return row.Due <= urn.ID(returned) })
	if len(rows) == 0 {
		return nil, nil
	}

	listed, err := c.listed(id, rows)

	return slices.DeleteFunc(rows, func(row *lateRow) bool { return !listed[row.ID] }), err
}

// complete returns the cursor for a page that has ended at a position. It keeps a result of withDue, or an empty one.
func (c lateCursors) complete(next op.Cursor) (op.Cursor, error) {
	if strings.Contains(string(next), dueSeparator) {
		return next, nil
	}

	rows, err := c.missed(string(next))
	if len(rows) == 0 {
		return next, err
	}

	return withDue(string(next), rows[len(rows)-1]), nil
}

// withDue returns the cursor after a late object at a position.
func withDue(position string, row *lateRow) op.Cursor {
	return op.Cursor(position + dueSeparator + string(row.Due))
}

// positionOf returns a cursor without its Due.
func positionOf(cursor string) string {
	position, _, _ := strings.Cut(cursor, dueSeparator)

	return position
}

// lastIDOf returns the position of a cursor in a list whose positions are IDs; empty for the first page.
func lastIDOf(cursor string) (urn.ID, error) {
	id := urn.ID(positionOf(cursor))
	if cursor != "" && !urn.IsValid(id, urn.PrefixObject) {
		return "", op.ForeignCursor()
	}

	return id, nil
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

// ListByID is a list with at most one row for each object, in the order of their IDs.
type ListByID[R, T any] struct {
	After  func(object urn.ID) iter.Seq[R]
	Find   func(object urn.ID) (R, bool)
	Object func(R) urn.ID
	// Show converts a row or skips it.
	Show func(R) (T, bool)
}

func (l ListByID[R, T]) itemOf(object urn.ID) (none T, _ bool) {
	if row, ok := l.Find(object); ok {
		return l.Show(row)
	}

	return none, false
}

// PageByID returns a page of a list. It begins with the objects that were created behind the cursor, like List.
func PageByID[R, T any](v *op.View, p op.Paging, list ListByID[R, T]) (none op.Page[T], _ error) {
	position, err := lastIDOf(p.Cursor)
	if err != nil {
		return none, err
	}

	cursors := lateCursors{now: v.Now, listed: func(_ urn.ID, rows []*lateRow) (map[urn.ID]bool, error) {
		listed := map[urn.ID]bool{}
		for _, row := range rows {
			_, listed[row.ID] = list.itemOf(row.ID)
		}

		return listed, nil
	}}

	missed, err := cursors.missed(p.Cursor)
	if err != nil {
		return none, err
	}

	builder := op.PageBuilder[T]{Paging: p}
	for _, row := range missed {
		if item, ok := list.itemOf(row.ID); !builder.Add(item, ok, withDue(string(position), row)) {
			return builder.Page(), nil
		}
	}

	for row := range list.After(position) {
		if item, ok := list.Show(row); !builder.Add(item, ok, op.Cursor(list.Object(row))) {
			break
		}
	}

	page := builder.Page()
	page.NextCursor, err = cursors.complete(page.NextCursor)

	return page, err
}
