package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/internal/tickets"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

const phasesHelp = `phases, with commas, which run in the given order
load      only loads the tickets, which other phases also do if they are missing
start     the first answer to each question after a start of all nodes, and the memory of columns and words
latency   p50 and p99 of each question, with one client
postgres  the same in turn with PostgreSQL; it requires query.sh
pages     all pages by a field and all plain pages; with query.sh also in PostgreSQL
purge     the query after a purge, and its usual time
growth    the load, the memory and ordered pages, relative to a cluster with a tenth of the tickets
alone     the caller small, in turn with a cluster that has only the 100 tickets of this caller
rolling   failed queries of the Go client while each node restarts
paths     the caller small, while the caller all queries new paths in a loop
creates   creates per second without queries, and under ten queries per second; no caller above reads the new tickets
hold      keeps the nodes running until an interrupt; the tokens are in weir.json
`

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
	content := flag.String("content", "sealed", "how the tickets are stored: sealed or plain")
	keep := flag.String("keep", "", "a directory whose data stay for later runs, which ignore --tickets, --scopes and --content")
	url := flag.String("postgres", "", "URL of the server for the comparisons; query.sh sets it")
	selected, asked := flag.String("phases", "start,latency,pages,purge,growth,alone,rolling,paths,creates", phasesHelp), flag.String("questions", "", questionsHelp)
	parseFlags()
	b := &queryBench{duration: *d, rounds: *rounds, questions: chooseQuestions(*asked), postgresURL: *url}
	phases := map[string]func(context.Context) error{
		"load": b.loadBoth, "start": b.firstAnswers, "latency": b.latencies, "postgres": b.comparePostgres,
		"pages": b.allPages, "purge": b.afterPurges, "growth": b.growth, "alone": b.compareAlone, "rolling": b.rollingRestart,
		"paths": b.newPaths, "creates": b.creates, "hold": func(context.Context) error { select {} },
	}

	names := strings.Split(*selected, ",")
	for _, name := range names {
		fatal.Require(phases[name] != nil, "unknown phase %q; see --help", name)
		fatal.Require(name != "postgres" || *url != "", "the phase postgres needs a server; run tests/bench/query.sh")
	}

	measured := slices.Index([]string{"leader", "follower"}, *through)
	fatal.Require(measured >= 0, "--through must be leader or follower")
	fatal.Require(*content == "sealed" || *content == "plain", "--content must be sealed or plain")
	if *keep == "" {
		*keep = newFolder()
	}

	b.ticketStore = openTicketStore(ctx, *keep, layout{Tickets: *ticketCount, Scopes: *scopes, Sealed: *content == "sealed"}, measured)
	fmt.Printf("%d tickets in %d scopes, sealed: %t; the caller medium reads %d; queries go to the %s\n", b.Tickets, b.Scopes, b.Sealed, b.medium(), *through)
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

// loadBoth loads PostgreSQL, if there is a server. The nodes have their tickets before any phase.
func (b *queryBench) loadBoth(ctx context.Context) error {
	if b.postgresURL != "" {
		b.loadPostgres(ctx)
	}
	return nil
}

// firstAnswers asks each question once. Later questions use what earlier ones have loaded, so a search is also asked after a start of its own.
func (b *queryBench) firstAnswers(ctx context.Context) error {
	b.emptyCaches(ctx)
	report("before", "%s", b.cacheMemory())
	var words float64
	for _, q := range b.questions {
		before := b.cacheMiB()
		b.firstAnswer(ctx, q.name, q)
		if q.isSearch() {
			words += b.cacheMiB() - before
		}
	}
	report("memory", "columns %.1f MiB; searches have added %.1f MiB", b.cacheMiB()-words, words)
	if i := slices.IndexFunc(b.questions, question.isSearch); i > 0 {
		b.emptyCaches(ctx)
		b.firstAnswer(ctx, b.questions[i].name+" after a start", b.questions[i])
	}
	return nil
}

