package importplan

import (
	"bytes"
	"context"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/datafile"
)

// Some questions about an export have another answer for each row, so all rows are compared with their objects.

// placedRow is a row with the index and the line of its record.
type placedRow struct {
	ownedRow
	index, line int
}

// pairing finds the objects of all rows of a file.
type pairing struct {
	*Plan
	key *key
	// isIncomplete reports that some objects could not be read, and hasGivenUp that a group has found none.
	isIncomplete, hasGivenUp bool
}

// eachGroup calls visit for the selected records in the order of the file, with as many as one filter can name.
func (p *pairing) eachGroup(ctx context.Context, selects func(placedRow) bool, visit func([]placedRow)) error {
	var pending []placedRow
	index := -1
	err := p.file.Each(func(record datafile.Record) error {
		index++
		x := placedRow{ownedRow{data: record.Data}, index, record.Line}
		if record.Err == nil && !p.hasGivenUp && selects(x) {
			x.ownedRow = p.destination.withOwner(slices.Clone(x.data))
			pending = append(pending, x)
		}

		if len(pending) == filterValues {
			visit(pending)
			pending = nil
		}

		return ctx.Err()
	})
	if err == nil && pending != nil {
		visit(pending)
	}

	return err
}

// eachPair calls visit for each of some rows that has an object.
func (p *pairing) eachPair(ctx context.Context, rows []placedRow, visit func(placedRow, pair)) {
	owned := slicesx.Map(rows, func(x placedRow) ownedRow { return x.ownedRow })
	found, err := p.destination.findPairs(ctx, p.key, owned)
	p.isIncomplete = p.isIncomplete || err != nil
	p.hasGivenUp = err != nil && found == nil

	byKey := map[string]pair{}
	for _, x := range found {
		if x.isOwn || !p.IsKeyPerCreator() {
			byKey[string(x.owner)+string(p.key.values(x.object.Data))] = x
		}
	}

	for _, row := range rows {
		if x, ok := byKey[string(row.owner)+string(p.key.values(row.data))]; ok {
			x.row, _ = canon.Parse(row.data) // the reader has parsed it
			visit(row, x)
		}
	}
}

func (p *pairing) noteIfIncomplete() {
	if p.isIncomplete {
		p.destination.Note("some stored objects could not be read, so their rows can change them without a warning")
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

	pairs := &pairing{Plan: p, key: k}
	defer pairs.noteIfIncomplete()

	hasJSON := func(x placedRow) bool {
		row, _ := canon.Parse(x.data) // the reader has parsed it

		return slices.ContainsFunc(columns, func(c *datafile.Column) bool {
			return datafile.KindOf(datafile.ValueAt(row, c.Path)) == datafile.Nested
		})
	}

	keep := func(at placedRow, x pair) {
		for _, c := range columns {
			text := datafile.ValueAt(x.data, c.Path)
			spelled, f := canon.Parse([]byte(text.Text))
			if f == nil && datafile.KindOf(spelled) == datafile.Nested && equal(spelled, datafile.ValueAt(x.row, c.Path)) {
				p.file.Edit(at.line, func(row canon.Value) canon.Value { return datafile.With(row, c.Path, text) })
			}
		}
	}

	return pairs.eachGroup(ctx, hasJSON, func(rows []placedRow) { pairs.eachPair(ctx, rows, keep) })
}

func equal(a, b canon.Value) bool { return bytes.Equal(a.Append(nil), b.Append(nil)) }
