package output

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxCellWidth is the width at which texts are cut, unless the format is Wide.
	maxCellWidth = 64
	// maxColumns limits the members of a table that the user has not chosen.
	maxColumns = 40
)

// column is a column of a table.
type column struct {
	title string
	path  path
	// cell returns the clean and complete text for an item.
	cell func(item *value) string
	// kept columns are never omitted, and the cells of whole ones are never cut.
	kept, whole bool
	// redundant columns are the first to go in a narrow table.
	redundant bool
	// limit is the width at which other cells are cut; 0 for none.
	limit int
	// full contains the columns that this one stands for in a narrow table.
	full []*column
}

// table is the layout of a list. It also prints items that arrive later.
type table struct {
	columns []*column
	// omitted contains the paths of the columns that do not fit.
	omitted []string
	// references contains the paths of the IDs whose names the table shows.
	references []path
	names      *nameCache
}

// newTable returns the table for items of a shape, which may be nil. specs are as in op.Tabular; without any, it has all members.
func (p *printer) newTable(items []*value, shape *op.Shape, specs []string) *table {
	t := &table{names: &p.names}
	members := membersOf(items, shape, specs)
	if !p.wide && len(members) > maxColumns {
		members = slices.DeleteFunc(members, t.beyond(maxColumns))
	}
	for _, m := range members {
		if m.path.last() != "id" && !hasOwnName(items, m.path) {
			t.references = append(t.references, m.path)
		}
	}
	t.lookUp(items)
	for _, m := range members {
		columns := t.columnsOf(m, items, shape)
		for _, c := range columns {
			c.redundant = p.repeatsArgument(m.path, items)
		}
		t.columns = append(t.columns, columns...)
	}
	p.finish(t, items)
	return t
}

// repeatsArgument reports whether all items refer to the same argument of the command.
func (p *printer) repeatsArgument(at path, items []*value) bool {
	id := referenceAt(items[0], at)
	if at.last() == "id" || !slices.Contains(p.Arguments, string(id)) {
		return false
	}
	return !slices.ContainsFunc(items, func(item *value) bool { return referenceAt(item, at) != id })
}

// beyond returns a function that is true for the members after the first n, except for kept ones, and notes them as omitted.
func (t *table) beyond(n int) func(member) bool {
	return func(m member) bool {
		n--
		if n >= 0 || m.kept {
			return false
		}
		t.omitted = append(t.omitted, m.path.String())
		return true
	}
}

// finish limits the widths of the columns.
func (p *printer) finish(t *table, items []*value) {
	if p.wide {
		t.columns = expanded(t.columns)
		return
	}
	for _, c := range slices.Concat(t.columns, expanded(t.columns)) {
		c.limit = maxCellWidth
	}
	t.fit(items, p.width)
}

// columnsOf returns the column for a member, followed by that for its names if it has any.
func (t *table) columnsOf(m member, items []*value, shape *op.Shape) []*column {
	c := valueColumn(m.path, shape)
	c.kept, c.whole = m.kept, c.whole || m.identifies
	if f, _ := fieldAt(shape, m.path); f != nil && f.Hints.Brief != "" && m.kept && m.optional {
		return []*column{presenceColumn(c)}
	}
	named := slices.ContainsFunc(items, func(item *value) bool { return t.names.of(item, m.path) != "" })
	if !named || !slices.ContainsFunc(t.references, func(p path) bool { return slices.Equal(p, m.path) }) {
		return []*column{c}
	}
	name := t.nameColumn(m.path)
	if m.kept && !m.byName {
		name.kept = m.leads
		return []*column{c, name}
	}
	either := &column{title: strings.TrimSuffix(c.title, "_ID"), path: m.path, kept: m.kept, full: []*column{c, name}}
	either.cell = func(item *value) string { return cmp.Or(t.names.distinct(item, m.path), c.cell(item)) }
	return []*column{either}
}

func title(p path) string { return Clean(strings.ToUpper(p.String())) }

