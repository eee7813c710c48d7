package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// stateTable has a row for each table of a mirror in its schema, and stateMarker is the name of its primary key.
const (
	stateTable  = "weir_mirror"
	stateMarker = "weir_mirror_state"
)

// stateColumns are the columns of a tableState.
const stateColumns = "type, cluster_id, principal_id, entry_id, org_id, all_data, outdated, compared_at, " +
	"position, details"

// tableState is the row of a table in stateTable. It is written in the same transaction as the rows that it describes.
type tableState struct {
	objectType string
	origin     origin
	// position is the cursor of the last event that the table reflects; empty if it has followed none.
	position op.Cursor
	// outdated is set while the table needs a comparison, for another reason than its age.
	outdated bool
	// comparedAt is the start of the last complete comparison, or nil.
	comparedAt *time.Time
	details
}

// details are the part of a state that only the mirror reads. They are stored as text, since jsonb refuses some names.
type details struct {
	// Marker is the name of the table's primary key.
	Marker string   `json:"marker"`
	Fields []column `json:"fields"`
	// Contracts is layout.versions.
	Contracts string `json:"contracts"`
	KeyID     urn.ID `json:"key_id"`
	// Revision is the newest one that the rows can reflect.
	Revision uint64 `json:"revision"`
	// Rows is the number of objects in the last comparison.
	Rows int `json:"rows"`
}

func (db *database) createStateTable(ctx context.Context, tx pgx.Tx) error {
	exists, marked, err := db.inspect(ctx, tx, stateTable, stateMarker)
	if err != nil || marked {
		return err
	}

	if exists {
		return db.foreignTable(stateTable)
	}

	_, err = tx.Exec(ctx, `CREATE TABLE `+quote(db.schema, stateTable)+` (
		table_name text CONSTRAINT `+stateMarker+` PRIMARY KEY, type text NOT NULL,
		cluster_id text NOT NULL, principal_id text NOT NULL, entry_id text NOT NULL, org_id text NOT NULL,
		all_data boolean NOT NULL, outdated boolean NOT NULL, compared_at timestamptz,
		updated_at timestamptz NOT NULL, position text NOT NULL, details text NOT NULL)`)

	return err
}

// loadState returns the state of a table, or the zero state.
func (db *database) loadState(ctx context.Context, tx pgx.Tx, table string) (s tableState, _ error) {
	query := "SELECT " + stateColumns + " FROM " + quote(db.schema, stateTable) + " WHERE table_name = $1"

	var encoded string
	o := &s.origin
	err := tx.QueryRow(ctx, query, table).Scan(&s.objectType, &o.clusterID, &o.principalID, &o.entryID, &o.orgID,
		&o.allData, &s.outdated, &s.comparedAt, &s.position, &encoded)
	if errors.Is(err, pgx.ErrNoRows) {
		return tableState{}, nil
	}

	if err != nil {
		return s, err
	}

	if json.Unmarshal([]byte(encoded), &s.details) != nil || slices.ContainsFunc(s.Fields, column.hasUnknownType) {
		return s, conflict("the row of %s in %s is damaged; delete it, and drop that table", quote(table), stateTable)
	}

	return s, nil
}

// saveState stores the state of a table.
func (db *database) saveState(ctx context.Context, tx pgx.Tx, t *table) error {
	s := &t.state
	encoded, err := json.Marshal(s.details)
	if err != nil {
		return fmt.Errorf("encode the state of %s: %w", t.sql, err)
	}

	const values = "$2, $3, $4, $5, $6, $7, $8, $9, $10, $11, now()"
	statement := fmt.Sprintf("INSERT INTO %s (table_name, %s, updated_at) VALUES ($1, %s) "+
		"ON CONFLICT ON CONSTRAINT %s DO UPDATE SET (%[2]s, updated_at) = (%[3]s)",
		quote(db.schema, stateTable), stateColumns, values, stateMarker)

	o := s.origin
	_, err = tx.Exec(ctx, statement, t.name, s.objectType, o.clusterID, o.principalID, o.entryID, o.orgID,
		o.allData, s.outdated, s.comparedAt, string(s.position), string(encoded))

	return err
}
