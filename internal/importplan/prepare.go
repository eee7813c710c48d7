// Package importplan compares a file with the store before an import: it decides the kinds of the columns, and checks the key.
// It reads the store through the public operations, so weir import and a node get the same result for the same caller.
package importplan

import (
	"context"
	"maps"
	"slices"

	"github.com/weir-store/weir/internal/datafile"
)

// Plan is a file whose records are ready to be sent.
type Plan struct {
	file       *datafile.File
	objectType string
	// keys has the constraint of the key by type.
	keys map[string]*key
}

// Prepare sets the kinds of the columns of a file, checks that it fits the unique constraint keyName, and reports the notes.
// A table or a key needs the organization, so FindOrg must be called before.
func (d *Destination) Prepare(ctx context.Context, file *datafile.File, objectType, keyName string) (_ *Plan, err error) {
	var stored map[*datafile.Column]*datafile.Stored
	if file.Format == datafile.CSV {
		if stored, err = d.DecideKinds(ctx, objectType, file.Columns); err != nil {
			return nil, err
		}
	}
	var all map[string]*key
	if keyName != "" {
		if all, err = d.findKeys(ctx, file, objectType, keyName); err != nil {
			return nil, err
		}
	}
	for _, objectType := range slices.Sorted(maps.Keys(all)) {
		k := all[objectType]
		if file.Format == datafile.CSV {
			err = k.checkColumns(file.Columns, stored)
		} else {
			err = k.checkRecords(file)
		}
		// JSON, options and contracts can give a key another kind than the stored objects have.
		if err == nil && (file.Format != datafile.CSV || slices.ContainsFunc(file.Columns, (*datafile.Column).IsDeclared)) {
			err = d.sample(ctx, objectType, k.paths)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, note := range file.Notes() {
		d.Note(note)
	}
	return &Plan{file: file, objectType: objectType, keys: all}, nil
}
