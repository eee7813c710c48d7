package importplan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// key is the constraint of --key for one type.
type key struct {
	*unique.Info
	paths []*storedPath
}

// KeyError reports that a file does not fit the key, so that its rows would miss their objects.
type KeyError struct{ Problem, Fix string }

func (e *KeyError) Error() string { return e.Problem + "; " + e.Fix }

// findKeys looks up the constraint with a name for each type in a file. It omits the types that lack it, which the store reports.
func (d *Destination) findKeys(ctx context.Context, file *datafile.File, only, name string) (map[string]*key, error) {
	types := []string{only}
	if only == "" {
		types = file.Types
	}
	all := map[string]*key{}
	for _, objectType := range types {
		list, err := unique.List.Call(ctx, d.inOrg(), unique.TypeInput{Type: objectType})
		if IsDenied(err) {
			d.Note("you may not list unique constraints, so the file is not checked for the paths of --key")
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		at := slices.IndexFunc(list.Items, func(c unique.Info) bool {
			return c.Name == canon.NormalizeText(name) && c.Status == unique.Active
		})
		if at < 0 {
			continue
		}
		k := &key{Info: &list.Items[at]}
		for _, text := range k.Paths {
			path, f := search.ParsePath(text, "/paths")
			if f != nil {
				return nil, f
			}
			k.paths = append(k.paths, &storedPath{path: path[1:], onlyForNotes: true})
		}
		all[canon.NormalizeText(objectType)] = k
	}
	return all, nil
}

// constraints returns the active unique constraints of a type; none if the caller may not list them.
func (d *Destination) constraints(ctx context.Context, objectType string) ([]unique.Info, error) {
	list, err := unique.List.Call(ctx, d.inOrg(), unique.TypeInput{Type: objectType})
	if err != nil && !IsDenied(err) {
		return nil, err
	}

	return slices.DeleteFunc(list.Items, func(c unique.Info) bool { return c.Status != unique.Active }), nil
}

// KeyNames returns the names of the active unique constraints of a type; none if the caller may not list them.
func (d *Destination) KeyNames(ctx context.Context, objectType string) ([]string, error) {
	constraints, err := d.constraints(ctx, objectType)

	names := []string{}
	for _, c := range constraints {
		if !slices.Contains(names, c.Name) {
			names = append(names, c.Name)
		}
	}

	return names, err
}

// KeyValues returns a text that is equal for records with the same key; empty if a record has none.
func (p *Plan) KeyValues(record *datafile.Record) string {
	return string(p.keyOf(record).values(record.Data))
}

// KnowsKey reports whether the caller could look up the constraint of the key.
func (p *Plan) KnowsKey() bool { return p.keys != nil }

// IsKeyPerCreator reports whether each creator has keys of their own.
func (p *Plan) IsKeyPerCreator() bool {
	k := p.keys[p.objectType]
	return k != nil && k.Per == "creator"
}

// keyOf returns the key of a record; nil if it has none.
func (p *Plan) keyOf(record *datafile.Record) *key {
	if record.Err != nil || record.Parent != "" {
		return nil
	}
	return p.keys[canon.NormalizeText(cmp.Or(record.Type, p.objectType))]
}

// checkColumns returns an error if a table lacks a column of the key, or if its kind is uncertain. Rows would then miss their objects.
func (k *key) checkColumns(columns []*datafile.Column, stored map[*datafile.Column]*datafile.Stored) error {
	for _, p := range k.paths {
		at := slices.IndexFunc(columns, func(c *datafile.Column) bool {
			return c.Kind != datafile.Skip && slices.Equal(c.Path, p.path) || c.Kind == datafile.Nested && datafile.HasPrefix(p.path, c.Path)
		})
		if at < 0 {
			return k.missingColumn(columns, p.path)
		}
		c := columns[at]
		if values := stored[c]; values != nil && !c.HasOnlyTexts() && !values.IsEmpty() && values.Kind() == "" {
			return &KeyError{
				Problem: fmt.Sprintf("the stored objects have several kinds of values for the column %q, so rows could miss their objects", c.Name),
				Fix:     fmt.Sprintf("choose one with --column '%s=:text' or '%[1]s=:number'", c.Name),
			}
		}
	}
	return nil
}

func (k *key) missingColumn(columns []*datafile.Column, path []string) error {
	name := datafile.Name(path)
	problem := fmt.Sprintf("the constraint %s needs a column %q, which the file lacks", k.Name, name)
	fix := fmt.Sprintf("add it, or name another column with --column 'NAME=%s'", name)
	for _, c := range columns {
		if c.Kind == datafile.Skip && slices.Equal(c.Path, path) {
			fix = "do not skip it"
			break
		}
		if spelling := datafile.Letters(c.Name); spelling == datafile.Letters(name) || spelling == datafile.Letters(search.Data+name) {
			fix = fmt.Sprintf("rename the column %q, or use --column '%[1]s=%s'", c.Name, name)
		}
	}
	return &KeyError{Problem: problem, Fix: fix}
}

// errFound ends a pass over a file.
var errFound = errors.New("found")

// checkRecords is checkColumns for JSON: it returns an error if there are records of the type, and none has a path of the key.
func (k *key) checkRecords(file *datafile.File) error {
	missing := slices.Clone(k.paths)
	var first canon.Value
	err := file.Each(func(record datafile.Record) error {
		if record.Err != nil || record.Parent != "" || record.Type != "" && canon.NormalizeText(record.Type) != k.Type {
			return nil
		}
		data, _ := canon.Parse(record.Data) // the reader has parsed it
		if first.Kind == canon.Null {
			first = data
		}
		missing = slices.DeleteFunc(missing, func(p *storedPath) bool { return datafile.ValueAt(data, p.path).Kind != canon.Null })
		if len(missing) == 0 {
			return errFound
		}
		return nil
	})
	if errors.Is(err, errFound) {
		return nil
	}
	if err != nil || first.Kind == canon.Null {
		return err
	}
	path := missing[0].path
	last, fix := len(path)-1, "add it"
	for _, m := range datafile.ValueAt(first, path[:last]).Members {
		if m.Name != path[last] && datafile.Letters(m.Name) == datafile.Letters(path[last]) {
			fix = fmt.Sprintf("rename the field %q", m.Name)
		}
	}
	problem := fmt.Sprintf("the constraint %s needs a value for %q, which no object in the file has", k.Name, datafile.Name(path))
	return &KeyError{Problem: problem, Fix: fix}
}

// Warning returns the reason why a record that creates an object may have missed its object; empty if there is none.
func (p *Plan) Warning(record *datafile.Record) string {
	k := p.keyOf(record)
	if k == nil {
		return ""
	}
	return k.warning(record.Data)
}

func (k *key) warning(record []byte) string {
	data, _ := canon.Parse(record) // the reader has parsed it
	for _, p := range k.paths {
		switch v := datafile.ValueAt(data, p.path); {
		case !search.ValueOf(v).Scalar():
			return fmt.Sprintf("%q has no single value, so the key does not apply, and each import creates the row again", datafile.Name(p.path))
		case p.Contradicts(v):
			return fmt.Sprintf("%q has the kind %s, unlike the stored objects, so the key matches none of them", datafile.Name(p.path), datafile.KindOf(v))
		}
	}
	return ""
}

// RowAt is the position of a row: its line, and its index among the records that Imports accepts.
type RowAt struct{ Line, Index int32 }

// keyAt is the hash of the key in a row. A dry run keeps one for each row, which is all that grows with the file.
type keyAt struct {
	hash uint64
	RowAt
}

// Imports reports whether a record is an object of a type that the plan imports.
func (p *Plan) Imports(record *datafile.Record) bool {
	isOtherType := record.Type != "" && p.objectType != "" && canon.NormalizeText(record.Type) != p.objectType

	return record.Parent == "" && !isOtherType
}

// RepeatedKeys calls found with each row whose key occurs in an earlier row. The store cannot see that across the batches of a dry run.
// ownerOf, unless nil, returns the owner of a row, since a key per creator can repeat among owners.
func (p *Plan) RepeatedKeys(ownerOf func(datafile.Record) urn.ID, found func(row, earlier RowAt)) error {
	hashes := make([]keyAt, 0, p.file.Count)
	seed := maphash.MakeSeed()
	index := int32(-1)

	err := p.file.Each(func(record datafile.Record) error {
		if !p.Imports(&record) {
			return nil
		}

		index++
		k := p.keyOf(&record)
		values := k.values(record.Data)
		if values == nil {
			return nil
		}

		if ownerOf != nil && k.Per == unique.PerCreator {
			values = append(values, ownerOf(record)...)
		}

		hashes = append(hashes, keyAt{maphash.Bytes(seed, values), RowAt{int32(record.Line), index}})

		return nil
	})

	slices.SortFunc(hashes, func(a, b keyAt) int { return cmp.Or(cmp.Compare(a.hash, b.hash), int(a.Index-b.Index)) })
	for i := 1; i < len(hashes); i++ {
		if hashes[i].hash == hashes[i-1].hash {
			found(hashes[i].RowAt, hashes[i-1].RowAt)
		}
	}

	return err
}

// values returns the values of a record under a key, which may be nil. It returns nil if the record takes no part in the constraint.
func (k *key) values(record []byte) []byte {
	if k == nil {
		return nil
	}
	data, _ := canon.Parse(record) // the reader has parsed it
	values := canon.AppendString(nil, k.Type)
	for _, p := range k.paths {
		v := search.ValueOf(datafile.ValueAt(data, p.path))
		if !v.Scalar() {
			return nil
		}
		values = v.AppendKey(values, k.IgnoreCase)
	}
	return values
}
