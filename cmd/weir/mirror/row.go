package mirror

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects"
)

// row is an object as its table stores it.
type row struct {
	// values has a text or nil for each of the table's columns.
	values []*string
	// nulled names the columns that lack their value, or a part of it.
	nulled []string
}

// outdatedMark is in row.nulled if the row lacks the newest data of a partner.
const outdatedMark = "origin.outdated"

func (r *row) id() string { return *r.values[idColumn] }

// setNulled replaces the names, also in their column.
func (r *row) setNulled(names []string) {
	r.nulled = names
	r.values[nulledColumn] = encodeTexts(names)
}

// rowOf returns the row of an object.
func (t *table) rowOf(o *objects.Object) *row {
	r := &row{values: make([]*string, len(fixedColumns), len(fixedColumns)+len(t.state.Fields))}
	r.values[idColumn] = new(string(o.ID))
	r.values[ownerColumn] = new(string(o.OwnerID))
	r.values[versionColumn] = new(strconv.FormatUint(o.Version, 10))
	r.values[createdColumn] = new(o.CreatedAt.String())
	r.values[updatedColumn] = new(o.UpdatedAt.String())
	r.values[redactedColumn] = encodeTexts(o.Redacted)
	if o.OrgID != "" {
		r.values[orgColumn] = new(string(o.OrgID))
	}

	var nulled []string
	data, unreadable := canon.ParseLarge(o.Data)
	text, whole := encode(data, sqlJSON)
	r.values[dataColumn] = text
	if !whole || (unreadable != nil && len(o.Data) > 0) { // erased content is absent
		nulled = append(nulled, fixedColumns[dataColumn].Name)
	}

	for _, c := range t.state.Fields {
		value := t.valueOf(data, c.Field)
		text, whole := encode(value, c.Type)
		r.values = append(r.values, text)
		if !whole && (value.Kind != canon.String || !isRedacted(o, c.Field)) {
			nulled = append(nulled, c.Name)
		}
	}

	if o.Origin != nil && o.Origin.Outdated {
		nulled = append(nulled, outdatedMark)
	}

	r.setNulled(nulled)

	return r
}

// valueOf returns the value of a field, at whichever of its paths the data have it.
func (t *table) valueOf(data canon.Value, field string) canon.Value {
	value, _ := data.Get(field)
	if value.Kind == canon.Null && t.layout.renamed.Covers([]string{field}) {
		return t.layout.renamed.Lookup(data, []string{field})
	}

	return value
}

// isRedacted reports whether a rule hides a field. Its replacement is a string, whatever the contract declares.
func isRedacted(o *objects.Object, field string) bool {
	return slices.ContainsFunc(o.Redacted, func(text string) bool {
		return slices.ContainsFunc(datapath.Readings(text), func(path datapath.Path) bool {
			return slices.Equal(path, datapath.Of(field))
		})
	})
}

// encodeTexts returns a list as jsonb, or nil if it is empty.
func encodeTexts(texts []string) *string {
	if len(texts) == 0 {
		return nil
	}

	list := canon.Value{Kind: canon.Array}
	for _, text := range texts {
		list.Elems = append(list.Elems, canon.Value{Kind: canon.String, Text: text})
	}

	encoded, _ := encode(list, sqlJSON)

	return encoded
}
