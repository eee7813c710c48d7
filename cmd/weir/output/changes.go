package output

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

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
	printer *printer
	// shown contains the items that were printed, by id, and order their ids.
	shown map[string]*value
	order []string
	// table is nil before the first row. widths contains the widths of its columns so far.
	table  *table
	widths []int
}

// NewChanges returns a Changes without items.
func NewChanges(w io.Writer, f Format, l Layout) *Changes {
	return &Changes{w: w, format: f, shape: cmp.Or(l.Shape, &op.Shape{}), printer: l.printer(w, f), shown: map[string]*value{}}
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
	if c.format.ForPeople() {
		c.rows(events)
	} else if err := c.records(events); err != nil {
		return err
	}
	return c.printer.flush(c.w)
}

// records prints events for programs. Formats that select a part of an item omit deleted ones.
func (c *Changes) records(events []event) error {
	for _, e := range events {
		raw := []byte(e.item.raw)
		if !c.format.Selects() && e.kind != "" {
			raw = fmt.Appendf(nil, `{"type":"%s","object":%s}`, e.kind, e.item.raw)
		} else if e.kind == deleted {
			continue
		}
		if c.format == YAML {
			c.printer.WriteString("---\n")
		}
		layout := Layout{Shape: e.item.shape, Chosen: c.printer.Chosen, Names: c.printer.Names}
		if err := layout.Show(c.printer, c.format, raw); err != nil {
			return err
		}
	}
	return nil
}

// rows prints a row for each event, below the titles of the first ones. The first events determine the columns.
func (c *Changes) rows(events []event) {
	items := make([]*value, len(events))
	for i, e := range events {
		items[i] = e.item
	}
	first, withKinds := c.table == nil, events[0].kind != ""
	if first {
		if withKinds && c.printer.width > 0 {
			c.printer.width = max(1, c.printer.width-len(modified)-gap)
		}
		c.table = c.printer.mainTable(items)
	}
	c.table.lookUp(items)
	rows := c.table.rows(items)
	if first {
		c.widths = make([]int, len(rows[0]))
	}
	for _, row := range rows {
		for i, cell := range row {
			c.widths[i] = max(c.widths[i], textWidth(cell))
		}
	}
	for i, width := range c.widths {
		rows[0][i] = pad(rows[0][i], width)
	}
	if withKinds {
		rows[0] = slices.Insert(rows[0], 0, pad("EVENT", len(modified)))
		for i, e := range events {
			rows[i+1] = slices.Insert(rows[i+1], 0, e.kind)
		}
	}
	text := Columns(rows)
	if !first {
		_, text, _ = strings.Cut(text, "\n")
	}
	c.printer.WriteString(text)
}
