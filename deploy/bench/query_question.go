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
	"github.com/weir-store/weir/deploy/bench/fatal"
	"github.com/weir-store/weir/deploy/bench/sample"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/internal/tickets"
)

// question is a query of a caller in both stores. In SQL, the first column is the number of the ticket, or the group.
type question struct{ name, caller, target, sql string }

const (
	listTickets   = "/v1/objects?type=" + ticketType + "&limit=50&"
	selectTickets = "SELECT data->'number', id, owner_id, version, created_at, updated_at, data FROM tickets "
)

// chooseQuestions returns the questions in a list with commas, or all if it is empty.
func chooseQuestions(names string) (chosen []question) {
	all := []question{
		openTickets("small"), openTickets("medium"), openTickets("all"),
		{
			"count", "all", "/v1/objects/count?type=" + ticketType + "&group_by=data.status",
			"SELECT status || ' ' || count(*) FROM tickets GROUP BY status ORDER BY 1",
		},
		twoWords("search", 10, 30),         // 2 % of the tickets
		twoWords("search-rare", 100, 1000), // 0.007 %
		twoWords("search-common", 1, 2),    // 55 %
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

func openTickets(caller string) question {
	return question{
		caller, caller, listTickets + "order=-data.due&filter=" + url.QueryEscape(tickets.Open("web")),
		selectTickets + "WHERE project = 'web' AND status = 'open' ORDER BY due DESC, id LIMIT 50",
	}
}

// twoWords searches for the words with two ranks. Both stores put tickets with more of them in the title first, then newer ones.
func twoWords(name string, rank1, rank2 int) question {
	a, b := tickets.Word(rank1), tickets.Word(rank2)
	// \072 is a colon, which pgbench would take for a variable.
	const sql = `WHERE words @@ '%[1]s & %[2]s' ORDER BY (words @@ E'%[1]s\072A')::int + (words @@ E'%[2]s\072A')::int DESC, id DESC LIMIT 50`
	return question{name, "all", listTickets + "search=" + a + "+" + b, selectTickets + fmt.Sprintf(sql, a, b)}
}

// ask repeats a question while the node loads its cache, and returns the answer.
func (s *ticketStore) ask(ctx context.Context, node int, q question) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c := s.as(q.caller).connect(node)
	defer c.Close()
	for {
		answer, err := c.call(ctx, "GET "+q.target, "")
		loading := err != nil && strings.Contains(string(answer), string(fault.IndexNotReached))
		if !loading || !sleep.For(ctx, 10*time.Millisecond) {
			return answer, err
		}
	}
}

// rows asks the measured node, and returns what the first column in SQL contains.
func (s *ticketStore) rows(ctx context.Context, q question) (rows []string) {
	s.used = true
	var answer struct {
		Items  []struct{ Data struct{ Number json.Number } }
		Groups []struct {
			Value string
			Count int
		}
	}
	fatal.Check(json.Unmarshal(fatal.Must(s.ask(ctx, s.measured, q)), &answer))
	for _, g := range answer.Groups {
		rows = append(rows, fmt.Sprint(g.Value, " ", g.Count))
	}
	slices.Sort(rows)
	for _, item := range answer.Items {
		rows = append(rows, item.Data.Number.String())
	}
	return rows
}

// repeat sends a question to the measured node in a loop, at least once, and returns the latencies.
func (s *ticketStore) repeat(ctx context.Context, q question, d time.Duration) (latencies sample.Sample) {
	c := s.as(q.caller).connect(s.measured)
	defer c.Close()
	for end := time.Now().Add(d); len(latencies) == 0 || time.Now().Before(end); {
		latencies = append(latencies, timed(func() { fatal.Must(c.call(ctx, "GET "+q.target, "")) }))
	}
	return latencies
}

// warm fills the cache for a question, repeats it briefly, and returns the rows.
func (s *ticketStore) warm(ctx context.Context, q question) []string {
	rows := s.rows(ctx, q)
	s.repeat(ctx, q, 500*time.Millisecond)
	return rows
}
