package op_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

func TestPageOf(t *testing.T) {
	t.Parallel()
	type row struct{ ID string }
	only := func(ids ...string) func(*row) (row, bool) {
		return func(r *row) (row, bool) { return *r, slices.Contains(ids, r.ID) }
	}
	for name, c := range map[string]struct {
		rows, items int
		show        func(*row) (row, bool)
		next        op.Cursor
	}{
		"empty":                {0, 0, op.Whole[row], ""},
		"full last page":       {2, 2, op.Whole[row], ""},
		"more":                 {3, 2, op.Whole[row], "2"},
		"only skipped follow":  {9, 2, only("1", "2"), ""},
		"cursor after skipped": {9, 2, only("1", "2", "7"), "6"},
		"end at scan limit":    {op.PageScan, 1, only("1"), ""},
		"scan limit":           {op.PageScan + 1, 1, only("1"), op.Cursor(strconv.Itoa(op.PageScan))},
	} {
		var rows []*row
		for i := range c.rows {
			rows = append(rows, &row{strconv.Itoa(i + 1)})
		}
		p := op.PageOf(slices.Values(rows), op.Paging{Limit: 2}, c.show)
		if p.Items == nil || len(p.Items) != c.items || p.NextCursor != c.next || p.HasMore != (c.next != "") {
			t.Errorf("%s: got %+v, want %d items and the cursor %q", name, p, c.items, c.next)
		}
	}
}

func numbers(n int) (rows []uint64) {
	for i := range uint64(n) {
		rows = append(rows, i+1)
	}
	return rows
}

func TestEagerPagesEndWithTheRowThatFillsThem(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		rows, maxRows int
		shown, want   []uint64
		next          op.Cursor
	}{
		"empty":                 {},
		"short":                 {rows: 1, shown: []uint64{1}, want: []uint64{1}},
		"full last page":        {rows: 2, shown: []uint64{1, 2}, want: []uint64{1, 2}, next: "2"},
		"more":                  {rows: 3, shown: []uint64{1, 2, 3}, want: []uint64{1, 2}, next: "2"},
		"skipped rows":          {rows: 9, shown: []uint64{2, 4, 7}, want: []uint64{2, 4}, next: "4"},
		"no limit on rows":      {rows: 2 * op.PageScan, shown: []uint64{1500}, want: []uint64{1500}},
		"end before the limit":  {rows: 4, maxRows: 5, shown: []uint64{1}, want: []uint64{1}},
		"end at the limit":      {rows: 5, maxRows: 5, shown: []uint64{1}, want: []uint64{1}, next: "5"},
		"rows beyond the limit": {rows: 9, maxRows: 5, shown: []uint64{1, 6}, want: []uint64{1}, next: "5"},
	} {
		show := func(n uint64) (uint64, bool) { return n, slices.Contains(c.shown, n) }
		b := op.EagerBuilder[uint64]{Paging: op.Paging{Limit: 2}, MaxRows: c.maxRows}
		for _, n := range numbers(c.rows) {
			if item, ok := show(n); !b.Add(item, ok, op.CursorOf(n)) {
				break
			}
		}
		pages := []op.Page[uint64]{b.Page()}
		if c.maxRows == 0 {
			pages = append(pages, op.EagerPageBy(slices.Values(numbers(c.rows)), b.Paging, show, op.CursorOf))
		}
		for _, p := range pages {
			if p.Items == nil || !slices.Equal(p.Items, c.want) || p.NextCursor != c.next || p.HasMore != (c.next != "") {
				t.Errorf("%s: got %+v, want %v and the cursor %q", name, p, c.want, c.next)
			}
		}
	}
}

// objectList is an op.ObjectIterator. Unless stoppedAt is empty, it reaches its limit there, after the last of the IDs.
type objectList struct {
	op.ObjectIterator
	ids           []urn.ID
	id, stoppedAt urn.ID
}

func (l *objectList) Next() bool {
	if len(l.ids) == 0 {
		return false
	}
	l.id, l.ids = l.ids[0], l.ids[1:]
	return true
}

func (l *objectList) ID() urn.ID   { return l.id }
func (l *objectList) More() bool   { return l.stoppedAt != "" }
func (l *objectList) Last() urn.ID { return l.stoppedAt }

func TestEagerPageOfObjects(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		walk  objectList
		items int
		next  op.Cursor
	}{
		"empty":                 {objectList{}, 0, ""},
		"short":                 {objectList{ids: []urn.ID{"a"}}, 1, ""},
		"full last page":        {objectList{ids: []urn.ID{"a", "b"}}, 2, "b"},
		"limit of the iterator": {objectList{ids: []urn.ID{"a"}, stoppedAt: "x"}, 1, "x"},
		"full before the limit": {objectList{ids: []urn.ID{"a", "b", "c"}, stoppedAt: "x"}, 2, "b"},
	} {
		if p := op.EagerPageOfObjects(&c.walk, op.Paging{Limit: 2}, op.Same); len(p.Items) != c.items || p.NextCursor != c.next {
			t.Errorf("%s: got %+v, want %d items and the cursor %q", name, p, c.items, c.next)
		}
	}
}
