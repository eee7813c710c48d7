// Package output prints responses of a store as tables, JSON, YAML or CSV, whatever their type.
package output

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/op"
)

// maxCellWidth is the maximum width of a table cell.
const maxCellWidth = 64

// Layout describes how to print a response.
type Layout struct {
	// Shape is the type of the response, whose members can have op.Hints. It may be nil.
	Shape *op.Shape
	// Columns are the only members that a list shows, unless the format is Wide. A column NAME.* stands for all
	// members of a member, and a column NAME? appears only if an item has it. Without columns, a list shows all members.
	Columns []string
}

// LayoutOf returns the layout that a type declares.
func LayoutOf(s *op.Shape) Layout {
	if s == nil {
		return Layout{}
	}
	for _, f := range s.Fields {
		if f.Hints.Rows {
			return Layout{Shape: s, Columns: f.Elem.Columns}
		}
	}
	return Layout{Shape: s, Columns: s.Row().Columns}
}

// Print is Layout.Print for a value without hints.
func Print(w io.Writer, f Format, v any, columns ...string) error {
	return Layout{Columns: columns}.Print(w, f, v)
}

// Show is Layout.Show for a response without hints.
func Show(w io.Writer, f Format, raw []byte, columns ...string) error {
	return Layout{Columns: columns}.Show(w, f, raw)
}

// Print encodes v as JSON and shows it like a response.
func (l Layout) Print(w io.Writer, f Format, v any) error {
	raw, err := op.Marshal(v)
	if err != nil {
		return err
	}
	return l.Show(w, f, raw)
}

// Show prints a response in a format. A table has a row for each item of a list or member of an object.
func (l Layout) Show(w io.Writer, f Format, raw []byte) error {
	if path, ok := strings.CutPrefix(string(f), pathPrefix); ok {
		return showPath(w, path, raw)
	}
	if f == JSON {
		var line bytes.Buffer
		if err := json.Compact(&line, raw); err != nil {
			return fmt.Errorf("the response is not JSON: %w", err)
		}
		line.WriteByte('\n')
		_, err := w.Write(line.Bytes())
		return err
	}
	v, err := parse(raw, l.Shape)
	if err != nil {
		return err
	}
	b := textTable{width: widthOf(w), columns: l.Columns}
	switch f {
	case YAML:
		v.yaml(&b.Buffer, "", "")
	case CSV:
		err = v.csv(&b.Buffer, l.Columns, b.width > 0)
	case Name:
		err = v.ids(&b.Buffer)
	case Wide:
		b = textTable{wide: true}
		v.show(&b)
	default:
		v.show(&b)
	}
	if err == nil {
		_, err = w.Write(b.Bytes())
	}
	return err
}

// textTable is a text with a maximum line width; 0 is unlimited. Its lists show only the columns,
// if there are any.
type textTable struct {
	bytes.Buffer
	width   int
	columns []string
	// wide reports that long cells are not cut.
	wide bool
}

func (v *value) show(b *textTable) {
	if items, ok := v.members["items"]; ok && items.kind == '[' {
		items.list(b)
		for _, name := range v.names {
			if m, hints := v.members[name], v.hints(name); hints.Title != "" && len(m.elems) > 0 {
				fmt.Fprintf(&b.Buffer, "\n%s:\n", hints.Title)
				b.columns = hints.Show
				m.list(b)
			}
		}
		v.showIncluded(b)
		if next := v.members["next_cursor"]; next != nil && next.text != "" {
			fmt.Fprintf(&b.Buffer, "\nmore results: use --cursor %s, or --all\n", Clean(next.text))
		}
		return
	}
	if len(v.names) == 1 && v.hints(v.names[0]).Rows {
		v = v.members[v.names[0]]
	}
	switch v.kind {
	case '{':
		b.columns = nil // the columns apply to a list of such objects
		v.object(b)
	case '[':
		v.list(b)
	default:
		fmt.Fprintln(&b.Buffer, Clean(v.String()))
	}
}

// isSection reports whether a member is too large for a line: a table, or an object with the hint Section.
func (v *value) isSection(name string) bool {
	m, required := v.members[name], v.hints(name).Section
	return m.rows() || required != "" && m.members[required] != nil
}

// object prints one member per line, followed by members that are tables themselves.
func (v *value) object(b *textTable) {
	names := slices.DeleteFunc(slices.Clone(v.names), v.isIncluded)
	width := 0
	for _, n := range names {
		if !v.isSection(n) {
			width = max(width, utf8.RuneCountInString(n))
		}
	}
	for _, n := range names {
		m := v.members[n]
		if !v.isSection(n) {
			fmt.Fprintf(&b.Buffer, "%-*s  %s\n", width, Clean(n), Clean(m.String()))
		}
	}
	for _, n := range names {
		if v.isSection(n) {
			fmt.Fprintf(&b.Buffer, "\n%s\n", Clean(n))
			if !b.wide {
				b.columns = v.hints(n).Show
			}
			v.members[n].show(b)
		}
	}
	v.showIncluded(b)
}

