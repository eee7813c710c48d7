package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/bench"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/bench/fatal"
)

// store is a cluster of one kind.
type store struct {
	urls      []string
	processes []int
	// token is the root key of a cluster of Weir.
	token string
	// prepared reports whether the keys or rows to read exist.
	prepared bool
}

// opener returns the function that creates each client of a run, which has a unique number.
type opener func(ctx context.Context, s *store, run uint64) func(client int) (load.Caller, error)

// runner measures a case once.
type runner func(ctx context.Context, s *store, p *plan, round, clients int) figures

// run is the runner for the load generator.
func (open opener) run(ctx context.Context, s *store, p *plan, round, clients int) figures {
	config := load.Config{Clients: clients, Warmup: p.warmup, Duration: p.duration, Processes: s.processes}
	r := fatal.Must(load.Run(ctx, config, open(ctx, s, uint64(round)<<32|uint64(clients))))
	return figures{r.PerSecond(), r.Milliseconds(50), r.Milliseconds(99), r.Milliseconds(99.9), r.ServersEach(), r.CostEach(), r.Failed(), r.First}
}

// testCase is a kind of call to one store.
type testCase struct {
	name, of, doc string
	write, extra  bool
	run           runner
	store         *store
}

func cases() []*testCase {
	return []*testCase{
		{name: "weir-create", of: "weir", doc: "audited object create", write: true, run: weir("object-create", false).run},
		{name: "before-create", of: "before", doc: "weir-create with the binary in WEIR_BEFORE", write: true, run: weir("object-create", false).run},
		{name: "etcd-put-json", of: "etcd", doc: "put of a new key through the JSON gateway", write: true, run: etcdJSON(putJSON).run},
		{name: "etcd-put-grpc", of: "etcd", doc: "put of a new key through etcd's own client, eight callers to a connection", write: true, run: opener(etcdGRPC).run},
		{name: "rqlite-insert", of: "rqlite", doc: "INSERT of a row, not queued", write: true, run: rqlite(insert).run},
		{name: "postgres-create", of: "postgres", doc: "INSERT with a version row and an audit trigger", write: true, run: pgbench("create.sql", "plain", "owner")},
		{name: "postgres-chain", of: "postgres", doc: "the same with a hash chain in the audit table", write: true, run: pgbench("create.sql", "chained", "owner")},
		{name: "weir-get", of: "weir", doc: "linearizable object get by a member", run: weir("object-get", true).run},
		{name: "before-get", of: "before", doc: "weir-get with the binary in WEIR_BEFORE", run: weir("object-get", true).run},
		{name: "weir-check", of: "weir", doc: "linearizable access check by a member", extra: true, run: weir("check", true).run},
		{name: "etcd-range-json", of: "etcd", doc: "linearizable range of one key through the JSON gateway", run: etcdJSON(rangeJSON).run},
		{name: "rqlite-read", of: "rqlite", doc: "SELECT of one row, level=linearizable", run: rqlite(query).run},
		{name: "postgres-get", of: "postgres", doc: "SELECT of one row by a member under row-level security, on the primary", run: pgbench("get.sql", "plain", "member")},
	}
}

// pairs are comparable cases of different stores.
var pairs = [][2]string{
	{"weir-create", "before-create"},
	{"weir-get", "before-get"},
	{"weir-check", "etcd-range-json"},
	{"weir-check", "rqlite-read"},
	{"weir-get", "rqlite-read"},
	{"weir-get", "etcd-range-json"},
	{"weir-create", "rqlite-insert"},
	{"weir-create", "etcd-put-grpc"},
	{"weir-create", "etcd-put-json"},
	{"weir-create", "postgres-create"},
	{"weir-create", "postgres-chain"},
	{"weir-get", "postgres-get"},
}

func listCases() string {
	var b strings.Builder
	for _, c := range cases() {
		fmt.Fprintf(&b, "%-16s %s\n", c.name, c.doc)
	}
	return strings.TrimRight(b.String(), "\n")
}

// All stores have the same amount of data and the same number of keys to read.
const (
	size    = 256 // bytes
	things  = 1000
	timeout = 30 * time.Second
)

// weir returns clients for a workload on the leader. It prepares the workload once for each leader.
func weir(workload string, member bool) opener {
	prepared := map[string]func(int) (load.Caller, error){}
	return func(ctx context.Context, s *store, _ uint64) func(int) (load.Caller, error) {
		leader := weirLeader(ctx, s)
		if prepared[leader] == nil {
			prepared[leader] = fatal.Must(bench.Prepare(ctx, &bench.Config{
				Workload: workload, Size: size, Objects: things, Seed: 1, Member: member, Token: s.token, Servers: []string{leader}, Timeout: timeout,
				Connect: func(token string) (op.Runner, error) { return client.New([]string{leader}, token) },
			})).Caller
		}
		return prepared[leader]
	}
}

func weirLeader(ctx context.Context, s *store) (url string) {
	status := fatal.Must(system.StatusQuery.Call(ctx, fatal.Must(client.New(s.urls, s.token)), system.StatusInput{}))
	for _, n := range status.Nodes {
		if n.ID == status.LeaderID {
			url = n.URL
		}
	}
	fatal.Require(url != "", "Weir has no leader")
	return url
}

// callKind sets the requests of a caller, and its check of the responses.
type callKind func(c *caller, s load.Server, run uint64, client int)

// overHTTP opens callers of the leader of a store, after create has stored the things to read.
func overHTTP(findLeader func(context.Context, *store) string, create func(ctx context.Context, url string), kind callKind) opener {
	return func(ctx context.Context, s *store, run uint64) func(int) (load.Caller, error) {
		leader := findLeader(ctx, s)
		if !s.prepared {
			create(ctx, leader)
			s.prepared = true
		}
		server := fatal.Must(load.ParseServer(leader, nil))
		return func(n int) (load.Caller, error) {
			c := &caller{Conn: load.NewConn(server, timeout), random: rand.New(rand.NewPCG(run, uint64(n)))}
			kind(c, server, run, n)
			return c, nil
		}
	}
}

// ask makes a call that is not measured, and decodes the response.
func ask(ctx context.Context, url, method, path, body string, into any) {
	server := fatal.Must(load.ParseServer(url, nil))
	conn := load.NewConn(server, timeout)
	defer conn.Close()
	r := fatal.Must(conn.Do(ctx, server.Request(method, path, jsonType, []byte(body))))
	fatal.Require(r.Status == http.StatusOK, "%s%s: status %d: %.200s", url, path, r.Status, r.Body)
	fatal.Check(json.Unmarshal(r.Body, into))
}

// caller sends requests and checks the responses.
type caller struct {
	*load.Conn
	random *rand.Rand
	// next returns the next request.
	next func() []byte
	// good checks the body of a successful response.
	good func(body []byte) bool
}

// Call implements load.Caller.
func (c *caller) Call(ctx context.Context) error {
	a, err := c.Do(ctx, c.next())
	if err != nil {
		return err
	}
	if a.Status != http.StatusOK || !c.good(a.Body) {
		return &load.Error{Code: fmt.Sprintf("status %d", a.Status), Detail: fmt.Sprintf("%.200s", a.Body)}
	}
	return nil
}

// part returns the part of a request that each call overwrites.
func part(request, text []byte) []byte {
	at := bytes.LastIndex(request, text)
	fatal.Require(at >= 0, "the request does not contain all of its parts")
	return request[at : at+len(text)]
}
