package rowfile

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// maxRendered is the number of columns in a rendered file.
const maxRendered = 256

// column is a column of a rendered file.
type column struct {
	path search.Path
	// target is a path in the object that the value at path refers to; nil for a value of the object itself.
	target search.Path
	// name is the path at which an import of the file stores the value.
	name []string
}

// arrow finds the first arrow that is not in backquotes.
var arrow = regexp.MustCompile("(?s)^((?:`[^`]*`|[^`])*?)->(.*)$")

// parseColumns parses the member columns. It omits repetitions, which an import would refuse.
func parseColumns(list string) ([]column, error) {
	texts := datafile.SplitPaths(list)
	if len(texts) > maxRendered {
		return nil, fault.Invalid("/columns", "must have at most 256 paths")
	}
	var columns []column
	var properties []string
	for _, text := range texts {
		c, f := parseColumn(text)
		if f != nil {
			return nil, f
		}
		if slices.ContainsFunc(columns, c.equals) {
			continue
		}
		columns = append(columns, c)
		if !c.path.InData() {
			properties = append(properties, c.path[0])
		}
	}
	for i := range columns {
		c := &columns[i]
		c.name = datafile.ExportedPath(c.path, properties)
		if c.target != nil { // a nested name would conflict with the column of the reference
			c.name = []string{strings.Join(c.name, " ") + "->" + strings.Join(datafile.ExportedPath(c.target, nil), " ")}
		}
	}
	return columns, nil
}

func parseColumn(text string) (c column, f *fault.Fault) {
	if parts := arrow.FindStringSubmatch(text); parts != nil {
		if c.target, f = search.ParsePath(parts[2], "/columns"); f != nil {
			return c, f
		}
		text = parts[1]
	}
	c.path, f = search.ParsePath(text, "/columns")
	return c, f
}

func (c column) equals(other column) bool {
	return slices.Equal(c.path, other.path) && slices.Equal(c.target, other.target)
}

// expansion returns the member expand of a list that includes the targets of all columns.
func expansion(columns []column) string {
	var paths []string
	for _, c := range columns {
		if c.target != nil && !slices.Contains(paths, c.path.String()) {
			paths = append(paths, c.path.String())
		}
	}
	return strings.Join(paths, ",")
}

// targetMembers returns the top-level members of the data in which the targets of the columns begin.
func targetMembers(columns []column) search.Fields {
	var paths []search.Path
	for _, c := range columns {
		if c.target != nil && c.target.InData() {
			paths = append(paths, c.target[:2])
		}
	}

	return search.FieldsOf(paths)
}

// listed is an object of a list with its parsed data.
type listed struct {
	*objects.Object
	data canon.Value
}

func parseListed(o *objects.Object) listed {
	data, _ := canon.Parse(o.Data) // null if it is erased
	return listed{o, data}
}

// value returns the value at a path, as a filter names it.
func (o listed) value(path search.Path) canon.Value {
	if path.InData() {
		return datafile.Lookup(o.data, path[1:])
	}
	return o.property(path[0])
}

func (o listed) property(name string) canon.Value {
	var text string
	switch name {
	case "version":
		return canon.Value{Kind: canon.Number, Text: strconv.FormatUint(o.Version, 10)}
	case "id":
		text = string(o.ID)
	case "type":
		text = o.Type
	case "owner_id":
		text = string(o.OwnerID)
	case "created_at":
		text = o.CreatedAt.String()
	case "updated_at":
		text = o.UpdatedAt.String()
	case "created_by":
		text = string(cmp.Or(o.CreatedBy, o.FirstOwnerID, o.OwnerID))
	}
	return canon.Value{Kind: canon.String, Text: text}
}

// hides reports whether the value at a path, or a part of it, is masked, omitted or erased.
func (o listed) hides(path search.Path) bool {
	if !path.InData() {
		return false
	}
	hidden := importplan.ParseHidden(o.Redacted)
	return o.Erased || hidden.Covers(path[1:]) || len(hidden.Below(path[1:])) > 0
}

// targets are the objects that a page includes.
type targets map[urn.ID]listed

// cell returns the value of a column, and reports whether some of it is hidden.
func (t targets) cell(o listed, c column) (_ canon.Value, hidden bool) {
	value := o.value(c.path)
	if c.target != nil {
		value, hidden = t.follow(value, c.target)
	}
	return value, hidden || o.hides(c.path)
}

// follow returns the value in the target of a reference, or the list of them for a list. It is null for an unreadable target. A target
// that a list repeats is left out, or the cell could be thousands of times larger than the page.
func (t targets) follow(reference canon.Value, path search.Path) (_ canon.Value, hidden bool) {
	if reference.Kind != canon.Array {
		target, ok := t[urn.ID(reference.Text)]
		if !ok {
			return canon.Value{}, false
		}
		return target.value(path), target.hides(path)
	}
	list, seen := canon.Value{Kind: canon.Array}, map[string]bool{}
	for _, e := range reference.Elems {
		if e.Kind != canon.String || seen[e.Text] {
			continue
		}
		seen[e.Text] = true
		value, hides := t.follow(e, path)
		list.Elems, hidden = append(list.Elems, value), hidden || hides
	}
	return list, hidden
}
