package rowfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/datafile"
)

// maxPartBytes is the size of a part. Columns can repeat the data of a page, above all the included objects.
const maxPartBytes = 8 << 20

// position is where a file continues. The gateway has sealed the cursor of the list, and the rest grants nothing.
type position struct {
	// revision is 0 if each page is of the newest state; see renderer.list.
	revision uint64
	// written is the number of objects in the earlier parts.
	written uint64
	cursor  string
}

const positionFormat = "%d.%d.%s"

// Render answers object.render. With count, the page has the total of the list.
func Render(ctx context.Context, caller Caller, in portable.RenderInput, count bool) (op.Page[portable.FilePart], error) {
	r := &renderer{caller: caller, in: in, count: count}
	var err error
	if r.columns, err = parseColumns(in.Columns); err != nil {
		return op.Page[portable.FilePart]{}, err
	}
	if len(r.columns) == 0 && in.Format == datafile.CSV {
		return op.Page[portable.FilePart]{}, fault.Invalid("/columns", "is required for csv; list paths, such as id,data.name")
	}
	if in.Cursor != "" {
		if _, err := fmt.Sscanf(in.Cursor, positionFormat, &r.from.revision, &r.from.written, &r.from.cursor); err != nil {
			return op.Page[portable.FilePart]{}, op.ForeignCursor()
		}
	}
	limit := in.Size()
	for {
		page, err := r.page(ctx, limit)
		full, isFull := errors.AsType[partFullError](err)
		switch {
		case !isFull:
			return page, err
		case full.objects == 0:
			return page, fault.New(fault.LimitExceeded, "a row has more than %d MiB; choose fewer columns", maxPartBytes>>20)
		}
		limit = full.objects // only the list can make the cursor for a shorter page
	}
}

// partFullError reports that only some objects of a page fit into a part.
type partFullError struct{ objects int }

func (partFullError) Error() string { return "the part is full" }

// renderer is one call of Render.
type renderer struct {
	caller  Caller
	in      portable.RenderInput
	count   bool
	columns []column
	from    position
	// held is the memory of the listed and the included objects.
	held int
	// filled has the positions of the columns that have a value in the part.
	filled map[int]bool
}

func (r *renderer) page(ctx context.Context, limit int) (op.Page[portable.FilePart], error) {
	r.held = 0
	r.filled = map[int]bool{}
	list, err := r.list(ctx, limit)
	if err != nil {
		return op.Page[portable.FilePart]{}, err
	}

	part, err := r.part(&list)
	if err == nil && r.in.Cursor == "" {
		err = r.examineEmptyColumns(ctx, &list)
	}

	var next op.Cursor
	if list.NextCursor != "" {
		next = op.Cursor(fmt.Sprintf(positionFormat, r.from.revision, r.from.written+uint64(len(list.Items)), string(list.NextCursor)))
	}
	page := op.NewPage([]portable.FilePart{part}, next)
	page.Total, page.OffersOmitted, page.Warning = list.Total, list.OffersOmitted, list.Warning
	page.Denied = list.Denied
	page.Findings = list.Findings

	return page, err
}

// part writes the objects of a page.
func (r *renderer) part(list *op.Page[objects.Object]) (portable.FilePart, error) {
	part := portable.FilePart{Objects: len(list.Items)}
	included, err := r.parseIncluded(list)
	if err != nil {
		return part, err
	}

	var text bytes.Buffer
	w, err := r.writer(&text)
	if err != nil {
		return part, err
	}
	size := 0
	for i := range list.Items {
		if err := r.caller.Yield(); err != nil {
			return part, err
		}
		row, err := r.row(&list.Items[i], included, size)
		if err != nil {
			return part, err
		}
		size += row.size
		if size > maxPartBytes {
			return part, partFullError{objects: i}
		}
		if row.hidden {
			part.Redacted++
		}
		if err := w.Write(row.cells); err != nil {
			return part, err
		}
	}
	err = w.Close()
	if r.in.Format == datafile.JSON && list.NextCursor == "" {
		text.WriteString(datafile.ArrayEnd)
	}
	part.Text = text.String()
	return part, err
}

// parseIncluded parses the members of the included objects that the columns name.
func (r *renderer) parseIncluded(list *op.Page[objects.Object]) (targets, error) {
	if list.Included == nil {
		return nil, nil
	}

	members := targetMembers(r.columns)
	for id, o := range *list.Included {
		o.Data = members.Keep(o.Data)
		(*list.Included)[id] = o
		r.held += canon.ParsedSize(o.Data)
	}

	if err := r.caller.Reserve(r.held); err != nil {
		return nil, err
	}

	included := targets{}
	for id, o := range *list.Included {
		if err := r.caller.Yield(); err != nil {
			return nil, err
		}

		included[id] = parseListed(&o)
	}

	return included, nil
}

// row is the cells of an object.
type row struct {
	cells []canon.Value
	// size is their length as JSON.
	size   int
	hidden bool
}

// row returns the cells of an object, or some of them if they do not fit into the part. written is the size of the
// earlier rows. Without columns, the data are the only cell.
func (r *renderer) row(object *objects.Object, included targets, written int) (x row, err error) {
	held := r.held + copiesOfText*(written+len(object.Data)) + canon.ParsedSize(object.Data)
	if err := r.caller.Reserve(held); err != nil {
		return x, err
	}

	o := parseListed(object)
	if len(r.columns) == 0 {
		return row{cells: []canon.Value{o.data}, size: len(o.Data), hidden: o.hides(search.Path{search.Data})}, nil
	}

	var encoded []byte
	for i, c := range r.columns {
		cell, hidden := included.cell(o, c.route)
		encoded = cell.Append(encoded[:0])
		r.filled[i] = r.filled[i] || hasValue(cell)

		x.cells = append(x.cells, cell)
		x.size += len(encoded)
		x.hidden = x.hidden || hidden
		if written+x.size > maxPartBytes {
			break
		}

		held += copiesOfText*len(encoded) + canon.ParsedSize(encoded) // a path through a list builds a new one
		if err := r.caller.Reserve(held); err != nil {
			return x, err
		}
	}

	return x, nil
}

// rowWriter is a writer of datafile.
type rowWriter interface {
	Write(cells []canon.Value) error
	Close() error
}

// writer returns a writer that begins the file, or continues it.
func (r *renderer) writer(text *bytes.Buffer) (rowWriter, error) {
	var paths [][]string
	var names []string
	for _, c := range r.columns {
		paths, names = append(paths, c.name), append(names, datafile.Name(c.name))
	}
	isFirst := r.in.Cursor == ""
	switch {
	case r.in.Format == datafile.JSON:
		if isFirst {
			text.WriteString(datafile.ArrayStart)
		}
		return datafile.NewArrayWriter(text, paths, r.from.written > 0), nil
	case isFirst:
		return datafile.NewCSVWriter(text, names, false)
	}
	return datafile.ContinueCSV(text), nil
}
