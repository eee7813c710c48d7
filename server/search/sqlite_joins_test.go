package search_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/urn"
)

// joined has a table for each step from a line. A vote refers to a line.
const joined = `line t0 LEFT JOIN invoice t1 ON t1.id = t0.ref LEFT JOIN customer t2 ON t2.id = t1.ref
	LEFT JOIN region t3 ON t3.id = t2.ref`

// joinedPath returns a column after up to three steps.
func (c *sqlComparison) joinedPath(name string) sqlExpression {
	steps := c.r.IntN(4)
	e := sqlExpression{strings.Repeat("data.ref->", steps) + "data." + name, fmt.Sprintf("t%d.%s", steps, name)}
	if name == "sent" {
		e.sqlite = "strftime('%Y-%m-%dT%H:%M:%S.000000000Z', " + e.sqlite + ")"
	}

	return e
}

// joinedCondition is sqlCondition with steps, with two paths, and with BETWEEN.
func (c *sqlComparison) joinedCondition() sqlExpression {
	column := pick(c.r, sqlColumns...)
	path := c.joinedPath(column.name)
	literal := func() sqlExpression { return sqlLiteral(column.name, column.value(c.r)) }

	var e sqlExpression
	switch c.r.IntN(7) {
	case 0:
		e = sqlFormat("%s IS NULL", path)
	case 1:
		e = sqlFormat("%s BETWEEN %s AND %s", path, literal(), literal())
	case 2:
		e = sqlFormat("%s "+pick(c.r, "<", "<=", ">", ">=")+" %s", path, c.joinedPath(column.name))
	case 3:
		other := c.joinedPath(column.name)
		e = sqlExpression{path.weir + " = " + other.weir, path.sqlite + " IS " + other.sqlite}
	case 4:
		e = sqlFormat("%s IN (%s, %s)", path, literal(), literal())
	default:
		e = sqlFormat("%s "+pick(c.r, "=", "<", ">=")+" %s", path, literal())
	}

	e.sqlite = "coalesce(" + e.sqlite + ", false)"

	return e
}

func (c *sqlComparison) joinedFilter() sqlExpression {
	format := pick(c.r, "%s AND NOT %s", "%s OR %s", "NOT (%s AND %s)")

	return sqlFormat(format, c.joinedCondition(), c.joinedCondition())
}

// direction returns a term of an order in a random direction.
func (c *sqlComparison) direction(e sqlExpression) sqlExpression {
	if c.r.IntN(2) == 0 {
		return sqlExpression{"-" + e.weir, e.sqlite + " DESC NULLS LAST"}
	}

	return sqlExpression{e.weir, e.sqlite + " NULLS LAST"}
}

func (c *sqlComparison) compareJoinedList(filter sqlExpression) {
	votes := sqlExpression{"referrers(vote:data.ref)", "(SELECT count(*) FROM vote WHERE vote.ref = t0.id)"}
	term := func() sqlExpression {
		return c.direction(pick(c.r, votes, c.joinedPath(pick(c.r, sqlColumns...).name)))
	}
	order := sqlFormat("%s,%s", term(), term())
	in := input{"type": "line", "filter": filter.weir, "order": order.weir, "limit": 150}

	var rows []any
	for _, o := range c.list(in) {
		rows = append(rows, string(o.ID))
	}

	const format = "SELECT json_quote(t0.id) AS row FROM %s WHERE %s ORDER BY %s, t0.id"
	c.expect(in, rows, fmt.Sprintf(format, joined, filter.sqlite, order.sqlite))
}

func (c *sqlComparison) compareJoinedCount(filter sqlExpression) {
	first := c.joinedPath(pick(c.r, "name", "n", "sent"))
	second := c.joinedPath(pick(c.r, "name", "price"))
	number := c.joinedPath("n")
	order := c.direction(pick(c.r, first, second, sqlExpression{"count", "count(*)"},
		sqlExpression{"sum(" + number.weir + ")", "total(" + number.sqlite + ")"}, sqlFormat("max(%s)", number)))

	limit := pick(c.r, 3, 1000)
	in := input{
		"type": "line", "filter": filter.weir, "group_by": first.weir + "," + second.weir, "sum": number.weir,
		"order": order.weir, "groups": limit,
	}

	var rows []any
	for _, g := range *c.count(ann, in).Groups {
		var row any
		if err := json.Unmarshal(fmt.Appendf(nil, "[%s,%d,%s]", g.Value, g.Count, (*g.Sum)[number.weir]), &row); err != nil {
			c.t.Fatalf("failed to decode a group of %v: %v", in, err)
		}

		rows = append(rows, row)
	}

	const format = "SELECT json_array(json_array(%[1]s, %[2]s), count(*), total(%[3]s)) AS row FROM %[4]s WHERE %[5]s " +
		"GROUP BY %[1]s, %[2]s ORDER BY %[6]s, %[1]s NULLS LAST, %[2]s NULLS LAST LIMIT %[7]d"
	c.expect(in, rows,
		fmt.Sprintf(format, first.sqlite, second.sqlite, number.sqlite, joined, filter.sqlite, order.sqlite, limit))
}

func TestQueriesEqualSQLiteJoins(t *testing.T) {
	t.Parallel()

	const missing urn.ID = "obj_01890a5d0c1e7000a000000000000001"

	c := newSQLComparison(t)
	regions := c.createTable("region", 6)
	customers := c.createTable("customer", 30, append(regions, missing)...)
	invoices := c.createTable("invoice", 250, customers...) // enough for steps to use their table
	lines := c.createTable("line", 400, invoices...)
	c.createTable("vote", 300, lines[:150]...)

	for range 60 {
		filter := c.joinedFilter()
		c.compareJoinedList(filter)
		c.compareJoinedCount(filter)
	}

	c.finish()
}
