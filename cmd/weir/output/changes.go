package output

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/op"
)

// Events of a watch, as in Kubernetes.
const (
	added    = "ADDED"
	modified = "MODIFIED"
	deleted  = "DELETED"
)

// Changes prints the differences between successive results of a query.
type Changes struct {
	w       io.Writer
	format  Format
	shape   *op.Shape
	columns []string
	// shown contains the items that were printed, by id, and order their ids.
	shown map[string]*value
	order []string
	// header contains the titles of the table, padded to the width of the columns; nil before the
	// first row.
	header []string
}

// NewChanges returns a Changes without items.
func NewChanges(w io.Writer, f Format, l Layout) *Changes {
	if f == Wide {
		l.Columns = nil
	}
	return &Changes{w: w, format: f, shape: cmp.Or(l.Shape, &op.Shape{}), columns: l.Columns, shown: map[string]*value{}}
}

// ShowObject is like Show for a result that is an object. If the object consists of a list, its
// items are compared.
func (c *Changes) ShowObject(raw []byte) error {
	v, err := parse(raw, c.shape)
	if err != nil {
		return err
	}
	if list := v.items(); list != nil {
		return c.show(list.elems)
	}
	return c.show([]*value{v})
}

// Show prints the items that are new, changed, or missing since the last call.
func (c *Changes) Show(items []json.RawMessage) error {
	values := make([]*value, len(items))
	for i, raw := range items {
		var err error
		if values[i], err = parse(raw, c.shape.Row()); err != nil {
			return err
		}
	}
	return c.show(values)
}

// Append prints an item of a feed, without the kind of a change.
func (c *Changes) Append(raw []byte) error {
	item, err := parse(raw, c.shape)
	if err != nil {
		return err
	}
	return c.print([]event{{item: item}})
}

// event is a change of an item. Items of a feed have no kind.
type event struct {
	kind string
	item *value
}

func (c *Changes) show(items []*value) error {
	var events []event
	now, order := make(map[string]*value, len(items)), make([]string, 0, len(items))
	for _, item := range items {
		key := item.id()
		// Without an id of their own, several items can refer to the same entity, as in a history.
		if key == "" || item.members["id"] == nil && (now[key] != nil || item.members["timestamp"] != nil) {
			key = item.raw
		}
		if now[key] != nil {
			continue // it moved to the next page while the list was read
		}
		now[key] = item
		order = append(order, key)
		switch before := c.shown[key]; {
		case before == nil:
			events = append(events, event{added, item})
		case before.raw != item.raw:
			events = append(events, event{modified, item})
		}
	}
	for _, key := range c.order {
		if now[key] == nil {
			events = append(events, event{deleted, c.shown[key]})
		}
	}
	c.shown, c.order = now, order
	if len(events) == 0 {
		return nil
	}
	return c.print(events)
}

func (c *Changes) print(events []event) error {
	var b bytes.Buffer
	if c.format.ForPeople() {
		c.table(&b, events)
	} else if err := c.records(&b, events); err != nil {
		return err
	}
	_, err := c.w.Write(b.Bytes())
	return err
}

// records prints events for programs. Formats that select a part of an item omit deleted ones.
func (c *Changes) records(b *bytes.Buffer, events []event) error {
	for _, e := range events {
		raw := []byte(e.item.raw)
		if !c.format.Selects() && e.kind != "" {
			raw = fmt.Appendf(nil, `{"type":"%s","object":%s}`, e.kind, e.item.raw)
		} else if e.kind == deleted {
			continue
		}
		if c.format == YAML {
			b.WriteString("---\n")
		}
		if err := (Layout{Shape: e.item.shape}).Show(b, c.format, raw); err != nil {
			return err
		}
	}
	return nil
}

// table prints a row for each event, below the titles of the first ones. The first events determine
// the columns.
func (c *Changes) table(b *bytes.Buffer, events []event) {
	first, declared := c.header == nil, c.columns != nil
	if !declared {
		list := &value{kind: '['}
		for _, e := range events {
			list.elems = append(list.elems, e.item)
		}
		c.columns = list.columns()
	}
	if first {
		c.header = titles(c.columns)
		if events[0].kind != "" {
			c.header = slices.Insert(c.header, 0, fmt.Sprintf("%-*s", len(modified), "EVENT"))
		}
	}
	rows := [][]string{c.header}
	for _, e := range events {
		row := e.item.row(c.columns, c.format == Wide)
		if e.kind != "" {
			row = slices.Insert(row, 0, e.kind)
		}
		rows = append(rows, row)
	}
	if c.format != Wide {
		rows = fit(rows, widthOf(c.w), declared)
	}
	c.header = rows[0]
	if !declared {
		shown := titles(c.columns)
		c.columns = slices.DeleteFunc(c.columns, func(string) bool {
			title := shown[0]
			shown = shown[1:]
			return !slices.Contains(c.header, title)
		})
	}
	for i := range c.header {
		c.header[i] += strings.Repeat(" ", columnWidth(rows, i)-utf8.RuneCountInString(c.header[i]))
	}
	text := Columns(rows)
	if !first {
		_, text, _ = strings.Cut(text, "\n")
	}
	b.WriteString(text)
}
