package search_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/skip"
)

// sqlTypes are the types of objects, which are also the tables of SQLite.
var sqlTypes = []string{"invoice", "customer"}

// sqlColumns are the members of their data, each with a function that returns a random value. Times surround a change to summer time and
// the end of a year.
var sqlColumns = []struct {
	name  string
	value func(r *rand.Rand) any
}{
	{"n", func(r *rand.Rand) any { return r.IntN(12) - 3 }},
	{"price", func(r *rand.Rand) any { return float64(r.IntN(4000)-1000) / 100 }},
	{"name", func(r *rand.Rand) any { return pick(r, "adam", "Adam", "ADA", "bo", "Bob's", "Zoe", "zed x", "", "10") }},
	{"paid", func(r *rand.Rand) any { return r.IntN(2) == 0 }},
	{"sent", func(r *rand.Rand) any {
		day := pick(r, time.Date(2027, 3, 27, 0, 0, 0, 0, time.UTC), time.Date(2026, 12, 30, 12, 0, 0, 0, time.UTC))
		zone := time.FixedZone("", pick(r, 0, 0, -8*3600, 5*3600+1800))
		return day.Add(time.Duration(r.IntN(120)) * 30 * time.Minute).In(zone).Format(time.RFC3339)
	}},
}

// sqlExpression is the same expression for Weir and for SQLite.
type sqlExpression struct{ weir, sqlite string }

func sqlPath(name string) sqlExpression {
	if name == "sent" {
		return sqlExpression{"data.sent", "strftime('%Y-%m-%dT%H:%M:%S.000000000Z', sent)"}
	}
	return sqlExpression{"data." + name, name}
}

func sqlLiteral(name string, v any) sqlExpression {
	text := fmt.Sprint(v)
	if _, isText := v.(string); isText {
		text = "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	if name == "sent" {
		return sqlExpression{text, "strftime('%Y-%m-%dT%H:%M:%S.000000000Z', " + text + ")"}
	}
	return sqlExpression{text, text}
}

// sqlFormat fills the same format for both systems.
func sqlFormat(format string, parts ...sqlExpression) sqlExpression {
	var weir, sqlite []any
	for _, part := range parts {
		weir, sqlite = append(weir, part.weir), append(sqlite, part.sqlite)
	}
	return sqlExpression{fmt.Sprintf(format, weir...), fmt.Sprintf(format, sqlite...)}
}

// sqlFilter returns a filter with at most 2^depth conditions.
func sqlFilter(r *rand.Rand, depth int, subqueries bool) sqlExpression {
	if depth == 0 || r.IntN(3) == 0 {
		return sqlCondition(r, subqueries)
	}
	format := pick(r, "%s AND %s", "%s OR %s", "(%s OR %s)", "NOT (%s AND %s)", "%s OR NOT %s")
	return sqlFormat(format, sqlFilter(r, depth-1, subqueries), sqlFilter(r, depth-1, subqueries))
}

// sqlCondition returns a condition. Weir's logic has two values, so SQLite's null becomes false, or true in a negated condition.
func sqlCondition(r *rand.Rand, subqueries bool) sqlExpression {
	column := pick(r, sqlColumns...)
	path, not := sqlPath(column.name), pick(r, "", "", "NOT ")
	literal := func() sqlExpression { return sqlLiteral(column.name, column.value(r)) }
	var c sqlExpression
	switch kind := r.IntN(8); {
	case kind == 0:
		c = sqlFormat("%s IS "+not+"NULL", path)
	case kind == 1:
		c = sqlFormat("%s "+not+"IN (%s, %s, %s)", path, literal(), literal(), literal())
	case kind == 2:
		c = sqlFormat("%s "+not+"LIKE %s", sqlPath("name"), sqlLiteral("name", pick(r, "a%", "%O%", "%'s", "ADAM", "%", "a%a%m")))
	case kind < 5 && subqueries:
		c = sqlFormat("%s "+not+"IN (SELECT %s FROM "+pick(r, sqlTypes...)+" WHERE %s)", path, path, sqlFilter(r, 1, false))
	case not != "":
		c = sqlFormat("%s "+pick(r, "!=", "<>")+" %s", path, literal())
	default:
		c = sqlFormat("%s "+pick(r, "=", "<", "<=", ">", ">=")+" %s", path, literal())
	}
	c.sqlite = fmt.Sprintf("coalesce(%s, %t)", c.sqlite, not != "")
	return c
}

// sqlComparison collects statements for SQLite, each with the rows that Weir has returned.
type sqlComparison struct {
	*store
	program string
	r       *rand.Rand
	script  strings.Builder
	asked   []input
	rows    []any
}

// createTable creates some objects, and returns their IDs. Most of them refer to one of some targets at data.ref.
func (c *sqlComparison) createTable(typ string, rows int, targets ...urn.ID) (ids []urn.ID) {
	var items []input
	fmt.Fprintf(&c.script, "CREATE TABLE %s (id PRIMARY KEY, data, ref AS (json_extract(data, '$.ref'))", typ)
	for _, column := range sqlColumns {
		fmt.Fprintf(&c.script, ", %[1]s AS (json_extract(data, '$.%[1]s'))", column.name)
	}
	c.script.WriteString(");\n")
	for range rows {
		data := input{}
		for _, column := range sqlColumns {
			switch c.r.IntN(10) {
			case 0:
			case 1:
				data[column.name] = nil
			default:
				data[column.name] = column.value(c.r)
			}
		}

		if len(targets) > 0 && c.r.IntN(8) > 0 {
			data["ref"] = pick(c.r, targets...)
		}

		items = append(items, input{"type": typ, "data": data})
	}
	c.must(ann, "object.create_many", input{"items": items})
	for _, o := range c.list(input{"type": typ}) {
		fmt.Fprintf(&c.script, "INSERT INTO %s VALUES ('%s', %s);\n", typ, o.ID, sqlLiteral("data", string(o.Data)).sqlite)
		ids = append(ids, o.ID)
	}

	return ids
}

