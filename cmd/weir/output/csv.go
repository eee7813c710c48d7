package output

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
)

// csv prints a row for each item of a list, or one for an object, with a column for each nested member. An empty list has the Header.
// For a terminal, it replaces control characters.
func (p *printer) csv(v *value) error {
	if len(p.Chosen) > 0 {
		return p.chosenCSV(v)
	}
	items := []*value{v}
	if list := v.items(); list != nil {
		items = list.elems
	}
	var names []string
	position := map[string]int{}
	rows := make([][]canon.Value, len(items))
	for i, item := range items {
		item.leaves(nil, func(name string, cell canon.Value) {
			if p.terminal {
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
		names = p.Header
	}
	return p.writeCSV(names, rows)
}

// chosenCSV is csv for the chosen columns.
func (p *printer) chosenCSV(v *value) error {
	items := []*value{v}
	if list := rowsOf(v); list != nil {
		items = list.elems
	}
	var names []string
	rows := make([][]canon.Value, len(items))
	for _, c := range p.chosenTable(items, rowOf(p.Shape)).columns {
		names = append(names, datafile.Name(c.path))
		for i, item := range items {
			var cell canon.Value
			if found := item.at(c.path); found != nil {
				cell = datafile.Cell(found.raw)
			} else if name := c.cell(item); name != "" {
				cell = canon.Value{Kind: canon.String, Text: name}
			}
			rows[i] = append(rows[i], cell)
		}
	}
	return p.writeCSV(names, rows)
}

func (p *printer) writeCSV(names []string, rows [][]canon.Value) error {
	table, err := datafile.NewCSVWriter(p, names, false)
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
