package output

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
)

// Choice is the value of the flag --columns: the paths of the members that a table shows.
type Choice []string

// ChoiceUsage is the help of that flag.
const ChoiceUsage = "columns of the formats table, wide and csv, separated by commas; a dot selects a nested field"

// String implements pflag.Value.
func (c *Choice) String() string { return strings.Join(*c, ",") }

// Type implements pflag.Value.
func (*Choice) Type() string { return "path..." }

// Set implements pflag.Value.
func (c *Choice) Set(text string) error {
	if strings.Count(text, "`")%2 != 0 {
		return errors.New("a name has no closing backquote; add `")
	}
	for _, column := range split(text, ',') {
		column = strings.TrimSpace(column)
		if slices.Contains(split(column, '.'), "") {
			return errors.New("a name is empty; write columns such as id,data.title")
		}
		*c = append(*c, column)
	}
	return nil
}

// Choices returns the top-level columns that can be chosen for the rows of a layout.
func (l Layout) Choices() (columns []string) {
	row := rowOf(l.Shape)
	if row == nil {
		return nil
	}
	for _, f := range row.Fields {
		columns = append(columns, f.Name)
		if names := namePath(path{f.Name}); f.Name != "id" && idsOf(row, names) != nil {
			columns = append(columns, names.String())
		}
	}
	return columns
}

// CheckChoice returns an error if the format has no columns, or the rows cannot have a chosen one.
func (l Layout) CheckChoice(f Format) error {
	if len(l.Chosen) > 0 && !f.ForPeople() && f != CSV {
		return errors.New("applies only to the formats table, wide and csv; omit it, or select fields with --output jsonpath=TEMPLATE")
	}
	row := rowOf(l.Shape)
	for _, column := range l.Chosen {
		p := pathOf(strings.ToLower(strings.TrimSuffix(column, ".*")))
		if field, free := fieldAt(row, p); field != nil || free || idsOf(row, p) != nil {
			continue
		}
		fix := "use " + strings.Join(l.Choices(), ", ")
		if _, free := fieldAt(row, append(path{"data"}, p...)); free {
			fix = "write data." + Clean(column) + " for a field of the data, or " + fix
		}
		return fmt.Errorf("unknown column %q; %s", column, fix)
	}
	return nil
}

// chosenTable returns the table with the chosen columns and no others.
func (p *printer) chosenTable(items []*value, shape *op.Shape) *table {
	t := &table{names: &p.names}
	for _, text := range p.Chosen {
		outer, all := strings.CutSuffix(text, ".*")
		chosen := spelled(items, shape, pathOf(outer))
		switch ids := chosenIDs(items, shape, chosen); {
		case all:
			for _, name := range namesIn(valuesAt(items, chosen), nil) {
				t.columns = append(t.columns, valueColumn(append(slices.Clone(chosen), name), shape))
			}
		case ids != nil:
			t.references = append(t.references, ids)
			t.columns = append(t.columns, t.nameColumn(ids))
		default:
			t.columns = append(t.columns, valueColumn(chosen, shape))
			if f, _ := fieldAt(shape, chosen); f == nil && p.Warn != nil && len(items) > 0 && valuesAt(items, chosen) == nil {
				p.Warn("no item has the column " + text)
			}
		}
	}
	for _, c := range t.columns {
		c.kept = true
	}
	t.lookUp(items)
	return t
}

// chosenIDs is like idsOf, and also finds IDs that the shape does not declare, such as references in the data.
func chosenIDs(items []*value, shape *op.Shape, p path) path {
	stem, isName := strings.CutSuffix(p.last(), "_name")
	if _, free := fieldAt(shape, p); !free || !isName || valuesAt(items, p) != nil {
		return idsOf(shape, p)
	}
	for _, ids := range []path{p.sibling(stem + "_id"), p.sibling(stem)} {
		if slices.ContainsFunc(valuesAt(items, ids), (*value).isID) {
			return ids
		}
	}
	return nil
}

// spelled returns a path as the shape or the items spell it, since users copy the capital letters of titles.
func spelled(items []*value, shape *op.Shape, p path) path {
	for i, name := range p {
		lower := append(slices.Clone(p[:i]), strings.ToLower(name))
		if f, _ := fieldAt(shape, lower); f != nil || idsOf(shape, lower) != nil {
			p[i] = lower.last()
			continue
		}
		known := namesIn(valuesAt(items, p[:i]), nil)
		at := slices.IndexFunc(known, func(other string) bool { return strings.EqualFold(other, name) })
		if at >= 0 && !slices.Contains(known, name) {
			p[i] = known[at]
		}
	}
	return p
}
