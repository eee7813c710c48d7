package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/deploy/bench/fatal"
	"github.com/weir-store/weir/deploy/bench/sample"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/internal/tickets"
)

const phasesHelp = `phases, with commas, which run in the given order
load      only loads the tickets, which other phases also do if they are missing
start     the first answer to each question after a start of all nodes, and the memory of the cache
latency   p50 and p99 of each question, with one client
postgres  the same in turn with PostgreSQL, which is loaded if necessary; it requires query.sh
alone     the caller small, in turn with a cluster that has only the 100 tickets of this caller
rolling   failed queries of the Go client while each node restarts
paths     the caller small, while the caller all queries new paths in a loop
creates   creates per second without queries, and under ten queries per second; no caller above reads the new tickets
hold      keeps the nodes running until an interrupt; the tokens are in weir.json
`

const questionsHelp = `questions of the phases start, latency and postgres, with commas: small, medium, all, count, search, search-rare, search-common
The callers small, medium and all read 100, 10,000 and all tickets through memberships in scopes. (default: all questions)`

// queryBench has the settings and the cluster of the measurement query.
type queryBench struct {
	*ticketStore
	duration    time.Duration
	rounds      int
	questions   []question
	postgresURL string
}

func query(ctx context.Context) {
	d := secondsFlag("seconds", 5*time.Second, "length of each measurement")
	rounds := countFlag("rounds", 2, 1, "number of rounds where two things are compared")
	ticketCount, scopes := countFlag("tickets", 1_000_000, 1000, "number of tickets"), countFlag("scopes", 1000, 2+mediumScopes, "number of scopes")
	through := flag.String("through", "leader", "the node that is measured: leader or follower")
	keep := flag.String("keep", "", "a directory whose data stay for later runs, which ignore --tickets and --scopes")
	url := flag.String("postgres", "", "URL of the server for the phase postgres; query.sh sets it")
	selected, asked := flag.String("phases", "start,latency,alone,rolling,paths,creates", phasesHelp), flag.String("questions", "", questionsHelp)
	parseFlags()
	b := &queryBench{duration: *d, rounds: *rounds, questions: chooseQuestions(*asked), postgresURL: *url}
	phases := map[string]func(context.Context) error{
		"load": func(context.Context) error { return nil }, "start": b.firstAnswers, "latency": b.latencies, "postgres": b.comparePostgres,
		"alone": b.compareAlone, "rolling": b.rollingRestart, "paths": b.newPaths, "creates": b.creates, "hold": func(context.Context) error { select {} },
	}
	names := strings.Split(*selected, ",")
	for _, name := range names {
		fatal.Require(phases[name] != nil, "unknown phase %q; see --help", name)
		fatal.Require(name != "postgres" || *url != "", "the phase postgres needs a server; run deploy/bench/query.sh")
	}
	measured := slices.Index([]string{"leader", "follower"}, *through)
	fatal.Require(measured >= 0, "--through must be leader or follower")
	if *keep == "" {
		*keep = newFolder()
	}
	fatal.Check(os.MkdirAll(*keep, 0o755))
	b.ticketStore = openTicketStore(ctx, *keep, layout{Tickets: *ticketCount, Scopes: *scopes}, measured)
	fmt.Printf("%d tickets in %d scopes; the caller medium reads %d; queries go to the %s\n", b.Tickets, b.Scopes, b.medium(), *through)
	fmt.Printf("its API is at %s, and its profiles at http://%s/debug/pprof/\n", b.Nodes()[measured], b.profiles)
	// A phase returns an error for wrong answers. The next one still runs, since a start is expensive.
	var failed error
	for _, name := range names {
		fmt.Printf("\n== %s\n", name)
		if err := phases[name](ctx); err != nil {
			failed = errors.Join(failed, fmt.Errorf("phase %s: %w", name, err))
		}
	}
	fatal.Check(failed)
}

// firstAnswers asks each question once. Later questions use what earlier ones have loaded.
func (b *queryBench) firstAnswers(ctx context.Context) error {
	b.emptyCaches(ctx)
	report("before", "%s", b.cacheMemory())
	for _, q := range b.questions {
		var rows []string
		took := timed(func() { rows = b.rows(ctx, q) })
		report(q.name, "first answer %.1f ms, %d rows; %s", took, len(rows), b.cacheMemory())
	}
	return nil
}

func (b *queryBench) latencies(ctx context.Context) error {
	for _, q := range b.questions {
		rows := b.warm(ctx, q)
		report(q.name, "%s, %d rows", b.repeat(ctx, q, b.duration).Latency(), len(rows))
	}
	return nil
}

// compareLatencies measures two things alternately, and prints the latencies of all rounds together.
func (b *queryBench) compareLatencies(label string, names [2]string, first, second func() sample.Sample) {
	var own, base sample.Sample
	for range b.rounds {
		own = append(own, first()...)
		base = append(base, second()...)
	}
	report(label, "ratio p50 %.2f, p99 %.2f", own.At(50)/base.At(50), own.At(99)/base.At(99))
	report("  "+names[0], "%s", own.Latency())
	report("  "+names[1], "%s", base.Latency())
}

