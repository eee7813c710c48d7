package mirror

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/weir-store/weir/cmd/weir/remote"
)

// buildPause is the time after which the mirror asks again whether a build of grants has ended, which has no event.
const buildPause = time.Second

// mirror is one run of weir mirror. One goroutine reads from Weir and writes to PostgreSQL in turn. Reads are
// linearizable, so a row is never replaced by an older state of its object.
type mirror struct {
	options
	config *pgx.ConnConfig
	target *remote.Target
	report *report

	source *source
	// objectTypes are the types that the flags name.
	objectTypes []string
	// db is nil while there is no session. Then tables is empty, since only the stored states count.
	db     *database
	tables []*table
	// claimed is the origin for which this run has last claimed the tables, or nil.
	claimed *origin
}

// copyOnce compares each table once.
func (m *mirror) copyOnce(ctx context.Context) error {
	if err := m.connect(ctx); err != nil {
		return err
	}

	for _, t := range m.tables {
		t.invalidate()
		for t.state.outdated {
			if err := m.comparePage(ctx, t); err != nil {
				return err
			}
		}
	}

	return m.report.print(m.tables)
}

// connect connects to Weir, and to PostgreSQL unless its session is still open.
func (m *mirror) connect(ctx context.Context) (err error) {
	previous := m.source
	source, err := connectSource(ctx, m.target, m.allData)
	if err != nil {
		return err
	}

	m.source = source
	if previous != nil && !previous.origin.matches(source.origin) {
		m.closeDatabase(ctx)
	}

	if m.objectTypes == nil {
		if m.objectTypes, err = source.types(ctx, m.types); err != nil {
			return err
		}
	}

	if m.db == nil {
		if err := m.claimTables(ctx); err != nil {
			m.closeDatabase(ctx)
			return err
		}
	}

	for _, t := range m.tables {
		if !source.continues(t.state.Revision) {
			t.forgetPosition()
		}

		if t.state.KeyID != source.keyID {
			t.state.KeyID = source.keyID
			t.invalidate()
		}
	}

	return nil
}

// claimTables opens the database, and claims all tables or none.
func (m *mirror) claimTables(ctx context.Context) (err error) {
	// A caller that cannot list the objects gets no empty tables.
	if _, err := m.source.list(ctx, m.objectTypes[0], "id IN ()", ""); err != nil {
		return err
	}

	layouts := make([]layout, len(m.objectTypes))
	for i, objectType := range m.objectTypes {
		contracts, err := m.source.contracts(ctx, objectType)
		if err != nil {
			return err
		}

		layouts[i] = layoutOf(contracts)
	}

	if m.db, err = openDatabase(ctx, m.config, m.schema); err != nil {
		return err
	}

	if err := pgx.BeginFunc(ctx, m.db, func(tx pgx.Tx) error { return m.db.setUp(ctx, tx) }); err != nil {
		return err
	}

	err = pgx.BeginFunc(ctx, m.db, func(tx pgx.Tx) error {
		for i, objectType := range m.objectTypes {
			t, err := m.db.claim(ctx, tx, objectType, m.source.origin, m.replace)
			if err != nil {
				return err
			}

			m.tables = append(m.tables, t)
			if err := m.setLayout(ctx, tx, t, layouts[i]); err != nil {
				return err
			}

			if err := m.db.saveState(ctx, tx, t); err != nil {
				return err
			}
		}

		return nil
	})
	m.replace = false // it does not apply to a cluster that appears at the address later
	if err == nil {
		m.claimed = new(m.source.origin)
	}

	return err
}

// readContracts makes the columns of a table follow the current contracts.
func (m *mirror) readContracts(ctx context.Context, t *table) error {
	contracts, err := m.source.contracts(ctx, t.state.objectType)
	if err != nil {
		return err
	}

	return m.change(ctx, []*table{t}, func(tx pgx.Tx) error {
		if err := m.db.hold(ctx, tx, t); err != nil {
			return err
		}

		return m.setLayout(ctx, tx, t, layoutOf(contracts))
	})
}

func (m *mirror) setLayout(ctx context.Context, tx pgx.Tx, t *table, l layout) error {
	t.layout = l
	t.contractsDue = time.Time{}
	if l.building {
		t.contractsDue = time.Now().Add(buildPause)
	}

	// Grants and renamed fields change rows that keep their columns.
	if t.state.Contracts != l.versions {
		t.state.Contracts = l.versions
		t.invalidate()
	}

	if l.inherits && !m.allData {
		m.report.warn(t, "inherited-omitted", "", "the table lacks the objects that you read only by inherit",
			"use --all-data, or share them")
	}

	return m.alter(ctx, tx, t)
}

// change runs a function in a transaction that also stores the states of some tables. The function may change a state
// after its last call of Weir: any later error ends the session, and the next one loads the stored states.
func (m *mirror) change(ctx context.Context, tables []*table, write func(tx pgx.Tx) error) error {
	return pgx.BeginFunc(ctx, m.db, func(tx pgx.Tx) error {
		// At the commit, it would be too late to find the value that a user's constraint refuses.
		if _, err := tx.Exec(ctx, "SET CONSTRAINTS ALL IMMEDIATE"); err != nil {
			return err
		}

		if err := write(tx); err != nil {
			return err
		}

		for _, t := range tables {
			t.state.Revision = m.source.revision
			if err := m.db.saveState(ctx, tx, t); err != nil {
				return err
			}
		}

		return nil
	})
}

func (m *mirror) closeDatabase(ctx context.Context) {
	if m.db != nil {
		_ = m.db.Close(ctx) // all that counts is committed
	}

	m.db = nil
	m.tables = nil
}
