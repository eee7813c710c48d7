package mirror

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// stop stores that the tables no longer follow, after a final error. Without data.read, a list with all_data has no
// objects, so it then empties them.
func (m *mirror) stop(ctx context.Context, cause error) {
	hasLostData := m.allData && lacksReadData(cause)
	if m.claimed == nil && hasLostData && m.source != nil { // the tables can be from an earlier run
		m.claimed = new(m.source.origin)
	}

	if m.claimed == nil {
		return
	}

	err := m.markOutdated(ctx)
	if err == nil && len(m.tables) == 0 {
		return
	}

	if err == nil && hasLostData {
		if err = m.empty(ctx); err == nil {
			m.report.printLine("warning: the tables were emptied, because the caller has lost data.read")
			return
		}
	}

	if err != nil {
		m.report.printLine("warning: the last update of the tables has failed: " + oneLine(explain(err).Error()))
	}

	m.report.stopped()
}

// lacksReadData reports whether a node has named data.read as the reason for a denial.
func lacksReadData(err error) bool {
	f, ok := fault.Of(err)

	return ok && f.Code == fault.PermissionDenied &&
		strings.Contains(fmt.Sprint(f.Member("missing_permissions")), string(op.ReadData))
}

// markOutdated loads the stored states first, because a failed transaction may have changed them in memory. It leaves
// the tables of other origins alone, and creates none.
func (m *mirror) markOutdated(ctx context.Context) (err error) {
	if m.db == nil || m.db.IsClosed() {
		if m.db, err = openDatabase(ctx, m.config, m.schema); err != nil {
			return err
		}
	}

	m.tables = nil

	return pgx.BeginFunc(ctx, m.db, func(tx pgx.Tx) error {
		for _, objectType := range m.objectTypes {
			isOwn, err := m.db.hasCopy(ctx, tx, objectType, *m.claimed)
			if err != nil {
				return err
			}

			if !isOwn {
				continue
			}

			t, err := m.db.claim(ctx, tx, objectType, *m.claimed, false)
			if err != nil {
				return err
			}

			m.tables = append(m.tables, t)
			t.invalidate()
			if err := m.db.saveState(ctx, tx, t); err != nil {
				return err
			}
		}

		return nil
	})
}

// hasCopy reports whether a mirror of an origin has created the table of a type, and that still exists.
func (db *database) hasCopy(ctx context.Context, tx pgx.Tx, objectType string, o origin) (bool, error) {
	if _, hasStates, err := db.inspect(ctx, tx, stateTable, stateMarker); err != nil || !hasStates {
		return false, err
	}

	name := tableName(objectType)
	state, err := db.loadState(ctx, tx, name)
	if err != nil || state.objectType != objectType || !state.origin.matches(o) {
		return false, err
	}

	_, marked, err := db.inspect(ctx, tx, name, state.Marker)

	return marked, err
}

// empty deletes all rows. Unlike change, it leaves constraints deferred, since the tables can refer to each other.
func (m *mirror) empty(ctx context.Context) error {
	return pgx.BeginFunc(ctx, m.db, func(tx pgx.Tx) error {
		for _, t := range m.tables {
			if err := m.db.hold(ctx, tx, t); err != nil {
				return err
			}

			if err := t.remove(ctx, tx, "true"); err != nil {
				return err
			}
		}

		return nil
	})
}
