package bulk

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/weir-store/weir/cmd/weir/datafile"
	"github.com/weir-store/weir/core/urn"
)

// prepare compares a file with the store before an import that creates objects. It decides the kinds of the columns, checks the key,
// and prints the notes. named is the organization that the calls name.
func (o *importOptions) prepare(ctx context.Context, file *datafile.File, d *destination, named urn.ID) (all keys, err error) {
	if file.Format == datafile.CSV || o.input.Key != "" {
		if err := d.findOrg(ctx, named); err != nil {
			return nil, err
		}
	}
	var stored map[*datafile.Column]*datafile.Stored
	if file.Format == datafile.CSV {
		if stored, err = d.decideKinds(ctx, o.objectType, file.Columns); err != nil {
			return nil, err
		}
	}
	if o.input.Key != "" {
		if all, err = d.findKeys(ctx, file, o); err != nil {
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
		d.note(note)
	}
	if hasObjectIDs(file) {
		d.note("the column id has IDs of objects, and is imported as data; to update these objects instead, use --by-id")
	}
	if file.Files > 0 && o.files == "" {
		d.note(fmt.Sprintf("files are left out: %d; to import them, name their folder with --files", file.Files))
	}
	return all, nil
}
