package importplan

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/datafile"
)

// An export shows objects as one reader saw them at one time. An import by key must not take that view for new data.

// ignoredProperty returns the column that has a property of the objects, or nil.
func (p *Plan) ignoredProperty(name string) *datafile.Column {
	for _, c := range p.file.Columns {
		isIgnored := c.Kind == datafile.Skip || slices.Equal(c.Path, []string{asideName(name)})
		if isIgnored && slices.Equal(p.given[c], []string{name}) {
			return c
		}
	}

	return nil
}

// omitRedacted leaves the paths out of each row that its column redacted lists, since their cells are masks.
func (p *Plan) omitRedacted() error {
	c := p.ignoredProperty("redacted")
	if c == nil {
		return nil
	}

	rows := 0
	byCell := map[string]HiddenPaths{}
	err := p.file.EachRow(func(r datafile.Row) error {
		cell := r.Cell(c)
		if _, isKnown := byCell[cell]; !isKnown {
			byCell[cell] = p.hiddenIn(cell)
		}

		if hidden := byCell[cell]; hidden != nil {
			p.file.Edit(r.Line, func(row canon.Value) canon.Value { return without(row, hidden) })
			rows++
		}

		return nil
	})
	if err != nil || rows == 0 {
		return err
	}

	p.destination.Warn(op.GuardFinding{
		Code:   "cells-redacted",
		Detail: fmt.Sprintf("%d rows list fields in the column redacted, and these fields are not imported", rows),
		Fix:    "to change them, export the objects as a user who can read them",
	})

	return nil
}

func without(row canon.Value, paths [][]string) canon.Value {
	for _, path := range paths {
		row = datafile.Without(row, path)
	}

	return row
}

// hiddenIn returns the paths in a cell of the column redacted. If all data are hidden, these are all columns.
func (p *Plan) hiddenIn(cell string) HiddenPaths {
	var listed []string
	_ = json.Unmarshal([]byte(cell), &listed) // the cell of an object without hidden paths is empty

	hidden := ParseHidden(listed)
	if !hidden.Covers(nil) {
		return hidden
	}

	hidden = nil
	for _, c := range p.file.Columns {
		hidden = append(hidden, c.Path)
	}

	return hidden
}