// firstAnswer prints and returns the milliseconds until the measured node answers a question.
func (s *ticketStore) firstAnswer(ctx context.Context, label string, q question) float64 {
	var rows []string
	took := timed(func() { rows = s.rows(ctx, q) })
	report(label, "first answer %.1f ms, %d rows; %s", took, len(rows), s.cacheMemory())
	return took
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
	reportLatencies(label, names, own, base)
}

func reportLatencies(label string, names [2]string, own, base sample.Sample) {
	report(label, "ratio p50 %.2f, p99 %.2f", own.At(50)/base.At(50), own.At(99)/base.At(99))
	report("  "+names[0], "%s", own.Latency())
	report("  "+names[1], "%s", base.Latency())
}

// compareAlone measures what the tickets of others cost the caller small.
func (b *queryBench) compareAlone(ctx context.Context) error {
	alone := openTicketStore(ctx, newFolder(), layout{Tickets: smallTickets, Scopes: 1, Sealed: b.Sealed}, b.measured)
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

// growth compares the cluster with one that has a tenth of the tickets in as many scopes.
func (b *queryBench) growth(ctx context.Context) error {
	if b.Tickets < 10_000 {
		return errors.New("it needs at least 10,000 tickets")
	}
	tenth := openTicketStore(ctx, filepath.Join(b.dir, "tenth"), layout{Tickets: b.Tickets / 10, Scopes: b.Scopes, Sealed: b.Sealed}, b.measured)
	defer func() { fatal.Check(tenth.stop()) }()
	var took, memory [2]sample.Sample
	for range b.rounds {
		for i, s := range []*ticketStore{b.ticketStore, tenth} {
			s.emptyCaches(ctx)
			took[i] = append(took[i], s.firstAnswer(ctx, fmt.Sprint(s.Tickets, " tickets"), openTickets("all")))
			memory[i] = append(memory[i], s.cacheMiB())
		}
	}
	report("load", "ratio of the time %s, of the memory %s", took[0].Over(took[1]).Range(), memory[0].Over(memory[1]).Range())
	for _, q := range []question{openTickets("all"), firstByField()} {
		b.warm(ctx, q)
		tenth.warm(ctx, q)
		b.compareLatencies(q.name, [2]string{"all tickets", "a tenth"},
			func() sample.Sample { return b.repeat(ctx, q, b.duration) },
			func() sample.Sample { return tenth.repeat(ctx, q, b.duration) })
	}
	return nil
}

// afterPurges adds a ticket that is the first of an answer, deletes it and purges it, ten times in each round. Single queries give the usual
// time before the purges, since a query in a loop is faster than one after a pause.
func (b *queryBench) afterPurges(ctx context.Context) error {
	if !b.Sealed {
		fmt.Println("only sealed content can be purged")
		return nil
	}
	q := openTickets("all")
	want := b.warm(ctx, q)
	t := tickets.New(1, b.Tickets)
	t.Project, t.Status, t.Due = "web", "open", "2999-01-01"
	in := portable.ImportInput{ScopeID: urn.ID(b.ScopeIDs[askedScope]), Items: []portable.ImportItem{{Type: ticketType, Data: t.JSON()}}}
	var usual, after sample.Sample
	for range 10 * b.rounds {
		path := "/v1/objects/" + string(fatal.Must(portable.Import.Call(ctx, b.root.client(), in)).Items[0].ID)
		with := b.rows(ctx, q)
		b.root.call("DELETE "+path, "")
		usual = append(usual, timed(func() { fatal.Must(b.ask(ctx, b.measured, q)) }))
		b.root.call("POST "+path+"/purge", "{}")
		var answer reply
		after = append(after, timed(func() { answer = fatal.Must(b.ask(ctx, b.measured, q)) }))
		if without := rowsOf(answer); slices.Index(with, strconv.Itoa(t.Number)) != 0 || !slices.Equal(without, want) {
			return fmt.Errorf("the tickets are %v at first, %v with a further one, and %v after its purge", want, with, without)
		}
	}
	reportLatencies(q.name, [2]string{"after a purge", "after a deletion"}, after, usual)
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
