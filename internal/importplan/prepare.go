// Package importplan compares a file with the store before an import: it decides the fields and the kinds of the
// columns, checks the key, and finds the targets of references. It reads the store through the public operations, so
// weir import and a node get the same result for the same caller.
package importplan

import (
	"context"
	"maps"
	"slices"

	"github.com/weir-store/weir/internal/datafile"
)

// Options are the choices of the user.
type Options struct {
	// Type is the type of the objects, and Key the unique constraint by which rows find them. Both can be empty.
	Type, Key string
	// References have the form PATH=KEY or PATH=TYPE:KEY.
	References []string
	// Translated are the paths at which the caller replaces values by IDs itself.
	Translated [][]string
	// Read are the paths whose values the caller needs, even if they are not imported.
	Read [][]string
	// Owner is the path with the ID of the user as whom a row is imported; nil if there is none.
	Owner []string
}

// Plan is a file whose records are ready to be sent.
type Plan struct {
	destination *Destination
	file        *datafile.File
	objectType  string
	contracts   []*schemaWalk
	// keys has the constraint of the key by type.
	keys       map[string]*key
	references []*reference

	// read is Options.Read, and given has the paths that the columns had at first.
	read  [][]string
	given map[*datafile.Column][]string
	// properties are the members of a JSON file that are not imported.
	properties []string
	// stamps has an entry for each record of an export that shows the state of its objects.
	stamps []stamp
	// Aside are the paths that the records have only for Options.Read. The caller must remove them.
	Aside [][]string
}

// FileError reports that two columns would have the same path.
type FileError struct{ error }

// nest applies the changed paths of the columns.
func nest(file *datafile.File) error {
	if err := file.NestColumns(); err != nil {
		return &FileError{err}
	}

	return nil
}

// Prepare sets the paths and the kinds of the columns of a file, checks that it fits the options, and reports the
// notes. A table, a key or a reference needs the organization, so FindOrg must be called before.
func (d *Destination) Prepare(ctx context.Context, file *datafile.File, o Options) (_ *Plan, err error) {
	if len(o.References) > 0 && file.Format == datafile.Package {
		return nil, &ReferenceError{"a package has the IDs of its targets, and not their keys", "omit the option"}
	}

	d.owner = o.Owner
	p := &Plan{destination: d, file: file, objectType: o.Type, read: o.Read, given: givenPaths(file)}
	if file.Format == datafile.CSV || (file.Format == datafile.JSON && (o.Key != "" || len(o.References) > 0)) {
		if p.contracts, err = d.contracts(ctx, o.Type); err != nil {
			return nil, err
		}
	}

	if o.Key != "" {
		if p.keys, err = d.findKeys(ctx, file, o.Type, o.Key); err != nil {
			return nil, err
		}
	}

	var wanted []wantedReference
	if file.Format == datafile.CSV {
		wanted, err = p.prepareTable(ctx)
	} else {
		err = p.prepareRecords(ctx)
	}

	if err != nil {
		return nil, err
	}

	for _, option := range o.References {
		w, err := p.parseReference(option)
		if err != nil {
			return nil, err
		}

		wanted = append(wanted, w)
	}

	if err := p.prepareReferences(ctx, wanted); err != nil {
		return nil, err
	}

	for _, note := range file.Notes() {
		d.Note(note)
	}

	if err := p.suggestReferences(ctx, o.Translated); err != nil {
		return nil, err
	}

	return p, nil
}

// prepareTable returns the references that the names of the columns ask for.
func (p *Plan) prepareTable(ctx context.Context) ([]wantedReference, error) {
	d := p.destination
	columns := p.file.Columns
	k := p.keys[p.objectType]

	d.SkipTargetColumns(columns)
	if k != nil {
		d.removePrefixes(columns, k)
	}

	wanted := keyColumns(p.contracts, columns)
	d.matchColumns(p.contracts, columns, func(*datafile.Column) bool { return false })
	if err := nest(p.file); err != nil {
		return nil, err
	}

	stored, err := d.DecideKinds(ctx, p.objectType, columns)
	if err != nil {
		return nil, err
	}

	if k == nil {
		return wanted, p.restoreRead()
	}

	if err := k.checkColumns(columns, stored); err != nil {
		return nil, err
	}

	// Options and contracts can give a key another kind than the stored objects have.
	if slices.ContainsFunc(columns, (*datafile.Column).IsDeclared) {
		if err := d.sample(ctx, p.objectType, k.paths); err != nil {
			return nil, err
		}
	}

	for c, values := range stored {
		c.FollowEach(values)
	}

	if err := p.skipProperties(ctx, k); err != nil {
		return nil, err
	}

	if err := p.omitRedacted(); err != nil {
		return nil, err
	}

	if err := p.restoreRead(); err != nil {
		return nil, err
	}

	if err := d.skipListParts(ctx, p.file, k); err != nil {
		return nil, err
	}

	if err := d.skipStoredTargets(ctx, p.file, k); err != nil {
		return nil, err
	}

	for _, c := range columns {
		if note := c.NullNote(); note != "" {
			d.Note(note)
		}
	}

	if err := d.keepStoredSpellings(ctx, p.file, k); err != nil {
		return nil, err
	}

	if err := p.keepStoredTexts(ctx, k, stored); err != nil {
		return nil, err
	}

	return wanted, p.readTableStamps()
}

// prepareRecords checks the keys of a JSON file or a package.
func (p *Plan) prepareRecords(ctx context.Context) error {
	for _, objectType := range slices.Sorted(maps.Keys(p.keys)) {
		k := p.keys[objectType]
		if err := k.checkRecords(p.file); err != nil {
			return err
		}

		if err := p.destination.sample(ctx, objectType, k.paths); err != nil {
			return err
		}

		if p.file.Format == datafile.JSON {
			return p.skipProperties(ctx, k)
		}
	}

	return nil
}