func (v *value) list(b *textTable) {
	if len(v.elems) == 0 {
		b.WriteString("none\n")
		return
	}
	if !v.rows() {
		for _, e := range v.elems {
			fmt.Fprintln(&b.Buffer, Clean(e.String()))
		}
		return
	}
	names := v.withoutAbsent(b.columns)
	if len(names) == 0 {
		names = v.columns()
		if i := slices.Index(names, "metric"); i > 0 { // it names a row of prices, even if the first one has none
			names = slices.Insert(slices.Delete(names, i, i+1), 0, "metric")
		}
	}
	declared := len(b.columns) > 0
	if declared && slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, ".*") }) {
		names, declared = v.withInnerColumns(names), false
	}
	rows := [][]string{titles(names)}
	for _, e := range v.elems {
		rows = append(rows, e.row(names, b.wide))
	}
	rows = fit(rows, b.width, declared)
	b.WriteString(Columns(rows))
	if left := len(rows[0]); left < len(names) {
		fmt.Fprintf(&b.Buffer, "\ncolumns omitted: %d; use --output wide to see them\n", len(names)-left)
	}
}

// titles returns the titles of columns.
func titles(names []string) []string {
	row := make([]string, len(names))
	for i, n := range names {
		row[i] = Clean(strings.ToUpper(n))
	}
	return row
}

// cell returns a member, or a member of a member for a name such as notification.title; nil if there is none.
func (v *value) cell(name string) *value {
	outer, inner, nested := strings.Cut(name, ".")
	if m := v.members[name]; m != nil || !nested || v.members[outer] == nil {
		return m
	}
	return v.members[outer].members[inner]
}

// row returns the cells of an object in a table.
func (v *value) row(names []string, wide bool) []string {
	row := make([]string, len(names))
	for i, n := range names {
		if m := v.cell(n); m != nil {
			row[i] = Clean(m.String())
			if !wide {
				row[i] = cut(Clean(m.summary(n)), maxCellWidth)
			}
		}
	}
	return row
}

// columns returns the names of all members of all items, in order of appearance.
func (v *value) columns() []string {
	var names []string
	seen := map[string]bool{}
	for _, e := range v.elems {
		for _, n := range e.names {
			if !seen[n] {
				seen[n] = true
				names = append(names, n)
			}
		}
	}
	return names
}

// withoutAbsent returns the columns with each NAME? replaced by NAME, or removed if no item has that member.
func (v *value) withoutAbsent(columns []string) (names []string) {
	for _, column := range columns {
		name, optional := strings.CutSuffix(column, "?")
		if !optional || slices.ContainsFunc(v.elems, func(e *value) bool { return e.cell(name) != nil }) {
			names = append(names, name)
		}
	}
	return names
}

// withInnerColumns returns the columns with each NAME.* replaced by the columns that it stands for.
func (v *value) withInnerColumns(columns []string) (names []string) {
	for _, column := range columns {
		if outer, all := strings.CutSuffix(column, ".*"); all {
			names = append(names, v.innerColumns(outer)...)
		} else {
			names = append(names, column)
		}
	}
	return names
}

// innerColumns returns the columns for the members of one member of all items.
func (v *value) innerColumns(outer string) (names []string) {
	var inner value
	for _, e := range v.elems {
		if m := e.members[outer]; m != nil {
			inner.elems = append(inner.elems, m)
		}
	}
	for _, name := range inner.columns() {
		names = append(names, outer+"."+name)
	}
	return names
}

func (v *value) String() string {
	switch {
	case v.null:
		return "-"
	case v.kind != 0:
		return v.raw
	}
	return v.text
}

// identifiedBy names the member that stands for an object in a cell, by the column.
var identifiedBy = map[string]string{"draft": "id", "merged_from": "environment_id"}

// summary returns the value for a cell of a column. Reasons for access are reduced to their kinds.
func (v *value) summary(column string) string {
	if member, ok := identifiedBy[column]; ok && v.members[member] != nil {
		return v.members[member].text
	}
	var kinds []string
	for _, e := range v.elems {
		if via := e.members["via"]; via != nil && !slices.Contains(kinds, via.text) {
			kinds = append(kinds, via.text)
		}
	}
	return cmp.Or(strings.Join(kinds, ","), v.String())
}

// Columns aligns rows.
func Columns(rows [][]string) string {
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range row {
			fmt.Fprintf(&line, "%s%*s", cell, widths[i]-utf8.RuneCountInString(cell)+2, "")
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
	return b.String()
}

func cut(cell string, width int) string {
	if utf8.RuneCountInString(cell) <= width {
		return cell
	}
	return string([]rune(cell)[:width-1]) + "…"
}

// Clean replaces control characters, so that stored text cannot control the terminal.
func Clean(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t':
			return ' '
		case unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r):
			return '\uFFFD'
		}
		return r
	}, text)
}
