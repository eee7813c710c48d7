package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/internal/tickets"
	"github.com/weir-store/weir/transport/wire"
)

// question is a query of a caller in both stores. In SQL, the first column is the number of the ticket, or the group.
type question struct{ name, caller, target, sql string }

const (
	list    = "/v1/objects?type=" + ticketType + "&limit=50&"
	columns = "SELECT data->'number', id, owner_id, version, created_at, updated_at, data FROM tickets "
)

var (
	small, medium, all = openTickets("small"), openTickets("medium"), openTickets("all")

	questions = []question{
		small, medium, all,
		{
			"count", "all", "/v1/objects/count?type=" + ticketType + "&group_by=data.status",
			"SELECT status || ' ' || count(*) FROM tickets GROUP BY status ORDER BY 1",
		},
		twoWords("search", 10, 30),         // 2 % of the tickets
		twoWords("search-rare", 100, 1000), // 0.007 %
		twoWords("search-common", 1, 2),    // 55 %
	}
)

func openTickets(caller string) question {
	return question{
		caller, caller, list + "order=-data.due&filter=" + url.QueryEscape(tickets.Open("web")),
		columns + "WHERE project = 'web' AND status = 'open' ORDER BY due DESC, id LIMIT 50",
	}
}

// twoWords searches for the words with two ranks. Both stores put tickets with more of them in the title first, then newer ones.
func twoWords(name string, rank1, rank2 int) question {
	a, b := tickets.Word(rank1), tickets.Word(rank2)
	// \072 is a colon, which pgbench would take for a variable.
	const sql = `WHERE words @@ '%[1]s & %[2]s' ORDER BY (words @@ E'%[1]s\072A')::int + (words @@ E'%[2]s\072A')::int DESC, id DESC LIMIT 50`
	return question{name, "all", list + "search=" + a + "+" + b, columns + fmt.Sprintf(sql, a, b)}
}

// sender repeats requests on one connection, without retries.
type sender struct {
	*load.Conn
	next func() []byte
	// body is the last answer.
	body []byte
}

// Call implements load.Caller.
func (s *sender) Call(ctx context.Context) error {
	r, err := s.Do(ctx, s.next())
	s.body = r.Body
	if err == nil && r.Status/100 != 2 {
		f := wire.ReadProblem(r.Status, nil, r.Body)
		return &load.Error{Code: string(f.Code), Detail: f.Detail}
	}
	return err
}

// connect returns a sender of GET requests, or of POST requests if there are bodies.
func (c *cluster) connect(node int, token, target string, body func() []byte) (*sender, error) {
	server, err := load.ParseServer(c.nodes[node].URL, nil)
	fields := []load.Field{{Name: "Authorization", Value: "Bearer " + token}}
	request := server.Request(http.MethodGet, target, fields, nil)
	s := &sender{Conn: load.NewConn(server, time.Minute), next: func() []byte { return request }}
	if body != nil {
		fields = append(fields, load.Field{Name: "Content-Type", Value: wire.JSONType})
		s.next = func() []byte { return server.Request(http.MethodPost, target, fields, body()) }
	}
	return s, err
}

// ask repeats a question while the node loads its cache, and returns the answer.
func (c *cluster) ask(ctx context.Context, node int, q question) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	s, err := c.connect(node, c.Tokens[q.caller], q.target, nil)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	for {
		err := s.Call(ctx)
		if failed, ok := errors.AsType[*load.Error](err); !ok || failed.Code != string(fault.IndexNotReached) || !sleep.For(ctx, 10*time.Millisecond) {
			return s.body, err
		}
	}
}

// rows asks the measured node, and returns what the first column in SQL contains.
func (c *cluster) rows(ctx context.Context, q question) (rows []string, _ error) {
	c.used = true
	body, err := c.ask(ctx, c.measured, q)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", q.name, err)
	}
	var answer struct {
		Items  []struct{ Data struct{ Number json.Number } }
		Groups []struct {
			Value string
			Count int
		}
	}
	err = json.Unmarshal(body, &answer)
	for _, g := range answer.Groups {
		rows = append(rows, fmt.Sprint(g.Value, " ", g.Count))
	}
	slices.Sort(rows)
	for _, item := range answer.Items {
		rows = append(rows, item.Data.Number.String())
	}
	return rows, err
}

// latencies are the durations of calls in milliseconds.
type latencies []float64

// at returns a percentile by the nearest rank.
func (l latencies) at(percent int) float64 {
	return slices.Sorted(slices.Values(l))[(len(l)*percent+99)/100-1]
}

func (l latencies) String() string {
	return fmt.Sprintf("p50 %8.2f ms, p99 %8.2f ms, %6d calls", l.at(50), l.at(99), len(l))
}

// ratio describes l in multiples of base.
func (l latencies) ratio(base latencies) string {
	return fmt.Sprintf("p50 %.2f, p99 %.2f", l.at(50)/base.at(50), l.at(99)/base.at(99))
}

// repeat sends a question to the measured node in a loop, at least once.
func (c *cluster) repeat(ctx context.Context, q question, d time.Duration) (l latencies, _ error) {
	s, err := c.connect(c.measured, c.Tokens[q.caller], q.target, nil)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	for end := time.Now().Add(d); len(l) == 0 || time.Now().Before(end); {
		began := time.Now()
		if err := s.Call(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", q.name, err)
		}
		l = append(l, time.Since(began).Seconds()*1000)
	}
	return l, nil
}

// warm fills the cache for a question, repeats it briefly, and returns the rows.
func (c *cluster) warm(ctx context.Context, q question) ([]string, error) {
	rows, err := c.rows(ctx, q)
	if err == nil {
		_, err = c.repeat(ctx, q, 500*time.Millisecond)
	}
	return rows, err
}

// inTurn measures two things alternately, so that other load affects both alike.
func (b *bench) inTurn(first, second func() (latencies, error)) (results [2]latencies, _ error) {
	for range b.rounds {
		for i, measure := range []func() (latencies, error){first, second} {
			l, err := measure()
			if err != nil {
				return results, err
			}
			results[i] = append(results[i], l...)
		}
	}
	return results, nil
}
