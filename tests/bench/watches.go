package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

// watchLoad is a node on which each of many members of a scope watches the ideas with a number of its own.
type watchLoad struct {
	// judgesEvents makes the watches follow the events of the scope, as the clients of earlier releases do.
	judgesEvents bool

	cluster *cluster
	scope   string
	// turns limits the concurrent lists, so that none reaches its timeout.
	turns chan struct{}
	// queries counts the lists of the watches, and running those without an answer.
	queries, running atomic.Int64
}

func watches(ctx context.Context) {
	count := countFlag("watches", 1000, 1, "number of watches, each with a user and a stream of its own")
	writes := countFlag("writes", 21, 1, "number of writes of each kind")
	events := flag.Bool("events", false, "judge the events of the scope, as the clients of earlier releases do")
	parseFlags()

	(&watchLoad{judgesEvents: *events}).measure(ctx, *count, *writes)
}

func (l *watchLoad) measure(ctx context.Context, count, writes int) {
	o := nemesis.Options{Nodes: 1}
	if count > 1000 { // earlier programs lack the setting
		o.Env = []string{fmt.Sprint("WEIR_MAX_STREAMS=", count)}
	}

	l.cluster = launch(o)
	l.turns = make(chan struct{}, 8)

	ctx, closeStreams := context.WithCancel(ctx)
	defer closeStreams()

	owner := l.cluster.root
	l.scope = owner.call("POST /v1/scopes", `{"name":"board"}`).text("id")
	hidden := owner.call("POST /v1/scopes", `{"name":"other"}`).text("id")
	create := func(typ string, n int, scope string) string {
		if scope != "" {
			scope = fmt.Sprintf(`,"scope_id":%q`, scope)
		}

		return owner.call("POST /v1/objects", `{"type":%q,"data":{"n":%d}%s}`, typ, n, scope).text("id")
	}

	outside := create("idea", -1, l.scope)
	parallel(count, 8, func(n int) { create("idea", n, l.scope) })
	parallel(count, 8, func(n int) { l.start(ctx, n) })
	time.Sleep(3 * time.Second)

	for _, kind := range []struct {
		name  string
		write func(i int)
	}{
		{"no write", func(int) {}},
		{"another type in the scope", func(i int) { create("memo", i, l.scope) }},
		{"another scope", func(i int) { create("idea", i, hidden) }},
		{"another owner", func(i int) { create("idea", i, "") }},
		{"outside of all filters", func(i int) { owner.call("PUT /v1/objects/"+outside, `{"data":{"n":%d}}`, -2-i) }},
		{"in one filter", func(i int) { create("idea", i, l.scope) }},
	} {
		l.report(kind.name, writes, kind.write)
		if !l.judgesEvents {
			l.reportSeries(kind.name, writes, 10*writes, kind.write)
		}
	}
}

// report prints the CPU time and the queries from a write until the node is idle again.
func (l *watchLoad) report(kind string, writes int, write func(i int)) {
	pid := l.cluster.PIDs()[0]
	queries := l.queries.Load()

	var cpu sample.Sample
	for i := range writes {
		before := cpuMilliseconds(pid)
		write(i)
		time.Sleep(250 * time.Millisecond)

		for l.running.Load() > 0 {
			time.Sleep(250 * time.Millisecond)
		}

		cpu = append(cpu, cpuMilliseconds(pid)-before)
	}

	slices.Sort(cpu)
	report(kind, "%.1f ms of CPU (median; at most %.1f), %.1f queries", cpu[writes/2], cpu[writes-1],
		float64(l.queries.Load()-queries)/float64(writes))
}

// reportSeries prints the CPU time for each write of a series, whose pauses are just long enough for a round of the
// monitor. Unlike a single write, it does not find the caches of the processor cold.
func (l *watchLoad) reportSeries(kind string, first, writes int, write func(i int)) {
	pid := l.cluster.PIDs()[0]
	before := cpuMilliseconds(pid)

	for i := range writes {
		write(first + i)
		time.Sleep(15 * time.Millisecond)
	}

	report(kind+", in a series", "%.1f ms of CPU (mean)", (cpuMilliseconds(pid)-before)/float64(writes))
}

// cpuMilliseconds returns the CPU time of the threads of a process. load.CPUTime counts in steps of 10 ms.
func cpuMilliseconds(pid int) (sum float64) {
	for _, file := range fatal.Must(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))) {
		var nanoseconds float64
		fatal.Must(fmt.Sscan(string(fatal.Must(os.ReadFile(file))), &nanoseconds))
		sum += nanoseconds / 1e6
	}

	return sum
}

// start starts the watch of a new member. Every second one also has included objects and referrers.
func (l *watchLoad) start(ctx context.Context, n int) {
	user := l.cluster.newUser()
	l.cluster.root.call("POST /v1/scopes/"+l.scope+"/members", `{"principal_id":%q,"role":"viewer"}`, user.id)

	query := url.Values{"type": {"idea"}, "scope_id": {l.scope}, "filter": {fmt.Sprint("data.n = ", n)}}
	list := fmt.Sprintf(`"type":"idea","scope_id":%q,"filter":%q`, l.scope, query.Get("filter"))
	if n%2 == 1 {
		query.Set("expand", "data.author")
		query.Set("referrers", "vote:data.idea")
		list += `,"expand":"data.author","referrers":"vote:data.idea"`
	}

	parameters := url.Values{"lists": {"[{" + list + "}]"}}
	concerns := `"lists.changed"`
	if l.judgesEvents {
		parameters = url.Values{"type": {"object.*,projection.*"}, "scope_id": {l.scope}, "access_changes": {"true"}}
		concerns = `"target_type":"idea"`
	}

	body := fatal.Must(user.open(ctx, "GET /v1/events/stream?"+parameters.Encode(), nil))
	due := make(chan struct{}, 1)
	go l.follow(body, concerns, due)
	go func() {
		for range due {
			l.queries.Add(1)
			l.running.Add(1)
			l.turns <- struct{}{}
			user.get("/v1/objects?" + query.Encode())
			<-l.turns
			l.running.Add(-1)
		}
	}()
}

// follow signals the events after which a client lists again.
func (l *watchLoad) follow(body io.ReadCloser, concerns string, due chan<- struct{}) {
	defer close(due)
	defer body.Close() //nolint:errcheck // it was only read

	for lines := bufio.NewScanner(body); lines.Scan(); {
		if strings.Contains(lines.Text(), concerns) || strings.Contains(lines.Text(), `"projection.`) {
			select {
			case due <- struct{}{}:
			default:
			}
		}
	}
}