// valueColumn returns the column with the values at a path.
func valueColumn(p path, shape *op.Shape) *column {
	f, _ := fieldAt(shape, p)
	c := &column{title: title(p), path: p, whole: p.last() == "id" || strings.HasSuffix(p.last(), "_id")}
	c.cell = func(item *value) string {
		v := item.at(p)
		switch {
		case v == nil:
			return ""
		case f != nil && f.Hints.Brief != "":
			return Clean(v.brief(f.Hints.Brief))
		}
		return Clean(v.String())
	}
	return c
}

// nameColumn returns the column with the names of the IDs at a path.
func (t *table) nameColumn(ids path) *column {
	p := namePath(ids)
	return &column{title: title(p), path: p, cell: func(item *value) string { return t.names.of(item, ids) }}
}

// presenceColumn returns a column that only marks the items which have a value in another one.
func presenceColumn(full *column) *column {
	cell := func(item *value) string {
		if full.cell(item) == "" {
			return ""
		}
		return "yes"
	}
	return &column{title: full.title, path: full.path, cell: cell, kept: true, full: []*column{full}}
}

// brief returns one member of an object, or its distinct values in a list of objects.
func (v *value) brief(name string) string {
	found := v.at(path{name})
	if found == nil {
		return v.String()
	}
	var texts []string
	for _, item := range v.elems {
		member := item.at(path{name})
		if member == nil {
			continue
		}

		if text := member.String() + item.origin(); !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}

	return cmp.Or(strings.Join(texts, ","), found.String())
}

// origin returns the grant and the inheritance in a reason for access, in parentheses; empty for other values.
func (v *value) origin() string {
	var parts []string
	if grant := v.at(path{"grant"}); grant != nil && grant.kind == 0 {
		parts = append(parts, grant.String())
	}

	if v.at(path{"through_id"}) != nil {
		parts = append(parts, "by inherit")
	}

	if parts == nil {
		return ""
	}

	return " (" + strings.Join(parts, ", ") + ")"
}

// expanded returns the columns as a table with enough room has them.
func expanded(columns []*column) (all []*column) {
	for _, c := range columns {
		if c.full == nil {
			all = append(all, c)
		}
		all = append(all, c.full...)
	}
	return all
}

// isWhole reports whether the cell of an item is useless if it is cut: an ID, a time or a number.
func (c *column) isWhole(item *value, cell string) bool {
	v := item.at(c.path)
	if v == nil || v.kind != 0 || c.full != nil && cell != v.text { // a name, or a summary
		return urn.IsValidShape(urn.ID(cell))
	}
	isNumber := v.raw == v.text && len(cell) <= maxCellWidth // a text has quotes
	return c.whole || isNumber || v.isID() || timeText.MatchString(v.text)
}

// text returns the cell of an item as it is printed.
func (c *column) text(item *value) string {
	cell := c.cell(item)
	if c.limit == 0 || len(cell) <= c.limit || c.isWhole(item, cell) {
		return cell
	}
	return Cut(cell, c.limit)
}

// rows returns the titles, followed by the cells of each item.
func (t *table) rows(items []*value) [][]string {
	rows := make([][]string, 1+len(items))
	for _, c := range t.columns {
		rows[0] = append(rows[0], c.title)
		for i, item := range items {
			rows[i+1] = append(rows[i+1], c.text(item))
		}
	}
	return rows
}

// specsFor returns the columns that a layout declares for its items.
func (l Layout) specsFor(items []*value) []string {
	if l.Arrange == nil {
		return l.Columns
	}
	raw := make([]json.RawMessage, len(items))
	for i, item := range items {
		raw[i] = json.RawMessage(item.raw)
	}
	return l.Arrange(raw)
}

// mainTable returns the table for the items of a response.
func (p *printer) mainTable(items []*value) *table {
	shape := items[0].shape
	switch {
	case len(p.Chosen) > 0:
		t := p.chosenTable(items, shape)
		p.finish(t, items)
		return t
	case p.wide:
		return p.newTable(items, shape, nil)
	}
	return p.newTable(items, shape, p.specsFor(items))
}
