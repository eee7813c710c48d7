package bulk

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// comparison finds the changes that a row of an edited table makes to the version that was exported.
type comparison struct {
	// columns are the data columns, with outer paths before inner ones.
	columns  []*datafile.Column
	row      datafile.Row
	exported canon.Value
	hidden   importplan.HiddenPaths
	warnings []string
}

func (x *comparison) warn(c *datafile.Column, text string) {
	x.warnings = append(x.warnings, fmt.Sprintf("column %q: %s", c.Name, text))
}

// patch returns a merge patch with the cells that differ.
func (x *comparison) patch() (canon.Value, error) {
	edited := x.exported
	for _, c := range x.columns {
		if !x.differs(c) {
			continue
		}
		var err error
		edited, err = x.apply(edited, c)
		if err != nil {
			return canon.Value{}, fmt.Errorf("column %q: %w", c.Name, err)
		}
	}
	patch, ok := canon.MergePatch(x.exported, edited)
	if !ok {
		return patch, errors.New("a cell sets a field of a JSON object to null, which a patch cannot do; remove the field instead")
	}
	return patch, nil
}

// differs reports whether the cell of a column is an edit that may be written.
func (x *comparison) differs(c *datafile.Column) bool {
	cell, was := x.row.Cell(c), datafile.Lookup(x.exported, c.Path)
	switch {
	case c.Shows(cell, was), cell == "" && x.inOtherColumns(c):
	case x.hidden.Covers(c.Path):
		x.warn(c, "is hidden by a redaction rule, and was not changed")
	case looksRedacted(cell, was):
		x.warn(c, "looks like the mask of a redaction rule, and was not changed")
	case c.IsReformatted(cell, was):
		x.warn(c, "looks like the stored value as a spreadsheet rewrites it, and was not changed; to write it, set the kind with --column")
	default:
		return true
	}
	return false
}

// inOtherColumns reports whether an export leaves the cell of a column empty because it writes the value into inner or outer columns.
func (x *comparison) inOtherColumns(c *datafile.Column) bool {
	hasMembers := len(datafile.ValueAt(x.exported, c.Path).Members) > 0
	return slices.ContainsFunc(x.columns, func(other *datafile.Column) bool {
		if other == c {
			return false
		}
		return hasMembers && datafile.HasPrefix(other.Path, c.Path) || datafile.HasPrefix(c.Path, other.Path) && datafile.ValueAt(x.exported, other.Path).Kind == canon.Array
	})
}

// apply returns data with the value of a cell.
func (x *comparison) apply(data canon.Value, c *datafile.Column) (canon.Value, error) {
	if !x.row.Has(c) {
		return data, errors.New("has no cell in this row, which may be cut off; to remove the field, add the separators for an empty cell")
	}
	for n := 1; n < len(c.Path); n++ {
		if datafile.ValueAt(x.exported, c.Path[:n]).Kind == canon.Array {
			return data, fmt.Errorf("has parts of the list %q; export and edit the whole list", datafile.Name(c.Path[:n]))
		}
	}
	was := datafile.ValueAt(x.exported, c.Path)
	value, err := c.Replacement(x.row.Cell(c), was)
	if err != nil {
		return data, err
	}
	for _, path := range x.hidden.Below(c.Path) {
		if value.Kind != canon.Object {
			return data, errors.New("has fields that a redaction rule hides, so it must stay a JSON object")
		}
		if shown := datafile.ValueAt(was, path); !datafile.ValueAt(value, path).Equal(shown) {
			x.warn(c, fmt.Sprintf("its field %q is hidden by a redaction rule, and was not changed", datafile.Name(path)))
			if value, err = withValue(value, path, shown); err != nil {
				return data, err
			}
		}
	}
	return withValue(data, c.Path, value)
}

// withValue returns a copy of an object with a value at a path. Null removes the member.
func withValue(object canon.Value, path []string, value canon.Value) (canon.Value, error) {
	switch {
	case len(path) == 0:
		return value, nil
	case object.Kind != canon.Object && value.Kind == canon.Null:
		return object, nil
	case object.Kind != canon.Object && object.Kind != canon.Null:
		return object, errors.New("is nested in a value that is not a JSON object; empty the cell of that value")
	}
	inner, err := withValue(datafile.Member(object, path[0]), path[1:], value)
	change := canon.Value{Kind: canon.Object, Members: []canon.Member{{Name: path[0], Value: inner}}}
	return canon.MergeShallow(object, change), err
}

// isOutdated reports whether the row lacks changes that were made to its columns after the export.
func (x *comparison) isOutdated(current canon.Value) bool {
	return slices.ContainsFunc(x.columns, func(c *datafile.Column) bool {
		now := datafile.Lookup(current, c.Path)
		return !now.Equal(datafile.Lookup(x.exported, c.Path)) && !c.Shows(x.row.Cell(c), now)
	})
}

// rebase returns the part of a patch of the exported data that the current data lack. It returns an error if both have changed one
// member in different ways. path is the place of the three values in the data.
func rebase(patch, exported, current canon.Value, path []string) (canon.Value, error) {
	rest := canon.Value{Kind: canon.Object}
	for _, m := range patch.Members {
		was, now := datafile.Member(exported, m.Name), datafile.Member(current, m.Name)
		inner := append(slices.Clip(path), m.Name)
		switch {
		case canon.Merge(now, m.Value).Equal(now):
			continue
		case m.Value.Kind == canon.Object && now.Kind == canon.Object:
			var err error
			if m.Value, err = rebase(m.Value, was, now, inner); err != nil {
				return rest, err
			}
		case !now.Equal(was):
			return rest, fmt.Errorf("%q was changed both in the file and in the store since the export; export the object again", datafile.Name(inner))
		}
		rest.Members = append(rest.Members, m)
	}
	return rest, nil
}
