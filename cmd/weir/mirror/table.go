package mirror

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// errReplaced reports that a table is no longer the one that the mirror has claimed.
var errReplaced = errors.New("the table was replaced while the mirror ran")

// table is the copy of the objects of one type.
type table struct {
	// sql is name with its schema, in quotes.
	name, sql string
	state     tableState
	layout    layout
	// comparison is nil unless one is running.
	comparison *comparison
	// restsUntil delays the next comparison, so that frequent changes of access do not keep a node busy.
	restsUntil time.Time
	// contractsDue is the time to read the contracts again, apart from the start of a comparison; zero for none.
	contractsDue time.Time
	// written and deleted count the rows that have changed since the mirror connected to the database.
	written, deleted int64
}

// claim locks the table of a type, and creates it if it is missing. With replace, it takes over the table of a mirror
// of another origin.
func (db *database) claim(ctx context.Context, tx pgx.Tx, objectType string, o origin, replace bool) (*table, error) {
	t := &table{name: tableName(objectType)}
	t.sql = quote(db.schema, t.name)
	if err := db.lock(ctx, tx, t.name); err != nil {
		return nil, err
	}

	state, err := db.loadState(ctx, tx, t.name)
	if err != nil {
		return nil, err
	}

	exists, marked, err := db.inspect(ctx, tx, t.name, state.Marker)
	switch {
	case err != nil:
		return nil, err
	case !exists:
		t.state = tableState{objectType: objectType, origin: o, outdated: true}
		err := t.create(ctx, tx)

		return t, err
	case !marked:
		return nil, db.foreignTable(t.name)
	case state.objectType != objectType:
		return nil, conflict("%s is the table of the type %q; use another --schema", t.sql, state.objectType)
	case !state.origin.matches(o) && !replace:
		return nil, conflict("%s is a copy for %s, and this call is for %s; use another --schema, or --replace to "+
			"replace its rows", t.sql, state.origin, o)
	}

	t.state = state
	if !state.origin.matches(o) {
		t.state.origin = o
		t.forgetPosition()
	}

	return t, nil
}

// create creates the table with its fixed columns.
func (t *table) create(ctx context.Context, tx pgx.Tx) error {
	t.state.Marker = stateTable + "_" + strings.ToLower(rand.Text())

	var columns []string
	for _, c := range fixedColumns {
		columns = append(columns, c.definition())
	}

	_, err := tx.Exec(ctx, fmt.Sprintf("CREATE TABLE %s (%s, CONSTRAINT %s PRIMARY KEY (id))",
		t.sql, strings.Join(columns, ", "), quote(t.state.Marker)))

	return err
}

// hold keeps the table from being dropped until the transaction ends, and checks that it is still the mirror's.
func (db *database) hold(ctx context.Context, tx pgx.Tx, t *table) error {
	if _, err := tx.Exec(ctx, "LOCK TABLE "+t.sql+" IN ROW EXCLUSIVE MODE"); err != nil {
		return err
	}

	_, marked, err := db.inspect(ctx, tx, t.name, t.state.Marker)
	if err == nil && !marked {
		return fmt.Errorf("%s: %w", t.sql, errReplaced)
	}

	return err
}

// invalidate requests a comparison that starts after this moment.
func (t *table) invalidate() {
	t.state.outdated = true
	if t.comparison != nil {
		t.comparison.superseded = true
	}
}

// forgetPosition is invalidate for a table whose events cannot be continued.
func (t *table) forgetPosition() {
	t.state.position = ""
	t.comparison = nil
	t.invalidate()
}
