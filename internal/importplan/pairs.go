package importplan

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// pair is the data of a row, and the object that has its key.
type pair struct {
	row, data canon.Value
	object    *objects.Object
	// owner is the user as whom the row is imported, and isOwn reports whether the object belongs to that user.
	owner urn.ID
	isOwn bool
}

// ownedRow is the data of a row, with the user as whom it is imported; empty for the caller.
type ownedRow struct {
	data  []byte
	owner urn.ID
}

func (d *Destination) withOwner(row []byte) ownedRow { return ownedRow{row, d.ownerOf(row)} }

// pairs is findPairs for a sample. A failure does not stop the import.
func (d *Destination) pairs(ctx context.Context, k *key, rows [][]byte) []pair {
	found, err := d.findPairs(ctx, k, slicesx.Map(rows, d.withOwner))
	if err != nil && found == nil {
		d.Note("the stored objects could not be read, so columns such as id and updated_at of an export become data")
	}

	return found
}

// findPairs returns the rows whose objects the caller, or the owner of the row, can read. After an error, it still
// returns those that it has found.
func (d *Destination) findPairs(ctx context.Context, k *key, rows []ownedRow) (found []pair, failure error) {
	ctx, cancel := context.WithTimeout(ctx, sampleTime)
	defer cancel()

	var owners []urn.ID
	byOwner := map[urn.ID][][]byte{}
	for _, row := range rows {
		if byOwner[row.owner] == nil {
			owners = append(owners, row.owner)
		}

		byOwner[row.owner] = append(byOwner[row.owner], row.data)
	}

	for _, owner := range owners {
		for _, some := range k.chunks(byOwner[owner]) {
			more, err := d.pairsOf(ctx, owner, k, some)
			found = append(found, more...)
			failure = cmp.Or(failure, err)
		}
	}

	return found, failure
}

// chunks divides the rows that have a key, so that the values of each part fit into one filter.
func (k *key) chunks(rows [][]byte) (all [][][]byte) {
	size := 0
	for _, row := range rows {
		name := k.values(row)
		if name == nil {
			continue
		}

		last := len(all) - 1
		isTooLong := len(k.paths) > 1 && size+len(name) > filterBytes/3
		if last < 0 || len(all[last]) == filterValues/len(k.paths) || isTooLong {
			all = append(all, nil)
			last++
			size = 0
		}

		all[last] = append(all[last], row)
		size += len(name)
	}

	return all
}

// ownerOf returns the user as whom a row is imported; empty for the caller.
func (d *Destination) ownerOf(row []byte) urn.ID {
	if d.owner == nil {
		return ""
	}

	data, _ := canon.Parse(row) // the reader has parsed it
	aside := datafile.Member(data, asideName(d.owner[0]))
	owner, _ := urn.ParsePrincipal(cmp.Or(aside.Text, datafile.ValueAt(data, d.owner).Text)) // or the row fails later

	return owner
}

// pairsOf returns one pair for each key of a chunk that has an object. The user's own object takes precedence.
func (d *Destination) pairsOf(ctx context.Context, owner urn.ID, k *key, rows [][]byte) (found []pair, _ error) {
	open := map[string]canon.Value{}
	for _, row := range rows {
		open[string(k.values(row))], _ = canon.Parse(row) // the reader has parsed it
	}

	for _, isOwn := range []bool{true, false} {
		f := &finder{runner: actingRunner{d.inOrg(), owner}, objectType: k.Type, path: k.paths[0].path, ownedOnly: isOwn}
		f.found = func(o *objects.Object, data canon.Value) {
			name := string(k.values(o.Data))
			if row, ok := open[name]; ok {
				found = append(found, pair{row, data, o, owner, isOwn})
				delete(open, name)
			}
		}

		if err := f.withKeys(ctx, k, slices.Collect(maps.Values(open))); err != nil {
			return found, err
		}
	}

	return found, nil
}

// withKeys finds the objects that can have the key of one of some rows.
func (f *finder) withKeys(ctx context.Context, k *key, rows []canon.Value) error {
	valuesAt := func(path []string) []canon.Value {
		return slicesx.Map(rows, func(row canon.Value) canon.Value { return datafile.ValueAt(row, path) })
	}

	for _, p := range k.paths[1:] {
		f.narrow(p.path, valuesAt(p.path))
	}

	return f.equalTo(ctx, valuesAt(f.path))
}
