// Package output prints responses of a store as tables, JSON, YAML or CSV, whatever their type.
package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Layout describes how to print a response.
type Layout struct {
	// Shape is the type of the response, whose members can have op.Hints. It may be nil.
	Shape *op.Shape
	// Columns are the members that a list shows unless the format is Wide, as in op.Tabular. Without any, it shows all members.
	Columns []string
	// Arrange replaces Columns if they depend on the items. It may be nil.
	Arrange func(items []json.RawMessage) []string
	// Header is the first row of a CSV file without items.
	Header []string
	// Chosen replaces all other columns.
	Chosen Choice
	// Arguments contains the command's arguments. A narrow table omits a column that only repeats one.
	Arguments []string
	// Names returns the names of IDs, as far as it finds them, and Warn prints a warning. Both may be nil.
	Names func(ids []urn.ID) map[urn.ID]string
	Warn  func(text string)
}

// LayoutOf returns the layout that a type declares.
func LayoutOf(s *op.Shape) Layout {
	if s == nil {
		return Layout{}
	}
	row := rowOf(s)
	return Layout{Shape: s, Columns: row.Table, Header: row.Columns}
}

// rowOf returns the shape of the rows of a response: its items, or the response itself.
func rowOf(s *op.Shape) *op.Shape {
	if s == nil {
		return nil
	}
	for _, f := range s.Fields {
		if f.Hints.Rows {
			return f.Elem
		}
	}
	return s.Row()
}

// Print is Layout.Print for a value without hints.
func Print(w io.Writer, f Format, v any, columns ...string) error {
	return Layout{Columns: columns, Header: columns}.Print(w, f, v)
}

// Show is Layout.Show for a response without hints.
func Show(w io.Writer, f Format, raw []byte, columns ...string) error {
	return Layout{Columns: columns, Header: columns}.Show(w, f, raw)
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
	p := l.printer(w, f)
	if err := p.response(f, raw); err != nil {
		return err
	}
	return p.flush(w)
}

// printer collects the text for a writer.
type printer struct {
	bytes.Buffer
	Layout
	// width is the terminal's width; 0 is unlimited.
	width int
	// wide reports that tables have all members, and that long cells are not cut.
	wide, terminal bool
	names          nameCache
}

func (l Layout) printer(w io.Writer, f Format) *printer {
	return &printer{Layout: l, width: widthOf(w), wide: f == Wide, terminal: isTerminal(w), names: nameCache{find: l.Names}}
}

// flush writes the text. A terminal gets no control characters in any format.
func (p *printer) flush(w io.Writer) (err error) {
	if p.terminal {
		_, err = io.WriteString(w, escapeControls(p.String()))
	} else {
		_, err = w.Write(p.Bytes())
	}
	p.Reset()
	return err
}

func (p *printer) response(f Format, raw []byte) error {
	if path, ok := strings.CutPrefix(string(f), pathPrefix); ok {
		return showPath(p, path, raw)
	}
	if f == JSON {
		if err := json.Compact(&p.Buffer, raw); err != nil {
			return fmt.Errorf("the response is not JSON: %w", err)
		}
		return p.WriteByte('\n')
	}
	v, err := parse(raw, p.Shape)
	if err != nil {
		return err
	}
	switch f {
	case YAML:
		v.yaml(&p.Buffer, "", "")
	case CSV:
		return p.csv(v)
	case Name:
		return v.ids(&p.Buffer)
	default:
		p.show(v)
	}
	return nil
}

// rowsOf returns the list that a table shows for a response: the response, its items, or its only member with the hint Rows. It returns nil for others.
func rowsOf(v *value) *value {
	switch items := v.members["items"]; {
	case v.kind == '[':
		return v
	case items != nil && items.kind == '[':
		return items
	case len(v.names) == 1 && v.hints(v.names[0]).Rows:
		return rowsOf(v.members[v.names[0]])
	}
	return nil
}

// show prints a response for people.
func (p *printer) show(v *value) {
	list := rowsOf(v)
	switch {
	case list != nil && list.rows():
		p.table(p.mainTable(list.elems), list.elems)
	case list != nil:
		p.list(list, nil)
	case v.kind != '{':
		fmt.Fprintln(&p.Buffer, Clean(v.String()))
	case len(p.Chosen) > 0:
		p.table(p.mainTable([]*value{v}), []*value{v})
	default:
		p.object(v)
	}
	if list != nil {
		p.afterItems(v)
	}
}

// afterItems prints the other members of a page.
func (p *printer) afterItems(page *value) {
	for _, name := range page.names {
		if m, hints := page.members[name], page.hints(name); hints.Title != "" && len(m.elems) > 0 {
			fmt.Fprintf(&p.Buffer, "\n%s:\n", hints.Title)
			p.list(m, hints.Show)
		}
	}
	p.included(page)
	if next := page.members["next_cursor"]; next != nil && next.text != "" {
		fmt.Fprintf(&p.Buffer, "\nmore results: use --cursor %s, or --all\n", Clean(next.text))
	}
}

// isSection reports whether a member is too large for a line: a table, or an object with the hint Section.
func (v *value) isSection(name string) bool {
	m, required := v.members[name], v.hints(name).Section
	return m.rows() || required != "" && m.members[required] != nil
}

// object prints one member per line, followed by members that are tables themselves.
func (p *printer) object(v *value) {
	var lines, sections []string
	var ids []urn.ID
	width := 0
	for _, name := range slices.DeleteFunc(slices.Clone(v.names), v.isIncluded) {
		if v.isSection(name) {
			sections = append(sections, name)
			continue
		}
		lines = append(lines, name)
		width = max(width, textWidth(Clean(name)))
		if name != "id" {
			ids = append(ids, referenceAt(v, path{name}))
		}
	}
	p.names.learn(ids)
	for _, name := range lines {
		text := Clean(v.members[name].String())
		if known := p.names.of(v, path{name}); known != "" {
			text += " (" + Cut(known, maxCellWidth) + ")"
		}
		fmt.Fprintln(&p.Buffer, pad(Clean(name), width+gap)+text)
	}
	for _, name := range sections {
		fmt.Fprintf(&p.Buffer, "\n%s\n", Clean(name))
		switch m := v.members[name]; {
		case m.kind == '{':
			p.object(m)
		case p.wide:
			p.list(m, nil)
		default:
			p.list(m, v.hints(name).Show)
		}
	}
	p.included(v)
}

// list prints a list that is not the items of the response, or has no objects.
func (p *printer) list(v *value, specs []string) {
	switch {
	case len(v.elems) == 0:
		p.WriteString("none\n")
	case v.rows():
		p.table(p.newTable(v.elems, v.elems[0].shape, specs), v.elems)
	default:
		for _, e := range v.elems {
			fmt.Fprintln(&p.Buffer, Clean(e.String()))
		}
	}
}

func (p *printer) table(t *table, items []*value) {
	p.WriteString(Columns(t.rows(items)) + t.note())
}
