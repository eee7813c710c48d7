package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/postgres"
	"github.com/weir-store/weir/tests/bench/sample"
)

// joinedStores has the same rows in Weir and in PostgreSQL. Each has a number, a name, a price, and in ref its parent.
type joinedStores struct {
	owner   *client.Client
	session postgres.Session
	scope   urn.ID
	random  *rand.Rand
}

// joinQuestion is a question for both stores. The first column in SQL has the names that Weir must return.
type joinQuestion struct{ label, route, sql string }

var joinQuestions = []joinQuestion{
	{
		"the three artists with the highest sales",
		"GET /v1/objects/count?type=line&groups=3&order=-sum(data.price)&group_by=" +
			url.QueryEscape("data.ref->data.ref->data.ref->data.name"),
		`SELECT artist.name, sum(line.price) FROM line JOIN track ON track.id = line.ref JOIN album ON album.id = track.ref
		JOIN artist ON artist.id = album.ref GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 3`,
	},
	{
		"the first 50 ideas by votes",
		"GET /v1/objects?type=idea&limit=50&order=-referrers(vote:data.ref),data.number",
		`SELECT name, idea.* FROM idea LEFT JOIN (SELECT ref, count(*) FROM vote GROUP BY ref) votes ON votes.ref = idea.id
		ORDER BY coalesce(count, 0) DESC, id LIMIT 50`,
	},
}

func joins(ctx context.Context) {
	lines := countFlag("lines", 1_000_000, 1000, "invoice lines; each table above them has a tenth of the rows")
	votes := countFlag("votes", 500_000, 1000, "votes; there are a fifth as many ideas")
	d := secondsFlag("seconds", 3*time.Second, "length of each measurement")
	rounds := countFlag("rounds", 3, 1, "measurements of each store, in turn")
	address := flag.String("postgres", "", "URL of the server; joins.sh sets it")
	parseFlags()
	fatal.Require(*address != "", "the comparison needs a server; run tests/bench/joins.sh")

	c := launch(nemesis.Options{Nodes: 1})
	member := c.newUser()
	s := &joinedStores{
		owner: c.root.client(), session: postgres.Session{URL: *address}, random: rand.New(rand.NewPCG(1, 2)),
		scope: urn.ID(c.root.call("POST /v1/scopes", `{"name":"shop"}`).text("id")),
	}
	c.root.call("POST /v1/scopes/"+string(s.scope)+"/members", `{"principal_id":%q}`, member.id)

	var parents []urn.ID
	for i, typ := range []string{"artist", "album", "track", "line"} {
		parents = s.load(ctx, typ, *lines/[]int{1000, 100, 10, 1}[i], parents)
	}

	s.load(ctx, "vote", *votes, s.load(ctx, "idea", *votes/5, nil))
	fatal.Must(s.session.SQL(ctx, "VACUUM ANALYZE; CHECKPOINT;"))

	for _, q := range joinQuestions {
		s.compare(ctx, member, q, *d, *rounds)
	}
}

// load fills a type and its table, and returns the IDs of the objects.
func (s *joinedStores) load(ctx context.Context, typ string, n int, parents []urn.ID) []urn.ID {
	items := make([]portable.ImportItem, n)

	var rows strings.Builder
	for i := range n {
		name := fmt.Sprint(typ, " ", i)
		price := fmt.Sprintf("%d.99", s.random.IntN(2))
		parent := s.random.IntN(max(len(parents), 1))
		fmt.Fprintf(&rows, "%d\t%s\t%s\t%d\n", i, name, price, parent)

		data := fmt.Appendf(nil, `{"number":%d,"name":%q,"price":%s`, i, name, price)
		if parents != nil {
			data = fmt.Appendf(data, `,"ref":%q`, parents[parent])
		}

		items[i] = portable.ImportItem{Type: typ, Data: append(data, '}')}
	}

	fatal.Must(s.session.SQL(ctx, "CREATE TABLE "+typ+" (id int PRIMARY KEY, name text, price numeric, ref int)"))
	output(s.session.Command(ctx, strings.NewReader(rows.String()), "psql", "-Xwq", "-c", "COPY "+typ+" FROM STDIN"))
	fatal.Must(s.session.SQL(ctx, "CREATE INDEX ON "+typ+" (ref)"))

	ids := make([]urn.ID, n)
	calls := slices.Collect(slices.Chunk(items, ticketsPerCall))
	parallel(len(calls), 4, func(call int) {
		in := portable.ImportInput{ScopeID: s.scope, Items: calls[call]}
		for i, item := range fatal.Must(portable.Import.Call(ctx, s.owner, in)).Items {
			fatal.Require(item.Error == nil, "%s: %+v", typ, item.Error)
			ids[call*ticketsPerCall+i] = item.ID
		}
	})

	return ids
}

// compare measures a question in both stores, after they have agreed on the answer.
func (s *joinedStores) compare(ctx context.Context, p principal, q joinQuestion, d time.Duration, rounds int) {
	var answer reply
	report(q.label+", first run", "%.0f ms", timed(func() { answer = fatal.Must(p.askWhenLoaded(ctx, 0, q.route)) }))

	got := namesIn(answer)
	want := firstColumn(fatal.Must(s.session.SQL(ctx, q.sql)))
	fatal.Require(slices.Equal(got, want), "%s: Weir returns %v, and PostgreSQL %v", q.label, got, want)
	p.cluster.awaitIdle()

	var own, base sample.Sample
	for range rounds {
		own = append(own, p.repeat(ctx, 0, q.route, d)...)
		base = append(base, repeatSQL(ctx, s.session, q.sql, d)...)
	}

	reportLatencies(q.label, [2]string{"Weir", "PostgreSQL"}, own, base)
}

// namesIn returns the values of the groups, or the names of the items.
func namesIn(r reply) (names []string) {
	var answer struct {
		Items  []struct{ Data struct{ Name string } }
		Groups []objects.Group
	}
	fatal.Check(json.Unmarshal(r, &answer))

	for _, g := range answer.Groups {
		names = append(names, strings.Trim(string(g.Value), `"`))
	}

	for _, item := range answer.Items {
		names = append(names, item.Data.Name)
	}

	return names
}
