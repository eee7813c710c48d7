package importplan

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/datafile"
)

// Some questions about an export have another answer for each row, so all rows are compared with their objects.

// placedPair is a pair with the data, the index and the line of its record.
type placedPair struct {
	pair
	record      []byte
	index, line int
}

// eachPair calls visit for the selected records that have an object, in the order of the file.
func (p *Plan) eachPair(ctx context.Context, k *key, selects func(datafile.Record) bool, visit func(placedPair)) error {
	var pending []placedPair
	var isIncomplete, hasGivenUp bool
	compare := func() {
		found, err := p.destination.findPairs(ctx, k, slicesx.Map(pending, func(x placedPair) []byte { return x.record }))
		isIncomplete = isIncomplete || err != nil
		hasGivenUp = err != nil && found == nil
		p.visitPairs(k, pending, found, visit)
		pending = nil
	}

	index := -1
	err := p.file.Each(func(record datafile.Record) error {
		index++
		if record.Err == nil && !hasGivenUp && selects(record) {
			pending = append(pending, placedPair{record: slices.Clone(record.Data), index: index, line: record.Line})
		}

		if len(pending) == filterValues {
			compare()
		}

		return ctx.Err()
	})
	if err == nil && pending != nil {
		compare()
	}

	if isIncomplete {
		p.destination.Note("some stored objects could not be read, so their rows can change them without a warning")
	}

	return err
}

// visitPairs calls visit for each record whose key finds one of some pairs.
func (p *Plan) visitPairs(k *key, records []placedPair, found []pair, visit func(placedPair)) {
	byKey := map[string]pair{}
	for _, x := range found {
		if x.isOwn || !p.IsKeyPerCreator() {
			byKey[string(x.owner)+string(k.values(x.object.Data))] = x
		}
	}

	for _, x := range records {
		var ok bool
		if x.pair, ok = byKey[string(p.destination.ownerOf(x.record))+string(k.values(x.record))]; ok {
			x.row, _ = canon.Parse(x.record) // the reader has parsed it
			visit(x)
		}
	}
}

// keepStoredTexts reads a cell such as [1] as a text if its object has that text. An export writes a list in the same
// way.
func (p *Plan) keepStoredTexts(ctx context.Context, k *key, stored map[*datafile.Column]*datafile.Stored) error {
	columns := slices.DeleteFunc(slices.Clone(p.file.Columns), func(c *datafile.Column) bool {
		return stored[c] == nil || !stored[c].HasTextsAndJSON() || c.Kind == datafile.Skip
	})
	if len(columns) == 0 {
		return nil
	}

	hasJSON := func(record datafile.Record) bool {
		row, _ := canon.Parse(record.Data) // the reader has parsed it

		return slices.ContainsFunc(columns, func(c *datafile.Column) bool {
			return datafile.KindOf(datafile.ValueAt(row, c.Path)) == datafile.Nested
		})
	}

	return p.eachPair(ctx, k, hasJSON, func(x placedPair) {
		for _, c := range columns {
			text := datafile.ValueAt(x.data, c.Path)
			spelled, f := canon.Parse([]byte(text.Text))
			if f == nil && datafile.KindOf(spelled) == datafile.Nested && equal(spelled, datafile.ValueAt(x.row, c.Path)) {
				p.file.Edit(x.line, func(row canon.Value) canon.Value { return datafile.With(row, c.Path, text) })
			}
		}
	})
}

func equal(a, b canon.Value) bool { return bytes.Equal(a.Append(nil), b.Append(nil)) }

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

// warnOfLaterChanges warns of the rows that differ from objects which have changed since the export. They are still
// imported, since an old export is also a way to restore values.
func (p *Plan) warnOfLaterChanges(ctx context.Context, k *key) error {
	if p.stamps == nil {
		return nil
	}

	var lines []string
	err := p.eachPair(ctx, k, func(datafile.Record) bool { return true }, func(x placedPair) {
		if p.stamps[x.index].precedes(x.object) && changes(without(x.row, p.Aside), x.data) {
			lines = append(lines, strconv.Itoa(x.line))
		}
	})
	p.stamps = nil
	if err != nil || lines == nil {
		return err
	}

	named := strings.Join(lines[:min(len(lines), maxNamed)], ", ")
	if len(lines) > maxNamed {
		named += fmt.Sprintf(" and %d more", len(lines)-maxNamed)
	}

	p.destination.Warn(op.GuardFinding{
		Code:   "rows-outdated",
		Detail: "some objects have changed since the export, so their rows can replace newer values: line " + named,
		Fix:    "to keep these, export the objects again, or use weir import --by-id",
	})

	return nil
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
