package mirror

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/weir-store/weir/core/objects"
)

// write stores the objects whose rows are missing or differ, and returns the rows of all.
func (t *table) write(ctx context.Context, tx pgx.Tx, items []objects.Object) ([]*row, error) {
	rows := make([]*row, len(items))
	for i := range items {
		rows[i] = t.rowOf(&items[i])
	}

	if len(rows) == 0 {
		return nil, nil
	}

	changed, err := t.upsert(ctx, tx, rows...)
	if isRefusal(err) {
		changed, err = t.writeEach(ctx, tx, rows)
	}

	if err != nil {
		return nil, fmt.Errorf("write %s: %w", t.sql, err)
	}

	t.written += changed

	return rows, nil
}

// isRefusal reports whether PostgreSQL has refused a value: as invalid, by a constraint, as too large for an index, or
// in a trigger. encode knows the rules of the types, but not what users have added to a table.
func isRefusal(err error) bool { return hasCode(err, "22", "23", "54", "P0") }

// writeEach writes rows of which some have a value that PostgreSQL refuses, so that one object cannot stop the mirror.
// It first empties all of these, because two rows may have exchanged the values of a unique index.
func (t *table) writeEach(ctx context.Context, tx pgx.Tx, rows []*row) (changed int64, _ error) {
	var refused []*row
	for _, r := range rows {
		n, err := t.upsert(ctx, tx, r)
		if isRefusal(err) {
			refused = append(refused, r)
			n, err = t.upsert(ctx, tx, r.withValuesBefore(dataColumn))
		}

		if isRefusal(err) {
			return 0, fmt.Errorf("a constraint or trigger refuses the row of %s, also with NULL for its fields; "+
				"remove it: %w", r.id(), err)
		}

		if err != nil {
			return 0, err
		}

		changed += n
	}

	for _, r := range refused {
		if err := t.fill(ctx, tx, r); err != nil {
			return 0, err
		}
	}

	return changed, nil
}

// fill adds the values of a row to its stored row one by one, and removes those that PostgreSQL refuses from it.
func (t *table) fill(ctx context.Context, tx pgx.Tx, r *row) error {
	for at, c := range t.columns() {
		if at < dataColumn || r.values[at] == nil {
			continue
		}

		_, err := t.upsert(ctx, tx, r.withValuesBefore(at+1))
		if isRefusal(err) {
			r.values[at] = nil
			r.setNulled(withName(r.nulled, c.Name))
		} else if err != nil {
			return err
		}
	}

	_, err := t.upsert(ctx, tx, r)

	return err
}

// withValuesBefore returns a copy of a row that is NULL from a column on.
func (r *row) withValuesBefore(end int) *row {
	values := slices.Clone(r.values)
	clear(values[end:])

	return &row{values: values}
}

func withName(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}

	return append(names, name)
}

func (t *table) columns() []column { return slices.Concat(fixedColumns, t.state.Fields) }

// upsert writes rows in a savepoint, and returns the number of those that were missing or differed.
func (t *table) upsert(ctx context.Context, tx pgx.Tx, rows ...*row) (changed int64, _ error) {
	arrays := make([]any, len(rows[0].values))
	for at := range arrays {
		values := make([]*string, len(rows))
		for i, r := range rows {
			values[i] = r.values[at]
		}

		arrays[at] = values
	}

	err := pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error {
		result, err := tx.Exec(ctx, t.upsertStatement(), arrays...)
		changed = result.RowsAffected()

		return err
	})

	return changed, err
}

// upsertStatement returns a statement with an array of text for each column. It compares all values, since a redaction
// or a restore changes them without a new version. It omits equal rows before ON CONFLICT, which would lock them, and
// so write them to disk.
func (t *table) upsertStatement() string {
	var names, arrays, casts, stored, excluded []string
	for at, c := range t.columns() {
		name := quote(c.Name)
		names = append(names, name)
		arrays = append(arrays, fmt.Sprintf("$%d::text[]", at+1))
		casts = append(casts, fmt.Sprintf("listed.%s::%s", name, c.Type))
		stored = append(stored, "stored."+name)
		excluded = append(excluded, "excluded."+name)
	}

	list := func(items []string) string { return strings.Join(items, ", ") }

	return fmt.Sprintf(`INSERT INTO %[1]s AS stored (%[2]s) SELECT %[3]s FROM unnest(%[4]s) AS listed (%[2]s)
		WHERE (SELECT (%[5]s) IS NOT DISTINCT FROM (%[3]s) FROM %[1]s AS stored WHERE stored.id = listed.id) IS NOT TRUE
		ON CONFLICT ON CONSTRAINT %[6]s DO UPDATE SET (%[2]s) = (%[7]s)`,
		t.sql, list(names), list(casts), list(arrays), list(stored), quote(t.state.Marker), list(excluded))
}

// remove deletes the rows that meet a condition.
func (t *table) remove(ctx context.Context, tx pgx.Tx, condition string, arguments ...any) error {
	result, err := tx.Exec(ctx, "DELETE FROM "+t.sql+" WHERE "+condition, arguments...)
	if hasCode(err, "23") {
		return fmt.Errorf("a foreign key keeps a row of %s; remove it, or add ON DELETE CASCADE: %w", t.sql, err)
	}

	t.deleted += result.RowsAffected()

	return err
}
