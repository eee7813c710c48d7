package mirror

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
)

// storedColumn is a column as the catalog of PostgreSQL describes it.
type storedColumn struct {
	Name string
	Type sqlType
	// Used is set if anything depends on the column, and UsedByView if a view does.
	Used, UsedByView bool
}

// alteration is a change of the column of a field.
type alteration struct {
	// before is nil for a new column, and after for one that is dropped.
	before, after *column
}

// alter makes the columns of a table follow its layout, as far as that destroys nothing that users have built on
// them. It invalidates the table if a column needs values.
func (m *mirror) alter(ctx context.Context, tx pgx.Tx, t *table) error {
	stored, err := t.storedColumns(ctx, tx)
	if err != nil {
		return err
	}

	for _, c := range slices.Concat(fixedColumns, t.state.Fields) {
		if s, exists := stored[c.Name]; (exists && s.Type != c.Type) || (!exists && isFixed(c)) {
			return conflict("%s no longer has the column %s; restore it, or drop the table", t.sql, c.definition())
		}
	}

	// A user has dropped or renamed these.
	t.state.Fields = slices.DeleteFunc(t.state.Fields, func(c column) bool { return stored[c.Name].Name == "" })

	changes := m.planAlterations(t, stored)
	if len(changes) == 0 {
		return nil
	}

	// All new queries wait behind this lock, and so does the mirror.
	err = withLockTimeout(ctx, tx, "1s", "LOCK TABLE "+t.sql+" IN ACCESS EXCLUSIVE MODE")
	if hasCode(err, lockNotAvailable) {
		m.report.warn(t, "columns-postponed", "", "a long transaction keeps the columns from following the contract",
			"end it; the next comparison tries again")
		return nil
	}

	if err != nil {
		return err
	}

	for _, change := range changes {
		if err := m.applyAlteration(ctx, tx, t, change); err != nil {
			return err
		}
	}

	return nil
}

func isFixed(c column) bool { return slices.Contains(fixedColumns, c) }

func (t *table) storedColumns(ctx context.Context, tx pgx.Tx) (map[string]storedColumn, error) {
	const query = `SELECT attname::text, format_type(atttypid, atttypmod),
			count(classid) > 0, count(*) FILTER (WHERE classid = 'pg_rewrite'::regclass) > 0
		FROM pg_attribute
		LEFT JOIN pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = attrelid AND refobjsubid = attnum
		WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped GROUP BY 1, 2`

	rows, _ := tx.Query(ctx, query, t.sql) // CollectRows returns its error
	columns, err := pgx.CollectRows(rows, pgx.RowToStructByPos[storedColumn])

	byName := map[string]storedColumn{}
	for _, c := range columns {
		byName[c.Name] = c
	}

	return byName, err
}

// planAlterations returns the changes of the existing columns, and then the new ones.
func (m *mirror) planAlterations(t *table, stored map[string]storedColumn) (changes []alteration) {
	wanted := t.layout.fields
	if len(wanted) > maxFields {
		m.report.warn(t, "columns-omitted", "",
			fmt.Sprintf("only the first %d of the contract's %d fields have a column", maxFields, len(wanted)),
			"read the others from the column data, or change the field_order of the contract")
		wanted = wanted[:maxFields]
	}

	for _, c := range t.state.Fields {
		at := slices.IndexFunc(wanted, c.hasFieldOf)
		switch {
		case at < 0 && stored[c.Name].Used:
			detail := "the contract no longer declares the field of the column " + quote(c.Name) +
				", which stays because a view, an index or a constraint uses it"
			m.report.warn(t, "column-kept", c.Name, detail, "drop that to remove it")
		case at < 0:
			changes = append(changes, alteration{before: &c})
		case wanted[at].Type != c.Type && stored[c.Name].UsedByView:
			m.warnOfKeptType(t, c, wanted[at].Type)
		case wanted[at].Type != c.Type:
			changed := wanted[at]
			changed.Name = c.Name
			changes = append(changes, alteration{before: &c, after: &changed})
		}
	}

	added := slices.DeleteFunc(slices.Clone(wanted), func(c column) bool {
		return slices.ContainsFunc(t.state.Fields, c.hasFieldOf)
	})
	nameColumns(added, slices.Collect(maps.Keys(stored)))
	for _, c := range added {
		changes = append(changes, alteration{after: &c})
	}

	return changes
}

func (c column) hasFieldOf(other column) bool { return c.Field == other.Field }

// nameColumns names new columns. The fields that can keep their own names come first, so that none loses its name to
// the substitute for another.
func nameColumns(added []column, taken []string) {
	for i, c := range added {
		if columnName(c.Field, taken) == c.Field {
			added[i].Name = c.Field
			taken = append(taken, c.Field)
		}
	}

	for i, c := range added {
		if c.Name == "" {
			added[i].Name = columnName(c.Field, taken)
			taken = append(taken, added[i].Name)
		}
	}
}

func (m *mirror) applyAlteration(ctx context.Context, tx pgx.Tx, t *table, change alteration) error {
	alterTable := func(action string) error {
		return pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, "ALTER TABLE "+t.sql+" "+action)
			return err
		})
	}

	if change.after == nil {
		t.state.Fields = slices.DeleteFunc(t.state.Fields, change.before.hasFieldOf)
		return alterTable("DROP COLUMN " + quote(change.before.Name))
	}

	c := *change.after
	if change.before == nil {
		if c.Name != c.Field {
			const detail = "the name of the field %.80q is taken or invalid, so its column is %s"
			m.report.warn(t, "column-renamed", c.Name, fmt.Sprintf(detail, c.Field, quote(c.Name)), "use that in SQL")
		}

		t.state.Fields = append(t.state.Fields, c)
		t.invalidate()

		return alterTable("ADD COLUMN " + c.definition())
	}

	// An index, a constraint or a generated column can need the old type.
	err := alterTable(fmt.Sprintf("ALTER COLUMN %s TYPE %s USING NULL", quote(c.Name), c.Type))
	if hasCode(err, "0A", "22", "23", "42") {
		m.warnOfKeptType(t, *change.before, c.Type)
		return nil
	}

	t.state.Fields[slices.IndexFunc(t.state.Fields, c.hasFieldOf)] = c
	t.invalidate()

	return err
}

func (m *mirror) warnOfKeptType(t *table, c column, wanted sqlType) {
	m.report.warn(t, "column-type-kept", c.Name,
		fmt.Sprintf("the column %s stays %s, which a view, an index or a constraint needs", quote(c.Name), c.Type),
		fmt.Sprintf("drop that, and create it again when the column is %s", wanted))
}
