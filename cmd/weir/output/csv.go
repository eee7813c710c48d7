package output

import (
	"io"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
)

// csv prints a row for each item of a list, or one for an object, with a column for each nested member. An empty list has the given columns.
// For a terminal, it replaces control characters.
func (v *value) csv(w io.Writer, empty []string, terminal bool) error {
	items := []*value{v}
	if list := v.items(); list != nil {
		items = list.elems
	}
	var names []string
	position := map[string]int{}
	rows := make([][]canon.Value, len(items))
	for i, item := range items {
		item.leaves(nil, func(name string, cell canon.Value) {
			if terminal {
				name, cell.Text = Clean(name), Clean(cell.Text)
			}
			at, known := position[name]
			if !known {
				at, position[name], names = len(names), len(names), append(names, name)
			}
			rows[i] = append(rows[i], make([]canon.Value, len(names)-len(rows[i]))...)
			rows[i][at] = cell
		})
	}
	if len(items) == 0 {
		names = empty
	}
	table, err := datafile.NewCSVWriter(w, names, false)
	for _, row := range rows {
		if err == nil {
			err = table.Write(append(row, make([]canon.Value, len(names)-len(row))...))
		}
	}
	if err != nil {
		return err
	}
	return table.Close()
}

// leaves calls fn with the column and the cell of each value that has no members.
func (v *value) leaves(path []string, fn func(name string, cell canon.Value)) {
	for _, name := range v.names {
		v.members[name].leaves(append(slices.Clip(path), name), fn)
	}
	if len(v.names) > 0 {
		return
	}
	if path == nil {
		path = []string{"value"}
	}
	fn(datafile.Name(path), datafile.Cell(v.raw))
}
