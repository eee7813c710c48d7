package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"

	"github.com/weir-store/weir/cmd/weir/bench"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/bench/fatal"
)

func rqliteLeader(ctx context.Context, s *store) (leader string) {
	var nodes map[string]struct {
		URL    string `json:"api_addr"`
		Leader bool
	}
	ask(ctx, s.urls[0], http.MethodGet, "/nodes", "", &nodes)
	for _, n := range nodes {
		if n.Leader {
			leader = n.URL
		}
	}
	fatal.Require(leader != "", "rqlite has no leader")
	return leader
}

// rqlite returns clients for the leader.
func rqlite(kind callKind) opener { return overHTTP(rqliteLeader, rqliteThings, kind) }

// rqliteThings creates the table and the rows for reads.
func rqliteThings(ctx context.Context, url string) {
	var b strings.Builder
	b.WriteString(`[["CREATE TABLE thing (id TEXT PRIMARY KEY, data TEXT NOT NULL)"]`)
	value := make([]byte, size)
	for i := range things {
		bench.Fill(value, rand.New(rand.NewPCG(1, uint64(i))))
		fmt.Fprintf(&b, `,["INSERT INTO thing (id, data) VALUES (?, ?)","%s","%s"]`, readKey(i), value)
	}
	b.WriteString("]")
	var answer struct{ Results []struct{ Error string } }
	ask(ctx, url, http.MethodPost, "/db/execute?transaction", b.String(), &answer)
	for _, r := range answer.Results {
		fatal.Require(r.Error == "", "rqlite: %s", r.Error)
	}
}

func insert(c *caller, s load.Server, run uint64, client int) {
	key, value := putKey(run, client, 0), bytes.Repeat([]byte{'~'}, size)
	body := fmt.Appendf(nil, `[["INSERT INTO thing (id, data) VALUES (?, ?)","%s","%s"]]`, key, value)
	request := s.Request("POST", "/db/execute", jsonType, body)
	keys, values := part(request, key), part(request, value)
	n := 0
	c.next = func() []byte {
		n++
		copy(keys, putKey(run, client, n))
		bench.Fill(values, c.random)
		return request
	}
	c.good = func(body []byte) bool { return !bytes.Contains(body, []byte(`"error"`)) }
}

func query(c *caller, s load.Server, _ uint64, _ int) {
	requests := make([][]byte, things)
	for i := range requests {
		requests[i] = s.Request("POST", "/db/query?level=linearizable", jsonType, fmt.Appendf(nil, `[["SELECT data FROM thing WHERE id = ?","%s"]]`, readKey(i)))
	}
	c.next = func() []byte { return requests[c.random.IntN(things)] }
	c.good = func(body []byte) bool { return bytes.Contains(body, []byte(`"values":[[`)) }
}
