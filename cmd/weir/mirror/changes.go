package mirror

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// idsPerCall keeps the URL of a list below the 8 KiB that proxies accept.
const idsPerCall = 150

// changes is the result of a batch of events. An event only names what to read again, so its order and its
// repetition do not matter.
type changes struct {
	// types has the type of each object that may have changed; empty if its events do not name it.
	types map[urn.ID]string
	// everything is set if any object may have changed, and contracts if a contract may have.
	everything, contracts bool
	position              op.Cursor
}

func changesOf(messages []op.Message) changes {
	c := changes{types: map[urn.ID]string{}}
	for _, m := range messages {
		c.position = cmp.Or(m.Cursor, c.position)

		var e events.Event
		switch {
		case m.Kind == op.MessagePosition:
		case m.Kind == op.MessageItem && op.Unmarshal(m.Data, &e) == nil:
			c.add(&e)
		default: // a gap
			c.everything = true
		}
	}

	return c
}

func (c *changes) add(e *events.Event) {
	entity, _, _ := strings.Cut(e.Type, ".")
	switch entity {
	case "object":
		c.types[e.TargetID] = canon.Compose(e.TargetType)
	case "contract":
		c.contracts = true
	case "projection", "tuple":
		c.addGrant(e)
	default: // access.changed
		c.everything = true
	}
}

// addGrant adds the event of a share or a tuple. A tuple can also be about a scope, or a resource outside of Weir.
func (c *changes) addGrant(e *events.Event) {
	var about struct {
		ID urn.ID `json:"object_id"`
	}
	if e.Data != nil {
		_ = op.Unmarshal(*e.Data, &about) // without an ID, everything is compared
	}

	switch _, known := c.types[about.ID]; {
	case about.ID == "", urn.IsValid(about.ID, urn.PrefixScope, urn.PrefixOrg):
		c.everything = true
	case urn.IsValid(about.ID, urn.PrefixObject) && !known:
		c.types[about.ID] = ""
	}
}

// idsOf returns the changed objects that can have a type.
func (c *changes) idsOf(objectType string) (ids []string) {
	for _, id := range slices.Sorted(maps.Keys(c.types)) {
		if (c.types[id] == objectType || c.types[id] == "") && urn.IsValid(id, urn.PrefixObject) {
			ids = append(ids, string(id))
		}
	}

	return ids
}

// apply reads the changed objects, and stores their rows together with the position after the changes.
func (m *mirror) apply(ctx context.Context, c changes) error {
	return m.change(ctx, m.tables, func(tx pgx.Tx) error {
		for _, t := range m.tables {
			for ids := range slices.Chunk(c.idsOf(t.state.objectType), idsPerCall) {
				if err := m.refresh(ctx, tx, t, ids); err != nil {
					return err
				}
			}
		}

		for _, t := range m.tables {
			t.state.position = c.position
			if c.everything {
				t.invalidate()
			}

			if c.contracts {
				t.contractsDue = time.Now()
			}
		}

		return nil
	})
}

// refresh makes the rows of some objects equal to the list.
func (m *mirror) refresh(ctx context.Context, tx pgx.Tx, t *table, ids []string) error {
	var listed []objects.Object
	filter := "id IN ('" + strings.Join(ids, "','") + "')"
	for page := (op.Page[objects.Object]{HasMore: true}); page.HasMore; {
		var err error
		if page, err = m.source.list(ctx, t.state.objectType, filter, page.NextCursor); err != nil {
			return err
		}

		listed = append(listed, page.Items...)
	}

	if err := m.db.hold(ctx, tx, t); err != nil {
		return err
	}

	gone := slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return slices.ContainsFunc(listed, func(o objects.Object) bool { return string(o.ID) == id })
	})
	if err := t.remove(ctx, tx, "id = ANY ($1)", gone); err != nil {
		return err
	}

	rows, err := t.write(ctx, tx, listed)
	nulled := nulledValues{}
	nulled.add(rows)
	m.report.warnOfNulled(t, nulled)

	return err
}
