package mirror

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// The default time between two comparisons grows with the table, so that their share of a node's work does not.
const (
	minInterval    = 30 * time.Second
	intervalPerRow = time.Minute / 10_000
)

// maxRest limits the pause between two comparisons, during which a table keeps the rows of revoked access.
const maxRest = time.Second

// comparison is a pass over all objects of a type. A page of the list covers the IDs from the last one of the previous
// page to its own last one, so the pass needs no memory for the IDs that it has seen.
type comparison struct {
	started time.Time
	cursor  op.Cursor
	// after is the highest ID of the previous pages.
	after string
	// superseded is set if the table was invalidated after the start.
	superseded bool

	rows          int
	denied        uint64
	offersOmitted bool
	nulled        nulledValues
}

// comparisonDue returns the time at which a table that is followed needs its next page.
func (t *table) comparisonDue(interval time.Duration) time.Time {
	if t.comparison != nil {
		return time.Time{}
	}

	if t.state.outdated || t.state.comparedAt == nil {
		return t.restsUntil
	}

	if interval == 0 {
		interval = max(minInterval, time.Duration(t.state.Rows)*intervalPerRow)
	}

	// A time in the future comes from a machine with another clock.
	due := t.state.comparedAt.Add(interval)
	if due.Before(t.restsUntil) || t.state.comparedAt.After(time.Now()) {
		return t.restsUntil
	}

	return due
}

// comparePage makes the rows of a table equal to the next page of its list. It starts a comparison if none is running.
func (m *mirror) comparePage(ctx context.Context, t *table) error {
	if t.comparison == nil {
		if err := m.readContracts(ctx, t); err != nil {
			return err
		}

		t.comparison = &comparison{started: time.Now(), nulled: nulledValues{}}
	}

	c := t.comparison
	page, err := m.source.list(ctx, t.state.objectType, "", c.cursor)
	if c.cursor != "" && fault.Is(err, fault.InvalidCursor) { // the cluster has another key
		t.comparison = nil
		return nil
	}

	if err != nil {
		return err
	}

	err = m.change(ctx, []*table{t}, func(tx pgx.Tx) error { return m.applyPage(ctx, tx, t, page) })
	if err != nil {
		return err
	}

	m.report.progress.Show(0, 0, fmt.Sprintf("%d objects for %s", c.rows, t.sql))
	if t.comparison == nil {
		m.report.compared(t, c)
	}

	return nil
}

func (m *mirror) applyPage(ctx context.Context, tx pgx.Tx, t *table, page op.Page[objects.Object]) error {
	c := t.comparison
	last := c.after
	ids := []string{}
	for _, o := range page.Items {
		// A later page can begin with objects that a batch has created behind the cursor.
		if string(o.ID) <= last && c.cursor == "" {
			return &failure.ExitError{Status: fault.ExitFailure, Err: errUnordered}
		}

		last = max(last, string(o.ID))
		ids = append(ids, string(o.ID))
	}

	if err := m.db.hold(ctx, tx, t); err != nil {
		return err
	}

	isLast := page.NextCursor == ""
	const unlisted = "id > $1 AND ($2 OR id <= $3) AND id <> ALL ($4)"
	if err := t.remove(ctx, tx, unlisted, c.after, isLast, last, ids); err != nil {
		return err
	}

	rows, err := t.write(ctx, tx, page.Items)
	if err != nil {
		return err
	}

	c.cursor = page.NextCursor
	c.after = last
	c.rows += len(rows)
	c.denied += page.Denied
	c.offersOmitted = c.offersOmitted || page.OffersOmitted
	c.nulled.add(rows)

	if isLast {
		t.comparison = nil
		t.restsUntil = time.Now().Add(min(time.Since(c.started), maxRest))
		t.state.outdated = c.superseded
		t.state.comparedAt = &c.started
		t.state.Rows = c.rows
	}

	return nil
}

var errUnordered = errors.New("the node does not list objects in the order of their IDs; use the release of the nodes")
