package datafile

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// TableWriter writes JSON objects as CSV, with a column for each path in them. The header needs all paths, so it keeps the objects in a
// temporary file until Close.
type TableWriter struct {
	out   io.Writer
	raw   bool
	spool *os.File
	kept  *bufio.Writer
	// columns has the keys of all leaves, and from Close on their positions.
	columns map[string]int
	key     []byte
}

// NewTableWriter returns a writer that uses the file spool, which must be empty.
func NewTableWriter(out io.Writer, spool *os.File, raw bool) *TableWriter {
	return &TableWriter{out, raw, spool, bufio.NewWriterSize(spool, bufferSize), map[string]int{}, nil}
}

// Write adds an object.
func (w *TableWriter) Write(object []byte) error {
	object, err := canonical(object)
	if err != nil {
		return err
	}
	w.key = leaves(string(object), w.key[:0], func(key []byte, _ string) {
		if _, known := w.columns[string(key)]; !known {
			w.columns[string(key)] = 0
		}
	})
	if len(w.columns) > maxColumns {
		return fmt.Errorf("the objects have more than %d different paths; select some with --fields, or export a package", maxColumns)
	}
	_, err = w.kept.Write(append(append(w.kept.AvailableBuffer(), object...), '\n'))
	return err
}

// leaves calls fn with each member of a canonical object that has no members itself. Its key has the quoted names of its path, each
// followed by a zero byte. A tree of each object would cost more than the rest of the export.
func leaves(object string, key []byte, fn func(key []byte, value string)) []byte {
	for rest, outer := object[1:], len(key); strings.HasPrefix(rest, `"`); key = key[:outer] {
		name := firstValue(rest)
		value := firstValue(rest[len(name)+1:])
		key = append(append(key, name...), 0)
		if strings.HasPrefix(value, `{"`) {
			key = leaves(value, key, fn)
		} else {
			fn(key, value)
		}
		rest = rest[len(name)+len(value)+2:]
	}
	return key
}

// firstValue returns the name or the value at the beginning of a part of a canonical object.
func firstValue(text string) string {
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case b == '\\':
			i++
		case b == '"':
			quoted = !quoted
		case quoted:
		case b == '{' || b == '[':
			depth++
		case depth == 0 && (b == ':' || b == ',' || b == '}'):
			return text[:i]
		case b == '}' || b == ']':
			depth--
		}
	}
	return text
}

// Cell returns a compact JSON value as a cell for CSVWriter.
func Cell(value string) canon.Value {
	switch {
	case value == "null":
		return canon.Value{}
	case value[0] != '"':
		return canon.Value{Kind: canon.Number, Text: value} // the writer copies the text of a number
	case !strings.Contains(value, `\`):
		return canon.Value{Kind: canon.String, Text: value[1 : len(value)-1]}
	}
	v, _ := canon.Parse([]byte(value)) // it is valid
	return v
}

// Close writes the table.
func (w *TableWriter) Close() error {
	var names []string
	for i, key := range slices.Sorted(maps.Keys(w.columns)) {
		var path []string
		for name := range strings.SplitSeq(key[:len(key)-1], "\x00") {
			path = append(path, Cell(name).Text)
		}
		names, w.columns[key] = append(names, Name(path)), i
	}
	table, err := NewCSVWriter(w.out, names, w.raw)
	if err := errors.Join(err, w.kept.Flush()); err != nil {
		return err
	}
	if _, err := w.spool.Seek(0, io.SeekStart); err != nil {
		return err
	}
	objects := bufio.NewScanner(w.spool)
	objects.Buffer(make([]byte, bufferSize), maxRecord)
	cells := make([]canon.Value, len(names))
	for objects.Scan() {
		clear(cells)
		leaves(objects.Text(), w.key[:0], func(key []byte, value string) { cells[w.columns[string(key)]] = Cell(value) })
		if err := table.Write(cells); err != nil {
			return err
		}
	}
	return errors.Join(objects.Err(), table.Close())
}
