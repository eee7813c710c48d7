package mirror

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
)

// Codes of errors of PostgreSQL.
const (
	lockNotAvailable      = "55P03"
	deadlockDetected      = "40P01"
	insufficientPrivilege = "42501"
)

// errLocked reports that another mirror writes a table.
var errLocked = errors.New("another weir mirror writes the table")

// database is a session with PostgreSQL. Its advisory locks keep other mirrors from its tables.
type database struct {
	*pgx.Conn
	schema string
}

// openDatabase connects, and selects the schema.
func openDatabase(ctx context.Context, config *pgx.ConnConfig, schema string) (*database, error) {
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, err
	}

	db := &database{Conn: conn}
	if err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error { return db.prepare(ctx, tx, schema) }); err != nil {
		_ = conn.Close(ctx) // the first error is the cause
		return nil, err
	}

	return db, nil
}

func (db *database) prepare(ctx context.Context, tx pgx.Tx, schema string) error {
	if encoding := db.PgConn().ParameterStatus("server_encoding"); encoding != "UTF8" && encoding != "SQL_ASCII" {
		problem := "the database has the encoding " + encoding + ", which cannot store all text"
		return &failure.UsageError{Key: "--to", Problem: problem, Fix: "use a database with the encoding UTF8"}
	}

	var current string
	if err := tx.QueryRow(ctx, "SELECT coalesce(current_schema(), '')").Scan(&current); err != nil {
		return err
	}

	if db.schema = cmp.Or(schema, current); db.schema == "" {
		return &failure.UsageError{Key: "--to", Problem: "has no schema in its search_path", Fix: "use --schema"}
	}

	// The server ends the session of a machine that has vanished, and so releases its locks. Compiling the short
	// statements of a mirror would take longer than running them.
	const settings = "SET tcp_keepalives_idle = 30; SET tcp_keepalives_interval = 10; SET tcp_keepalives_count = 3; " +
		"SET jit = off; SET default_transaction_isolation = 'read committed'"
	_, err := tx.Exec(ctx, settings)

	return err
}

// setUp creates the schema and the table of states if they are missing.
func (db *database) setUp(ctx context.Context, tx pgx.Tx) error {
	if _, err := tx.Exec(ctx, "SELECT pg_advisory_xact_lock($1)", db.lockKey(stateTable)); err != nil {
		return err
	}

	if err := db.createSchema(ctx, tx); err != nil {
		return err
	}

	return db.createStateTable(ctx, tx)
}

// createSchema does not use IF NOT EXISTS, which needs the privilege to create schemas in any case.
func (db *database) createSchema(ctx context.Context, tx pgx.Tx) error {
	var exists bool
	err := tx.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_namespace WHERE nspname = $1)", db.schema).Scan(&exists)
	if err != nil || exists {
		return err
	}

	_, err = tx.Exec(ctx, "CREATE SCHEMA "+quote(db.schema))

	return err
}

// lock reserves a table for the rest of the session. It waits a moment for the session of a mirror that was killed.
func (db *database) lock(ctx context.Context, tx pgx.Tx, table string) error {
	err := withLockTimeout(ctx, tx, "3s", "SELECT pg_advisory_lock($1)", db.lockKey(table))
	if hasCode(err, lockNotAvailable, deadlockDetected) {
		return conflict("%w %s; stop that one, or use another --schema", errLocked, quote(db.schema, table))
	}

	return err
}

func (db *database) lockKey(table string) int64 {
	digest := sha256.Sum256([]byte("weir mirror " + quote(db.schema, table)))

	return int64(binary.BigEndian.Uint64(digest[:]) >> 1)
}

// inspect reports whether a table, a view or an index has a name, and whether it is the table with a primary key of
// the name marker. Unlike the OID of a table, that name survives pg_dump; unlike a comment, no tool replaces it.
func (db *database) inspect(ctx context.Context, tx pgx.Tx, name, marker string) (exists, marked bool, err error) {
	const query = `SELECT to_regclass($1) IS NOT NULL,
		EXISTS (SELECT FROM pg_constraint WHERE conrelid = to_regclass($1) AND contype = 'p' AND conname = $2)`
	err = tx.QueryRow(ctx, query, quote(db.schema, name), marker).Scan(&exists, &marked)

	return exists, marked, err
}

// foreignTable returns the error for a name that is taken.
func (db *database) foreignTable(name string) error {
	return conflict("%s exists, and weir mirror has not created it; rename it, or use another --schema",
		quote(db.schema, name))
}

// withLockTimeout runs a statement that takes a lock. After a timeout, the transaction can continue.
func withLockTimeout(ctx context.Context, tx pgx.Tx, timeout, statement string, arguments ...any) error {
	return pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "SELECT set_config('lock_timeout', $1, true)", timeout); err != nil {
			return err
		}

		if _, err := tx.Exec(ctx, statement, arguments...); err != nil {
			return err
		}

		_, err := tx.Exec(ctx, "SET LOCAL lock_timeout TO DEFAULT")

		return err
	})
}

// conflict returns the error for a table that the mirror must not write.
func conflict(format string, arguments ...any) error {
	return &failure.ExitError{Status: fault.ExitConflict, Err: fmt.Errorf(format, arguments...)}
}

// explain adds the source of an error of the database, and its likely fix. It returns other errors as they are.
func explain(err error) error {
	_, refused := errors.AsType[*pgconn.PgError](err)
	_, unconnected := errors.AsType[*pgconn.ConnectError](err)

	switch {
	case unconnected && refused:
		return errors.New("PostgreSQL: " + oneLine(err.Error()) + "; check --to and the password")
	case unconnected:
		problem := errors.New("PostgreSQL: " + oneLine(err.Error()) + "; check --to")
		return &failure.ExitError{Status: fault.ExitUnavailable, Err: problem}
	case hasCode(err, insufficientPrivilege):
		return fmt.Errorf("PostgreSQL: %w; grant the privilege, or use a --schema that the user owns", err)
	case refused:
		return fmt.Errorf("PostgreSQL: %w", err)
	}

	return err
}

// hasCode reports whether PostgreSQL has returned an error whose code begins with one of some texts.
func hasCode(err error, codes ...string) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)

	return ok && slices.ContainsFunc(codes, func(code string) bool { return strings.HasPrefix(e.Code, code) })
}
