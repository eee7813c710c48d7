package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/internal/tickets"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

// question is a query of a caller in both stores. In SQL, the first column is the number of the ticket, or the group.
type question struct {
	name, caller, target, sql string
	// scoped adds the scope_id of askedScope to the target.
	scoped bool
}

const (
	listTickets   = "/v1/objects?type=" + ticketType + "&limit=50&"
	countTickets  = "/v1/objects/count?type=" + ticketType + "&group_by=data.status"
	selectTickets = "SELECT data->'number', id, owner_id, version, created_at, updated_at, data FROM tickets "
	// askedScope begins with the ticket that has the number smallTickets.
	askedScope = 1
)

const questionsHelp = `questions of the phases start, latency and postgres, with commas (default: all of them)
small, medium, all  the first 50 open tickets of a project by a field, for callers that read 100, 10,000 and all tickets
path                50 tickets by a field that no question above uses; this and the following are for the caller all
first               the first 50 by a field, without a filter
one                 one ticket by a field
newest              the newest 50
all-scope, first-scope, one-scope, newest-scope
                    the same with scope_id
count, sum          the number of tickets by status, and also the sum of a field
search, search-rare, search-common
                    two words that 2 %, 0.007 % and 55 % of the tickets have`

// chooseQuestions returns the questions in a list with commas, or all if it is empty.
func chooseQuestions(names string) (chosen []question) {
	one := listOf("one", "filter="+url.QueryEscape(fmt.Sprint("data.number = ", smallTickets)), fmt.Sprint("number = ", smallTickets), "id")
	newest := listOf("newest", "order=-created_at", "true", "id DESC")
	all := []question{
		openTickets("small"), openTickets("medium"), openTickets("all"),
		listOf("path", "filter="+url.QueryEscape("data.assignee = 'user7'"), "assignee = 'user7'", "id"),
		firstByField(), one, newest,
		inScope(openTickets("all")), inScope(firstByField()), inScope(one), inScope(newest),
		{name: "count", caller: "all", target: countTickets, sql: "SELECT status || ' ' || count(*) FROM tickets GROUP BY status ORDER BY 1"},
		{
			name: "sum", caller: "all", target: countTickets + "&sum=data.estimate",
			sql: "SELECT status || ' ' || count(*) || ' ' || sum(estimate) FROM tickets GROUP BY status ORDER BY 1",
		},
		twoWords("search", 10, 30), twoWords("search-rare", 100, 1000), twoWords("search-common", 1, 2),
	}
	if names == "" {
		return all
	}
	for name := range strings.SplitSeq(names, ",") {
		i := slices.IndexFunc(all, func(q question) bool { return q.name == name })
		fatal.Require(i >= 0, "unknown question %q; see --help", name)
		chosen = append(chosen, all[i])
	}
	return chosen
}

// listOf returns a question of the caller all for 50 tickets. The condition and the order are in SQL.
func listOf(name, parameters, condition, order string) question {
	return question{name: name, caller: "all", target: listTickets + parameters, sql: selectTickets + "WHERE " + condition + " ORDER BY " + order + " LIMIT 50"}
}

func openTickets(caller string) question {
	q := listOf(caller, "order=-data.due&filter="+url.QueryEscape(tickets.Open("web")), "project = 'web' AND status = 'open'", "due DESC, id")
	q.caller = caller
	return q
}

func firstByField() question { return listOf("first", "order=-data.due", "true", "due DESC, id") }

// inScope restricts a question to askedScope.
func inScope(q question) question {
	q.name, q.scoped = q.name+"-scope", true
	q.sql = strings.Replace(q.sql, "WHERE", fmt.Sprintf("WHERE scope_id = %d AND", askedScope), 1)
	return q
}

func (q question) isSearch() bool { return strings.Contains(q.target, "&search=") }

// route returns the request for a question.
func (s *ticketStore) route(q question) string {
	if q.scoped {
		return "GET " + q.target + "&scope_id=" + s.ScopeIDs[askedScope]
	}
	return "GET " + q.target
}

// twoWords searches for the words with two ranks. Both stores put tickets with more of them in the title first, then newer ones.
func twoWords(name string, rank1, rank2 int) question {
	a, b := tickets.Word(rank1), tickets.Word(rank2)
	// \072 is a colon, which pgbench would take for a variable.
	const order = `(words @@ E'%s\072A')::int + (words @@ E'%s\072A')::int DESC, id DESC`
	return listOf(name, "search="+a+"+"+b, fmt.Sprintf("words @@ '%s & %s'", a, b), fmt.Sprintf(order, a, b))
}

// ask returns the answer of a node to a question.
func (s *ticketStore) ask(ctx context.Context, node int, q question) (reply, error) {
	return s.as(q.caller).askWhenLoaded(ctx, node, s.route(q))
}

// askWhenLoaded repeats a query while a node loads its cache.
func (p principal) askWhenLoaded(ctx context.Context, node int, route string) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	c := p.connect(node)
	defer c.Close()

	for {
		answer, err := c.call(ctx, route, "")
		loading := err != nil && strings.Contains(string(answer), string(fault.IndexNotReached))
		if !loading || !sleep.For(ctx, 10*time.Millisecond) {
			return answer, err
		}
	}
}

// rows asks the measured node, and returns the rows of its answer.
func (s *ticketStore) rows(ctx context.Context, q question) []string {
	s.used = true
	return rowsOf(fatal.Must(s.ask(ctx, s.measured, q)))
}

// rowsOf returns the values of the first column in SQL.
func rowsOf(r reply) (rows []string) {
	var answer struct {
		Items  []struct{ Data struct{ Number json.Number } }
		Groups []struct {
			Value string
			Count int
			Sum   map[string]json.Number
		}
	}
	fatal.Check(json.Unmarshal(r, &answer))
	for _, g := range answer.Groups {
		rows = append(rows, strings.TrimSpace(fmt.Sprintf("%s %d %s", g.Value, g.Count, g.Sum["data.estimate"])))
	}
	slices.Sort(rows)
	for _, item := range answer.Items {
		rows = append(rows, item.Data.Number.String())
	}
	return rows
}

// repeat sends a question to the measured node in a loop.
func (s *ticketStore) repeat(ctx context.Context, q question, d time.Duration) sample.Sample {
	return s.as(q.caller).repeat(ctx, s.measured, s.route(q), d)
}

// repeat sends a query to a node in a loop, at least once, and returns the latencies.
func (p principal) repeat(ctx context.Context, node int, route string, d time.Duration) (latencies sample.Sample) {
	c := p.connect(node)
	defer c.Close()

	for end := time.Now().Add(d); len(latencies) == 0 || time.Now().Before(end); {
		latencies = append(latencies, timed(func() { fatal.Must(c.call(ctx, route, "")) }))
	}

	return latencies
}

// warm fills the cache for a question, repeats it briefly, and returns the rows.
func (s *ticketStore) warm(ctx context.Context, q question) []string {
	rows := s.rows(ctx, q)
	s.repeat(ctx, q, 500*time.Millisecond)
	return rows
}
