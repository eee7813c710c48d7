package datafile

import (
	"bufio"
	"io"

	"github.com/weir-store/weir/core/canon"
)

// The texts around the items of an ArrayWriter.
const (
	ArrayStart = "["
	ArrayEnd   = "\n]\n"
)

// ArrayWriter writes rows as the items of a JSON array, one in each line. They are the objects that an import makes of the same rows in CSV.
type ArrayWriter struct {
	out   *bufio.Writer
	paths [][]string
	// continued reports whether the array has items.
	continued bool
}

// NewArrayWriter returns a writer for cells with these paths. Without paths, each row has one cell, which is the whole object.
func NewArrayWriter(out io.Writer, paths [][]string, continued bool) *ArrayWriter {
	return &ArrayWriter{out: bufio.NewWriterSize(out, bufferSize), paths: paths, continued: continued}
}

// Write writes a row. Null gives no member.
func (w *ArrayWriter) Write(cells []canon.Value) error {
	object := canon.Value{Kind: canon.Object}
	if len(w.paths) == 0 && cells[0].Kind == canon.Object {
		object = cells[0]
	}
	for i, path := range w.paths {
		if cells[i].Kind != canon.Null {
			object = With(object, path, cells[i])
		}
	}
	line := w.out.AvailableBuffer()
	if w.continued {
		line = append(line, ',')
	}
	w.continued = true
	_, err := w.out.Write(object.Append(append(line, '\n')))
	return err
}

// Close writes the buffered rows.
func (w *ArrayWriter) Close() error { return w.out.Flush() }
