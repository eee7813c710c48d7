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
	// paths has the paths by their names joined with zero bytes.
	paths map[string][]string
}

// NewTableWriter returns a writer that uses the file spool, which must be empty.
func NewTableWriter(out io.Writer, spool *os.File, raw bool) *TableWriter {
	return &TableWriter{out, raw, spool, bufio.NewWriterSize(spool, bufferSize), map[string][]string{}}
}

// Write adds an object.
func (w *TableWriter) Write(object []byte) error {
	v, f := canon.Parse(object)
	if f != nil {
		return f
	}
	leaves(v, nil, nil, func(key []byte, path []string, _ canon.Value) {
		if w.paths[string(key)] == nil {
			for _, name := range path {
				w.paths[string(key)] = append(w.paths[string(key)], strings.Clone(name))
			}
		}
	})
	if len(w.paths) > maxColumns {
		return fmt.Errorf("the objects have more than %d different paths; select some with --fields, or export a package", maxColumns)
	}
	_, err := w.kept.Write(append(v.Append(w.kept.AvailableBuffer()), '\n'))
	return err
}

// leaves calls fn with each member of an object that has no members itself. The keys sort like the paths.
func leaves(v canon.Value, key []byte, path []string, fn func(key []byte, path []string, leaf canon.Value)) {
	for _, m := range v.Members {
		k, p := append(append(key, strings.ReplaceAll(m.Name, "\x00", "\x00\xFF")...), 0), append(path, m.Name) //nolint:gocritic // siblings reuse the memory
		if len(m.Value.Members) > 0 {
			leaves(m.Value, k, p, fn)
		} else {
			fn(k, p, m.Value)
		}
		key, path = k[:len(key)], p[:len(path)]
	}
}

// Close writes the table.
func (w *TableWriter) Close() error {
	var names []string
	position := map[string]int{}
	for i, key := range slices.Sorted(maps.Keys(w.paths)) {
		names, position[key] = append(names, Name(w.paths[key])), i
	}
	table, err := NewCSVWriter(w.out, names, w.raw)
	if err = errors.Join(err, w.kept.Flush()); err != nil {
		return err
	}
	if _, err := w.spool.Seek(0, io.SeekStart); err != nil {
		return err
	}
	objects := bufio.NewScanner(w.spool)
	objects.Buffer(make([]byte, bufferSize), maxRecord)
	cells := make([]canon.Value, len(names))
	for objects.Scan() {
		v, f := canon.Parse(objects.Bytes())
		if f != nil {
			return f
		}
		clear(cells)
		leaves(v, nil, nil, func(key []byte, _ []string, leaf canon.Value) { cells[position[string(key)]] = leaf })
		if err := table.Write(cells); err != nil {
			return err
		}
	}
	return errors.Join(objects.Err(), table.Close())
}