func (c *sqlComparison) list(in input) []objects.Object {
	listed, err := c.pages(ann, op.Call{}, in, nil)
	if err != nil {
		c.t.Fatalf("%v: %v", in, err)
	}
	return listed
}

// expect adds a statement that must select the rows, each as one JSON value with the name row.
func (c *sqlComparison) expect(in input, rows []any, statement string) {
	fmt.Fprintf(&c.script, "SELECT json_group_array(json(row)) FROM (%s);\n", statement)
	c.asked, c.rows = append(c.asked, in), append(c.rows, rows)
}

func (c *sqlComparison) compareList(filter sqlExpression) {
	key := sqlPath(pick(c.r, sqlColumns...).name)
	if c.r.IntN(3) == 0 {
		key = sqlFormat("lower(%s)", sqlPath("name"))
	}
	if c.r.IntN(2) == 0 {
		key = sqlExpression{"-" + key.weir, key.sqlite + " DESC"}
	}
	in := input{"type": "invoice", "filter": filter.weir, "order": key.weir + ",data.n", "limit": 60}
	var rows []any
	for _, o := range c.list(in) {
		rows = append(rows, string(o.ID))
	}
	c.expect(in, rows, "SELECT json_quote(id) AS row FROM invoice WHERE "+filter.sqlite+" ORDER BY "+key.sqlite+" NULLS LAST, n NULLS LAST, id")
}

func (c *sqlComparison) compareCount(filter sqlExpression) {
	number, other := sqlPath(pick(c.r, "n", "price")), sqlPath(pick(c.r, "price", "name", "sent"))
	key := pick(c.r, sqlPath("n"), sqlPath("name"), sqlPath("price"),
		sqlExpression{"day(data.sent)", "date(sent, 'localtime')"},
		sqlExpression{"month(data.sent)", "strftime('%Y-%m', sent, 'localtime')"},
		sqlExpression{"year(data.sent)", "strftime('%Y', sent, 'localtime')"})
	limit := pick(c.r, 3, 1000)
	in := input{
		"type": "invoice", "filter": filter.weir, "group_by": key.weir, "groups": limit, "time_zone": "Europe/Berlin",
		"sum": number.weir, "avg": number.weir, "min": other.weir, "max": other.weir,
	}
	row := func(value op.Value, count uint64, m objects.Measures) (decoded any) {
		text := fmt.Sprintf("[%s,%d,%s,%s,%s,%s]", value, count, (*m.Sum)[number.weir], (*m.Avg)[number.weir], (*m.Min)[other.weir], (*m.Max)[other.weir])
		if err := json.Unmarshal([]byte(text), &decoded); err != nil {
			c.t.Fatalf("%s: %v", text, err)
		}
		return decoded
	}
	counted := c.count(ann, in)
	var groups []any
	for _, g := range *counted.Groups {
		groups = append(groups, row(g.Value, g.Count, g.Measures))
	}
	rest := fmt.Sprintf("count(*), total(%[1]s), avg(%[1]s), min(%[2]s), max(%[2]s)) AS row FROM invoice WHERE %[3]s", number.sqlite, other.sqlite, filter.sqlite)
	c.expect(in, []any{row(op.Value("null"), counted.Count, counted.Measures)}, "SELECT json_array(NULL, "+rest)
	c.expect(in, groups, fmt.Sprintf("SELECT json_array(%[1]s, %[2]s GROUP BY %[1]s ORDER BY count(*) DESC, %[1]s NULLS LAST LIMIT %[3]d", key.sqlite, rest, limit))
}

func TestQueriesEqualSQLite(t *testing.T) {
	t.Parallel()
	c := newSQLComparison(t)
	c.createTable("invoice", 150)
	c.createTable("customer", 12)
	for range 150 {
		filter := sqlFilter(c.r, 2, true)
		c.compareList(filter)
		c.compareCount(filter)
	}

	c.finish()
}

func newSQLComparison(t *testing.T) *sqlComparison {
	return &sqlComparison{program: skip.Without(t, "sqlite3"), store: newStore(t, 1), r: rand.New(rand.NewPCG(1, 2))}
}

// finish runs the statements, and compares their rows with the answers of Weir.
func (c *sqlComparison) finish() {
	t := c.t
	sqlite := exec.CommandContext(t.Context(), c.program, "-bail", "-init", os.DevNull, ":memory:")

	var problems bytes.Buffer
	sqlite.Env = append(os.Environ(), "TZ=CET-1CEST,M3.5.0,M10.5.0/3") // the rules of Europe/Berlin
	sqlite.Stdin, sqlite.Stderr = strings.NewReader(c.script.String()), &problems
	printed, err := sqlite.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, &problems)
	}
	answers := json.NewDecoder(bytes.NewReader(printed))
	for i, in := range c.asked {
		var want any
		if err := answers.Decode(&want); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, c.rows[i], cmpopts.EquateEmpty(), cmpopts.EquateApprox(0, 1e-9)); diff != "" { // SQLite adds binary fractions
			t.Fatalf("%v: -SQLite +Weir\n%s", in, diff)
		}
	}
}
