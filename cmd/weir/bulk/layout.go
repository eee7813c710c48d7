package bulk

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// layout separates the columns of an exported table into data and properties. There are two forms of such tables. With
// --with-id and -o csv, the columns of the data begin with "data.". With --fields, they do so only beside a property of the
// same name, so a column such as version can be either.
type layout struct {
	// version and redacted may be nil.
	id, version, redacted *datafile.Column
	// data has outer paths before inner ones.
	data []*datafile.Column
	// ignored are the names of the other properties.
	ignored []string
}

// newLayout finds the layout of a table from its first rows that have objects. It removes "data." from the paths of the columns,
// and gives the properties the kind skip.
func newLayout(file *datafile.File, first []*edit, isNewProperty func(name string) bool) (*layout, error) {
	l := &layout{id: file.IDColumn()}
	columns := slices.DeleteFunc(slices.Clone(file.Columns), func(c *datafile.Column) bool { return c.Kind == datafile.Skip })
	has := func(prefix ...string) bool {
		return slices.ContainsFunc(columns, func(c *datafile.Column) bool { return datafile.HasPrefix(c.Path, prefix) })
	}

	// If the data have a member data, a table with prefixes has columns that begin with data.data.
	hasMemberData := !has(search.Data, search.Data) && anyHas(first, []string{search.Data})
	hasPrefixes := !hasMemberData && slices.ContainsFunc(columns, func(c *datafile.Column) bool {
		return c.Path[0] == search.Data && (len(c.Path) == 1 || !slices.Contains(search.Properties, c.Path[1]))
	})

	var prefixed []*datafile.Column
	for _, c := range columns {
		name, property := c.Path[0], false
		switch {
		case c == l.id, name == search.Data && hasPrefixes && len(c.Path) == 1: // the latter is for objects without members
			continue
		case name == search.Data && (hasPrefixes || len(c.Path) > 1 && slices.Contains(search.Properties, c.Path[1])):
			prefixed = append(prefixed, c)
		case hasPrefixes:
			property = slices.Contains(search.Properties, name) || slices.Contains(importplan.ListedProperties, name) ||
				isNewProperty(name)
		case len(c.Path) == 1 && slices.Contains(search.Properties, name):
			var certain bool
			property, certain = isProperty(c, first)
			if has(search.Data, name) {
				property = true
			} else if !certain {
				return nil, &failure.UsageError{
					Key: fmt.Sprintf("column %q", c.Name), Problem: "can be a property of the objects or a field of their data",
					Fix: fmt.Sprintf("use --column '%s=data.%s' for the field, or '%[1]s=:skip'", c.Name, name),
				}
			}
		}

		l.add(c, property)
	}

	for _, c := range prefixed {
		c.Path = c.Path[1:]
	}

	for _, c := range columns {
		if !slices.Contains(l.data, c) {
			c.Kind = datafile.Skip
		}
	}

	return l, nil
}

// sort orders the columns of the data, once they have their paths, and checks their names.
func (l *layout) sort(first []*edit) error {
	slices.SortStableFunc(l.data, func(a, b *datafile.Column) int { return slices.Compare(a.Path, b.Path) })
	for i := 1; i < len(l.data); i++ {
		if a, b := l.data[i-1], l.data[i]; slices.Equal(a.Path, b.Path) {
			problem := fmt.Sprintf("has the same path as the column %q", a.Name)
			return &failure.UsageError{Key: fmt.Sprintf("column %q", b.Name), Problem: problem, Fix: "remove one of them"}
		}
	}

	return l.checkCase(first)
}

// checkCase returns an error for a new column whose name differs only in case from an exported one that the file lacks.
func (l *layout) checkCase(first []*edit) error {
	for _, c := range l.data {
		if c.Example == "" || c.IsDeclared() || anyHas(first, c.Path) {
			continue
		}
		for _, e := range first {
			path := e.respelled(c.Path)
			if path == nil || slices.ContainsFunc(l.data, func(other *datafile.Column) bool { return slices.Equal(other.Path, path) }) {
				continue
			}
			return &failure.UsageError{
				Key: fmt.Sprintf("column %q", c.Name), Problem: fmt.Sprintf("differs in case from %q", datafile.Name(path)),
				Fix: "restore the header of the export; to add a new field, set its kind with --column",
			}
		}
	}
	return nil
}

// respelled returns the path of the version, or of a value in the data, that equals a path apart from case; nil if there is none.
func (e *edit) respelled(path []string) (found []string) {
	if len(path) == 1 && strings.EqualFold(path[0], "version") {
		return []string{"version"}
	}
	if len(path) > 1 && strings.EqualFold(path[0], search.Data) && path[0] != search.Data {
		return append([]string{search.Data}, path[1:]...)
	}
	v := e.data
	for _, name := range path {
		at := slices.IndexFunc(v.Members, func(m canon.Member) bool { return strings.EqualFold(m.Name, name) })
		if at < 0 {
			return nil
		}
		found, v = append(found, v.Members[at].Name), v.Members[at].Value
	}
	return found
}

func (l *layout) add(c *datafile.Column, property bool) {
	switch {
	case !property:
		l.data = append(l.data, c)
	case c.Path[0] == "version":
		l.version = c
	case c.Path[0] == "redacted":
		l.redacted = c
	default:
		l.ignored = append(l.ignored, c.Name)
	}
}

// anyHas reports whether the data of an object have a value at a path.
func anyHas(edits []*edit, path []string) bool {
	return slices.ContainsFunc(edits, func(e *edit) bool { return datafile.Lookup(e.data, path).Kind != canon.Null })
}

// isProperty reports whether a column that has the name of a property shows that property, or else a member of the data.
func isProperty(c *datafile.Column, first []*edit) (property, certain bool) {
	name := c.Path[0]
	showsData, showsProperty := false, false
	for _, e := range first {
		cell := e.row.Cell(c)
		showsData = showsData || c.Shows(cell, datafile.Member(e.data, name))
		showsProperty = showsProperty || e.mayHave(name, strings.TrimSpace(cell))
	}
	switch {
	case !anyHas(first, c.Path): // a version or a time may have changed since the export
		return showsProperty || !showsData && name != "type", true
	case showsProperty != showsData:
		return showsProperty, true
	}
	return false, name == "type" && !showsProperty // the type of an object cannot change
}

// parseVersion returns the number in a cell, and reports whether the object has that version. Some programs write 2 as 2.0.
func (e *edit) parseVersion(cell string) (uint64, bool) {
	n, err := strconv.ParseUint(strings.TrimSuffix(strings.TrimSpace(cell), ".0"), 10, 64)
	return n, err == nil && n >= 1 && n <= e.object.Version
}

// mayHave reports whether a cell can be a property of the object as it was exported.
func (e *edit) mayHave(property, cell string) bool {
	o := e.object
	switch property {
	case "type":
		return cell == o.Type
	case "version":
		_, ok := e.parseVersion(cell)
		return ok
	case "owner_id", "created_by":
		return cell == string(o.OwnerID) || cell == string(o.CreatedBy)
	default:
		return cell == o.CreatedAt.String()
	}
}
