package bulk

import (
	"io"
	"slices"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/internal/datafile"
)

// fieldWriter writes the paths of --fields as a table, with one row for each object.
type fieldWriter struct {
	paths []search.Path
	table *datafile.CSVWriter
	// first and newest are versions of the object whose row is not written yet.
	first, newest []byte
}

func parseFields(list string) (*fieldWriter, error) {
	w := &fieldWriter{}
	for _, text := range datafile.SplitPaths(list) {
		route, f := search.ParseRoute(text, "/fields")
		if f != nil {
			return nil, &failure.CallError{Flags: map[string]string{"fields": "--fields"}, Err: f}
		}

		if route.HasSteps() { // object.export includes no targets
			return nil, &failure.UsageError{
				Key: "--fields", Problem: "cannot follow references", Fix: "use weir object render --format csv --columns",
			}
		}

		w.paths = append(w.paths, route[0])
	}

	if w.paths == nil {
		return nil, &failure.UsageError{Key: "--fields", Problem: "is empty", Fix: "list paths, such as id,data.name"}
	}
	return w, nil
}

func (w *fieldWriter) has(property string) bool {
	return slices.ContainsFunc(w.paths, func(p search.Path) bool { return !p.InData() && p[0] == property })
}

// needsFirst reports whether a column comes from the first version of an object.
func (w *fieldWriter) needsFirst() bool { return w.has("created_at") || w.has("created_by") }

// start writes the header.
func (w *fieldWriter) start(out io.Writer, raw bool) (err error) {
	var names, properties []string
	for _, p := range w.paths {
		if !p.InData() {
			properties = append(properties, p[0])
		}
	}
	for _, p := range w.paths {
		names = append(names, datafile.Name(datafile.ExportedPath(p, properties)))
	}
	w.table, err = datafile.NewCSVWriter(out, names, raw)
	return err
}

func (w *fieldWriter) Write(version []byte) (err error) {
	if w.first == nil || !slices.Equal(canon.Peek(version, "id"), canon.Peek(w.first, "id")) {
		err = w.flush()
		w.first = version
	}
	w.newest = version
	return err
}

// flush writes the row of the current object.
func (w *fieldWriter) flush() error {
	if w.first == nil {
		return nil
	}
	peek := func(version []byte, name string) canon.Value {
		v, _ := canon.Parse(canon.Peek(version, name)) // null for erased data
		return v
	}
	data, cells := peek(w.newest, search.Data), make([]canon.Value, len(w.paths))
	for i, p := range w.paths {
		switch p[0] {
		case search.Data:
			cells[i] = datafile.Lookup(data, p[1:])
		case "created_at", "created_by":
			cells[i] = peek(w.first, p[0])
		case "updated_at":
			cells[i] = peek(w.newest, "created_at")
		default:
			cells[i] = peek(w.newest, p[0])
		}
	}
	return w.table.Write(cells)
}

func (w *fieldWriter) Close() error {
	if err := w.flush(); err != nil {
		return err
	}
	return w.table.Close()
}
