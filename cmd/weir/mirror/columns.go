package mirror

import (
	"fmt"
	"maps"
	"slices"

	"github.com/weir-store/weir/cmd/weir/datatypes"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
)

// sqlType is the type of a column, as format_type of PostgreSQL spells it.
type sqlType string

const (
	sqlText      sqlType = "text"
	sqlBigint    sqlType = "bigint"
	sqlNumeric   sqlType = "numeric"
	sqlBoolean   sqlType = "boolean"
	sqlDate      sqlType = "date"
	sqlTimestamp sqlType = "timestamp with time zone"
	sqlJSON      sqlType = "jsonb"
)

// maxFields limits the columns of fields. A row must fit into 8,160 bytes, and each of its values can keep 24 there.
const maxFields = 250

// column is a column that the mirror writes.
type column struct {
	Name string  `json:"name"`
	Type sqlType `json:"type"`
	// Field is the name in the data. Fixed columns have none.
	Field string `json:"field"`
	// holdsIDs is set for a column that is joined with id, and so needs its collation to use an index.
	holdsIDs bool
}

// The positions of the fixed columns in a row. The columns of fields follow them.
const (
	idColumn = iota
	ownerColumn
	orgColumn
	versionColumn
	createdColumn
	updatedColumn
	redactedColumn
	nulledColumn
	dataColumn
)

var fixedColumns = []column{
	idColumn:       {Name: "id", Type: sqlText, holdsIDs: true},
	ownerColumn:    {Name: "owner_id", Type: sqlText},
	orgColumn:      {Name: "org_id", Type: sqlText},
	versionColumn:  {Name: "version", Type: sqlBigint},
	createdColumn:  {Name: "created_at", Type: sqlTimestamp},
	updatedColumn:  {Name: "updated_at", Type: sqlTimestamp},
	redactedColumn: {Name: "redacted", Type: sqlJSON},
	nulledColumn:   {Name: "nulled", Type: sqlJSON},
	dataColumn:     {Name: "data", Type: sqlJSON},
}

// definition returns the column as in CREATE TABLE.
func (c column) definition() string {
	if c.holdsIDs && c.Type == sqlText {
		return quote(c.Name) + ` text COLLATE "C"`
	}

	return quote(c.Name) + " " + string(c.Type)
}

func (c column) hasUnknownType() bool {
	known := []sqlType{sqlText, sqlBigint, sqlNumeric, sqlBoolean, sqlDate, sqlTimestamp, sqlJSON}

	return !slices.Contains(known, c.Type)
}

// layout is the part of the contracts of a type that its table depends on.
type layout struct {
	// fields are columns without names.
	fields  []column
	renamed rename.Fields
	// versions changes with each contract, and when a build of its grants ends.
	versions           string
	building, inherits bool
}

// layoutOf combines contracts. The first that gives a field a type other than jsonb determines it.
func layoutOf(contracts []contract.Contract) (l layout) {
	positions := map[string]int{}
	for _, c := range contracts {
		for _, f := range fieldsOf(c) {
			if at, declared := positions[f.Field]; !declared {
				positions[f.Field] = len(l.fields)
				l.fields = append(l.fields, f)
			} else if l.fields[at].Type == sqlJSON {
				l.fields[at] = f
			}
		}

		if len(c.Renamed) > 0 { // only the cluster's contract has entries
			l.renamed = renamedFields(c.Renamed)
		}

		l.versions += fmt.Sprintf("%s:%d:%t ", c.ID, c.Version, c.IsBuilding())
		l.building = l.building || c.IsBuilding()
		l.inherits = l.inherits || slices.ContainsFunc(c.References, func(r contract.ObjectReference) bool {
			return r.Inherit != nil && *r.Inherit
		})
	}

	return l
}

// fieldsOf returns the columns for the fields of a contract, in the order of its tables and forms.
func fieldsOf(c contract.Contract) (fields []column) {
	for _, f := range datatypes.Fields(c.Schema) {
		holdsIDs := slices.ContainsFunc(c.References, func(r contract.ObjectReference) bool {
			return slices.Equal(datapath.NamesOf(r.Path), []string{f.Name})
		})
		fields = append(fields, column{Field: f.Name, Type: typeOf(f), holdsIDs: holdsIDs})
	}

	ranks := map[string]int{}
	order := c.Fields()
	for i, name := range order {
		ranks[name] = i - len(order)
	}

	slices.SortStableFunc(fields, func(a, b column) int { return ranks[a.Field] - ranks[b.Field] })

	return fields
}

func typeOf(f datatypes.Field) sqlType {
	switch {
	case f.Type == "string" && f.Format == "date-time":
		return sqlTimestamp
	case f.Type == "string" && f.Format == "date":
		return sqlDate
	case f.Type == "string":
		return sqlText
	case f.Type == "integer":
		return sqlBigint
	case f.Type == "number":
		return sqlNumeric
	case f.Type == "boolean":
		return sqlBoolean
	}

	return sqlJSON
}

func renamedFields(renamed map[string]string) rename.Fields {
	var entries []rename.Entry
	for _, old := range slices.Sorted(maps.Keys(renamed)) {
		entries = append(entries, rename.Entry{Old: datapath.NamesOf(old), New: datapath.NamesOf(renamed[old])})
	}

	fields, _, _ := rename.Group(entries) // contract.set has accepted them

	return fields
}
