package rowfile

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// maxRendered is the number of columns in a rendered file.
const maxRendered = 256

// column is a column of a rendered file.
type column struct {
	route search.Route
	// name is the path at which an import of the file stores the value.
	name []string
}

// parseColumns parses the member columns. It omits repetitions, which an import would refuse.
func parseColumns(list string) ([]column, error) {
	texts := datafile.SplitPaths(list)
	if len(texts) > maxRendered {
		return nil, fault.Invalid("/columns", "must have at most 256 paths")
	}

	var columns []column
	var properties []string
	for _, text := range texts {
		route, f := search.ParseRoute(text, "/columns")
		if f != nil {
			return nil, f
		}

		if slices.ContainsFunc(columns, func(c column) bool { return c.route.Equal(route) }) {
			continue
		}

		columns = append(columns, column{route: route})
		if !route[0].InData() {
			properties = append(properties, route[0][0])
		}
	}

	for i := range columns {
		columns[i].name = nameOf(columns[i].route, properties)
	}

	return columns, nil
}

// nameOf returns column.name. properties are those that have a column.
func nameOf(route search.Route, properties []string) []string {
	name := datafile.ExportedPath(route[0], properties)
	for _, path := range route[1:] { // a nested name would conflict with the column of the reference
		name = []string{strings.Join(name, " ") + "->" + strings.Join(datafile.ExportedPath(path, nil), " ")}
	}

	return name
}

// expansion returns the member expand of a list that includes the targets of all columns.
func expansion(columns []column) string {
	var routes []string
	for _, c := range columns {
		references := c.route[:len(c.route)-1].String()
		if references != "" && !slices.Contains(routes, references) {
			routes = append(routes, references)
		}
	}

	return strings.Join(routes, ",")
}

// targetMembers returns the top-level members of the data in which the steps of the columns begin.
func targetMembers(columns []column) search.Fields {
	var paths []search.Path
	for _, c := range columns {
		for _, path := range c.route[1:] {
			if path.InData() {
				paths = append(paths, path[:2])
			}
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

// cell returns the value at a route, and reports whether some of it is hidden. A step from a list gives a list.
func (t targets) cell(o listed, route search.Route) (_ canon.Value, hidden bool) {
	value := o.value(route[0])
	hidden = o.hides(route[0])
	if route.HasSteps() {
		value = o.targetKeys(route[0])
	}

	for i, path := range route[1:] {
		var hides bool
		value, hides = t.follow(value, path, i < len(route)-2)
		hidden = hidden || hides
	}

	return value, hidden
}

// targetKeys returns the value at a path with the keys of targets in place of its IDs. They differ for an import.
func (o listed) targetKeys(path search.Path) canon.Value {
	value := o.value(path)
	if o.Origin == nil || !path.InData() {
		return value
	}

	return o.withTargetKeys(value)
}

func (o listed) withTargetKeys(value canon.Value) canon.Value {
	switch value.Kind {
	case canon.Array:
		value.Elems = slicesx.Map(value.Elems, o.withTargetKeys)
	case canon.String: // missing targets stay distinct, and name no object
		value.Text = cmp.Or(string(o.Target(urn.ID(value.Text))), "missing "+value.Text)
	default:
	}

	return value
}

// follow returns the value in the target of a reference, or the list of them for a list. It is null for an unreadable
// target. A target that a list repeats is left out, or the cell could be thousands of times larger than the page. With
// flatten, lists in the targets become parts of one list, for a further step.
func (t targets) follow(reference canon.Value, path search.Path, flatten bool) (_ canon.Value, hidden bool) {
	if reference.Kind != canon.Array {
		target, ok := t[urn.ID(reference.Text)]
		if !ok {
			return canon.Value{}, false
		}

		if flatten {
			return target.targetKeys(path), target.hides(path)
		}

		return target.value(path), target.hides(path)
	}

	list := canon.Value{Kind: canon.Array}
	seen := map[string]bool{}
	for _, e := range reference.Elems {
		if e.Kind != canon.String || seen[e.Text] {
			continue
		}

		seen[e.Text] = true
		value, hides := t.follow(e, path, flatten)
		hidden = hidden || hides

		if flatten && value.Kind == canon.Array {
			list.Elems = append(list.Elems, value.Elems...)
		} else {
			list.Elems = append(list.Elems, value)
		}
	}

	return list, hidden
}
