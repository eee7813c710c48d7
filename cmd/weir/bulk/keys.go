package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/cmd/weir/datafile"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/objects/unique"
)

// key is the constraint of --key for one type.
type key struct {
	*unique.Info
	paths []*storedPath
}

// keys has the constraint of --key by type. It has nil for a type whose constraint is unknown, which the store reports.
type keys map[string]*key

// findKeys looks up the constraint of --key for each type in a file.
func (d *destination) findKeys(ctx context.Context, file *datafile.File, o *importOptions) (keys, error) {
	types := []string{o.objectType}
	if o.objectType == "" {
		types = file.Types
	}
	all := keys{}
	for _, objectType := range types {
		list, err := unique.List.Call(ctx, d.inOrg(), unique.TypeInput{Type: objectType})
		if isDenied(err) {
			d.note("you may not list unique constraints, so the file is not checked for the paths of --key")
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		at := slices.IndexFunc(list.Items, func(c unique.Info) bool {
			return c.Name == canon.NormalizeText(o.input.Key) && c.Status == unique.Active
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

// of returns the key of a record; nil if it has none.
func (all keys) of(record *datafile.Record, only string) *key {
	if record.Err != nil || record.Parent != "" {
		return nil
	}
	return all[canon.NormalizeText(cmp.Or(record.Type, only))]
}

// checkColumns returns an error if a table lacks a column of the key, or if its kind is uncertain. Rows would then miss their objects.
func (k *key) checkColumns(columns []*datafile.Column, stored map[*datafile.Column]*datafile.Stored) error {
	for _, p := range k.paths {
		at := slices.IndexFunc(columns, func(c *datafile.Column) bool {
			return c.Kind != datafile.Skip && slices.Equal(c.Path, p.path) || c.Kind == datafile.Nested && hasPrefix(p.path, c.Path)
		})
		if at < 0 {
			return k.missingColumn(columns, p.path)
		}
		c := columns[at]
		if values := stored[c]; values != nil && !c.HasOnlyTexts() && !values.IsEmpty() && values.Kind() == "" {
			return &failure.UsageError{
				Key: "--key", Problem: output.Clean(fmt.Sprintf("the stored objects have several kinds of values for the column %q, so rows could miss their objects", c.Name)),
				Fix: output.Clean(fmt.Sprintf("choose one with --column '%s=:text' or '%[1]s=:number'", c.Name)),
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
		if spelling := letters(c.Name); spelling == letters(name) || spelling == letters(search.Data+name) {
			fix = fmt.Sprintf("rename the column %q, or use --column '%[1]s=%s'", c.Name, name)
		}
	}
	return &failure.UsageError{Key: "--key", Problem: output.Clean(problem), Fix: output.Clean(fix)}
}

// letters returns the letters and digits of a name in lower case, so that E-Mail resembles email.
func letters(name string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return unicode.ToLower(c)
		}
		return -1
	}, canon.NormalizeText(name))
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
		missing = slices.DeleteFunc(missing, func(p *storedPath) bool { return valueAt(data, p.path).Kind != canon.Null })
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
	for _, m := range valueAt(first, path[:last]).Members {
		if m.Name != path[last] && letters(m.Name) == letters(path[last]) {
			fix = fmt.Sprintf("rename the member %q", m.Name)
		}
	}
	problem := fmt.Sprintf("the constraint %s needs a value for %q, which no object in the file has", k.Name, datafile.Name(path))
	return &failure.UsageError{Key: "--key", Problem: output.Clean(problem), Fix: output.Clean(fix)}
}

// warning returns the reason why a record that has created an object may have missed its object; empty if there is none.
func (k *key) warning(record []byte) string {
	data, _ := canon.Parse(record) // the reader has parsed it
	for _, p := range k.paths {
		switch v := valueAt(data, p.path); {
		case !search.ValueOf(v).Scalar():
			return fmt.Sprintf("%q has no single value, so the key does not apply, and each import creates the row again", datafile.Name(p.path))
		case p.Contradicts(v):
			return fmt.Sprintf("%q has the kind %s, unlike the stored objects, so the key matches none of them", datafile.Name(p.path), datafile.KindOf(v))
		}
	}
	return ""
}

// keyAt is the hash of the key in a line. A dry run keeps one for each row, which is all that grows with the file.
type keyAt struct {
	hash uint64
	line int
}

// findRepeatedKeys warns of rows whose key occurs in an earlier row. The store cannot see that across the batches of a dry run.
func (r *results) findRepeatedKeys(o *importOptions) error {
	hashes, seed := make([]keyAt, 0, r.file.Count), maphash.MakeSeed()
	err := r.file.Each(func(record datafile.Record) error {
		if values := r.keys.of(&record, o.objectType).values(record.Data); values != nil {
			hashes = append(hashes, keyAt{maphash.Bytes(seed, values), record.Line})
		}
		return nil
	})
	slices.SortFunc(hashes, func(a, b keyAt) int { return cmp.Or(cmp.Compare(a.hash, b.hash), a.line-b.line) })
	for i := 1; i < len(hashes); i++ {
		if hashes[i].hash != hashes[i-1].hash {
			continue
		}
		r.RepeatedKeys++
		if r.RepeatedKeys <= maxPrinted {
			r.print(fmt.Sprintf("warning: line %d: the key %s occurs twice; the row will be merged into the object of line %d", hashes[i].line, o.input.Key, hashes[i-1].line))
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
		v := search.ValueOf(valueAt(data, p.path))
		if !v.Scalar() {
			return nil
		}
		values = v.AppendKey(values, k.IgnoreCase)
	}
	return values
}
