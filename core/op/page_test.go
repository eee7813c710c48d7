package op_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/op"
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
