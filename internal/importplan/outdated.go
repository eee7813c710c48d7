package importplan

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// stamp has the properties in a row that show the state of its object at the time of the export. Each can be empty.
type stamp struct{ id, version, updatedAt string }

// stampOf returns a stamp, given the text of each property.
func stampOf(text func(property string) string) stamp {
	return stamp{strings.Clone(text("id")), strings.Clone(text("version")), strings.Clone(text("updated_at"))}
}

// precedes reports whether an object has changed since the export.
func (s stamp) precedes(o *objects.Object) bool {
	if s.id != "" && s.id != string(o.ID) {
		return false
	}

	if version, err := strconv.ParseUint(s.version, 10, 64); err == nil {
		return version < o.Version
	}

	t, err := time.Parse(time.RFC3339, s.updatedAt)

	return err == nil && state.Time(t.UnixMicro()) < o.UpdatedAt
}

// readTableStamps sets the stamps of a table.
func (p *Plan) readTableStamps() error {
	columns := map[string]*datafile.Column{}
	for _, name := range []string{"id", "version", "updated_at"} {
		columns[name] = p.ignoredProperty(name)
	}

	if columns["version"] == nil && columns["updated_at"] == nil {
		return nil
	}

	return p.file.EachRow(func(r datafile.Row) error {
		p.stamps = append(p.stamps, stampOf(func(property string) string {
			if c := columns[property]; c != nil {
				return r.Cell(c)
			}

			return ""
		}))

		return nil
	})
}

// readRecordStamps sets the stamps of a JSON file, while its records still have the properties.
func (p *Plan) readRecordStamps() error {
	if !slices.Contains(p.properties, "version") && !slices.Contains(p.properties, "updated_at") {
		return nil
	}

	return p.file.Each(func(record datafile.Record) error {
		row, _ := canon.Parse(record.Data) // null if the record has an error
		p.stamps = append(p.stamps, stampOf(func(property string) string {
			if slices.Contains(p.properties, property) {
				return datafile.Member(row, property).Text
			}

			return ""
		}))

		return nil
	})
}

// Translate returns the data of a record without what the caller removes, and with the IDs that it puts in itself.
type Translate func(record []byte, rowID RowID) (canon.Value, Place, error)

// Untranslated is the Translate of a caller that sends the records as they are.
func Untranslated(record []byte, _ RowID) (canon.Value, Place, error) {
	data, _ := canon.Parse(record) // the reader has parsed it

	return data, Place{}, nil
}

// maxPasses limits the depth of a tree of rows whose keys contain the references to their parents.
const maxPasses = 16

// outdatedRows compares the rows of an export, as they will be sent, with their objects. A row that refers to a later
// one is compared again in the next pass over the file.
type outdatedRows struct {
	pairing
	translate Translate
	// ids has the objects of the rows, open the rows with a target that is not among these, and lines the outdated rows.
	// Their keys are the indexes of the records.
	ids   map[int]urn.ID
	open  map[int]bool
	lines map[int]int
}

// WarnOfLaterChanges warns of the rows that differ from objects which have changed since the export. They are still
// imported, since an old export is also a way to restore values.
func (p *Plan) WarnOfLaterChanges(ctx context.Context, translate Translate) error {
	if p.stamps == nil {
		return nil
	}

	o := &outdatedRows{pairing: pairing{Plan: p, key: p.keys[p.objectType]}, translate: translate}
	err := o.compareAll(ctx)
	o.noteIfIncomplete()
	p.stamps = nil
	if err != nil || len(o.lines) == 0 {
		return err
	}

	lines := slices.Sorted(maps.Values(o.lines))
	named := strings.Join(slicesx.Map(lines[:min(len(lines), maxNamed)], strconv.Itoa), ", ")
	if len(lines) > maxNamed {
		named += fmt.Sprintf(" and %d more", len(lines)-maxNamed)
	}

	p.destination.Warn(op.GuardFinding{
		Code:   "rows-outdated",
		Detail: "some objects have changed since the export, so their rows replace newer values: line " + named,
		Fix:    "to keep these, export the objects again, or use weir import --by-id",
	})

	return nil
}

func (o *outdatedRows) compareAll(ctx context.Context) error {
	o.ids = map[int]urn.ID{}
	o.open = map[int]bool{}
	o.lines = map[int]int{}

	for pass := range maxPasses {
		known := len(o.ids)
		selects := func(x placedRow) bool { return pass == 0 || o.open[x.index] }
		err := o.eachGroup(ctx, selects, func(rows []placedRow) { o.eachPair(ctx, o.linked(ctx, rows), o.compare) })
		if err != nil || len(o.open) == 0 || len(o.ids) == known {
			return err
		}
	}

	o.isIncomplete = true

	return nil
}

func (o *outdatedRows) compare(at placedRow, x pair) {
	o.ids[at.index] = x.object.ID

	delete(o.lines, at.index)
	if o.stamps[at.index].precedes(x.object) && changes(x.row, x.data) {
		o.lines[at.index] = at.line
	}
}

// linked returns some rows with IDs in place of keys and former IDs. It omits those whose import will fail.
func (o *outdatedRows) linked(ctx context.Context, rows []placedRow) (all []placedRow) {
	o.findTargets(ctx, rows)

	for _, x := range rows {
		delete(o.open, x.index)
		rowID := func(index int) (canon.Value, error) {
			if id, ok := o.ids[index]; ok {
				return canon.Value{Kind: canon.String, Text: string(id)}, nil
			}

			o.open[x.index] = true

			return o.Placeholder(index), nil
		}

		data, place, err := o.translate(x.data, rowID)
		if err == nil {
			data, err = o.Link(data, place, rowID)
		}

		if err == nil {
			x.ownedRow = ownedRow{data.Append(nil), place.Owner}
			all = append(all, x)
		}
	}

	return all
}

// findTargets looks up the stored objects that some rows name by their keys. The import shares the results.
func (o *outdatedRows) findTargets(ctx context.Context, rows []placedRow) {
	if !o.HasReferences() {
		return
	}

	byOwner := map[urn.ID][]canon.Value{}
	for _, x := range rows {
		if data, place, err := o.translate(x.data, AnyRow); err == nil {
			byOwner[place.Owner] = append(byOwner[place.Owner], data)
		}
	}

	for _, owner := range slices.Sorted(maps.Keys(byOwner)) {
		if err := o.FindTargets(ctx, owner, byOwner[owner]); err != nil {
			o.isIncomplete = true
			o.forgetTargets() // the import must not take these keys for missing
		}
	}
}

// changes reports whether merging a row changes some data.
func changes(row, data canon.Value) bool {
	if row.Kind != canon.Object || data.Kind != canon.Object {
		return !equal(row, data)
	}

	return slices.ContainsFunc(row.Members, func(m canon.Member) bool {
		return changes(m.Value, datafile.Member(data, m.Name))
	})
}