// compareAlone measures what the tickets of others cost the caller small.
func (b *queryBench) compareAlone(ctx context.Context) error {
	alone := openTicketStore(ctx, newFolder(), layout{Tickets: smallTickets, Scopes: 1}, b.measured)
	defer func() { fatal.Check(alone.stop()) }()
	q := openTickets("small")
	if want, got := alone.warm(ctx, q), b.warm(ctx, q); !slices.Equal(got, want) {
		return fmt.Errorf("the caller gets the tickets %v alone, and %v among others", want, got)
	}
	b.compareLatencies(q.name, [2]string{"among others", "alone"},
		func() sample.Sample { return b.repeat(ctx, q, b.duration) },
		func() sample.Sample { return alone.repeat(ctx, q, b.duration) })
	return nil
}

// newPaths measures the caller small while another caller makes the same node load columns.
func (b *queryBench) newPaths(ctx context.Context) error {
	b.warm(ctx, openTickets("small"))
	b.warm(ctx, openTickets("all"))
	paths := 0
	stop := background(1, func(ctx context.Context, _ int) error {
		paths++
		_, err := b.ask(ctx, b.measured, question{caller: "all", target: fmt.Sprintf("%sfilter=data.p%d%%3D1", listTickets, time.Now().UnixNano())})
		return err
	})
	latencies := b.repeat(ctx, openTickets("small"), time.Duration(b.rounds)*b.duration)
	stop()
	report(fmt.Sprintf("small during %d new paths", paths), "%s; %s", latencies.Latency(), b.cacheMemory())
	return nil
}

// rollingRestart runs a client for each caller and node. Each has all nodes as servers.
func (b *queryBench) rollingRestart(ctx context.Context) error {
	// The pauses between queries leave a starting node the CPU that its own machine would have.
	pauses := map[string]time.Duration{"small": 100 * time.Millisecond, "medium": 300 * time.Millisecond, "all": time.Second}
	b.used = true
	urls := b.Nodes()
	parallel(len(urls), len(urls), func(node int) { fatal.Must(b.ask(ctx, node, openTickets("all"))) })
	var clients []*client.Client
	for _, caller := range ticketCallers {
		for node := range urls {
			clients = append(clients, fatal.Must(client.New(slices.Concat(urls[node:], urls[:node]), b.Tokens[caller])))
		}
	}
	var mu sync.Mutex // guards answered and failed
	answered, failed := map[string]sample.Sample{}, []error(nil)
	in := objects.ListInput{Type: ticketType, Order: "-data.due", Where: objects.Where{Filter: tickets.Open("web")}}
	stop := background(len(clients), func(running context.Context, i int) error {
		caller, began := ticketCallers[i/len(urls)], time.Now()
		page, err := objects.List.Call(ctx, clients[i], in)
		if err == nil && len(page.Items) == 0 {
			err = errors.New("no tickets")
		}
		mu.Lock()
		answered[caller] = append(answered[caller], sample.Milliseconds(time.Since(began)))
		if err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", caller, err))
		}
		mu.Unlock()
		sleep.For(running, pauses[caller])
		return nil
	})
	time.Sleep(time.Second)
	for node := range urls {
		report(b.Name(node), "stopped in %.0f ms, and was ready after %.0f ms", timed(func() { fatal.Check(b.Stop(node)) }), timed(func() { b.resume(node) }))
	}
	time.Sleep(time.Second)
	stop()
	for _, caller := range ticketCallers {
		report(caller, "%s", answered[caller].Latency())
	}
	report("failed queries", "%d", len(failed))
	b.settle(ctx)
	return errors.Join(failed[:min(len(failed), 3)]...)
}

// creates compares the rates of creates without and with queries, in turn, because flushes and compactions change both. The creator
// also reads the tickets of the caller medium, so its queries follow all creates.
func (b *queryBench) creates(ctx context.Context) error {
	b.Tokens["creator"] = b.addUser("medium")
	q := openTickets("creator")
	rate := func() float64 {
		config := load.Config{Clients: 64, Warmup: max(time.Second, b.duration/3), Duration: b.duration}
		r := b.as(q.caller).drive(config, requests(func(n int) (string, string) {
			return createObject, fmt.Sprintf(`{"type":%q,"data":%s}`, ticketType, ticket(b.Tickets+n))
		}))
		fatal.Check(r.First)
		return r.PerSecond()
	}
	underQueries := func() float64 {
		b.warm(ctx, q)
		var queries sample.Sample
		began, tick := time.Now(), time.Tick(100*time.Millisecond)
		stop := background(1, func(context.Context, int) error {
			queries = append(queries, b.repeat(ctx, q, 0)...)
			<-tick
			return nil
		})
		creates := rate()
		stop()
		report(fmt.Sprintf("under %.1f queries/s", float64(len(queries))/time.Since(began).Seconds()), "%.0f creates/s; queries %s", creates, queries.Latency())
		return creates
	}
	rate() // new processes are slower
	s := inTurn(b.rounds, rate, underQueries)
	report("relative to no queries", "%s", s[1].Over(s[0]).Range())
	return nil
}
