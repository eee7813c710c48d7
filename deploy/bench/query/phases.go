package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/internal/tickets"
)

// firstAnswers asks each question once. Later questions use what earlier ones have loaded.
func (b *bench) firstAnswers(ctx context.Context) error {
	c := b.weir
	if err := c.emptyCaches(ctx); err != nil {
		return err
	}
	fmt.Printf("%-14s %33s; %s\n", "before", "", c.memory(ctx))
	for _, q := range b.questions {
		began := time.Now()
		rows, err := c.rows(ctx, q)
		if err != nil {
			return err
		}
		fmt.Printf("%-14s first answer %8.1f ms, %2d rows; %s\n", q.name, time.Since(began).Seconds()*1000, len(rows), c.memory(ctx))
	}
	return nil
}

func (b *bench) latencies(ctx context.Context) error {
	for _, q := range b.questions {
		rows, err := b.weir.warm(ctx, q)
		if err != nil {
			return err
		}
		l, err := b.weir.repeat(ctx, q, b.duration())
		if err != nil {
			return err
		}
		fmt.Printf("%-14s %v, %2d rows\n", q.name, l, len(rows))
	}
	return nil
}

// compareAlone measures what the tickets of others cost the caller small.
func (b *bench) compareAlone(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp(b.scratch, "alone")
	if err != nil {
		return err
	}
	alone, err := b.open(ctx, dir, layout{Tickets: smallTickets, Scopes: 1}, b.weir.Port+30)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, alone.stop()) }()
	want, err1 := alone.warm(ctx, small)
	got, err2 := b.weir.warm(ctx, small)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("the caller gets the tickets %v alone, and %v among others", want, got)
	}
	l, err := b.inTurn(
		func() (latencies, error) { return alone.repeat(ctx, small, b.duration()) },
		func() (latencies, error) { return b.weir.repeat(ctx, small, b.duration()) })
	if err == nil {
		fmt.Printf("alone        %v\namong others %v\nratio %s; the same %d tickets\n", l[0], l[1], l[1].ratio(l[0]), len(got))
	}
	return err
}

// background calls fn in a loop until stop is called, which returns the first error before that.
func background(ctx context.Context, fn func(context.Context) error) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan error, 1)
	go func() {
		defer close(result)
		for ctx.Err() == nil {
			if err := fn(ctx); err != nil && ctx.Err() == nil {
				result <- err
				return
			}
		}
	}()
	return func() error { cancel(); return <-result }
}

// newPaths measures the caller small while another caller makes the same node load columns.
func (b *bench) newPaths(ctx context.Context) error {
	c, paths := b.weir, 0
	for _, q := range []question{small, all} {
		if _, err := c.warm(ctx, q); err != nil {
			return err
		}
	}
	stop := background(ctx, func(ctx context.Context) error {
		paths++
		_, err := c.ask(ctx, c.measured, question{caller: "all", target: fmt.Sprintf("%sfilter=data.p%d%%3D1", list, time.Now().UnixNano())})
		return err
	})
	l, err := c.repeat(ctx, small, time.Duration(b.rounds)*b.duration())
	if err := errors.Join(err, stop()); err != nil {
		return err
	}
	fmt.Printf("small %v, slowest %.1f ms, during %d new paths; %s\n", l, l.at(100), paths, c.memory(ctx))
	return nil
}

// pauses are the times between the queries of a client. They leave a starting node the CPU that its own machine would have.
var pauses = map[string]time.Duration{"small": 100 * time.Millisecond, "medium": 300 * time.Millisecond, "all": time.Second}

// rollingRestart runs a client for each caller and node. Each has all nodes as servers.
func (b *bench) rollingRestart(ctx context.Context) error {
	c := b.weir
	c.used = true
	if err := c.each(ctx, func(ctx context.Context, n int) error { _, err := c.ask(ctx, n, all); return err }); err != nil {
		return err
	}
	var mu sync.Mutex
	answered, failed := map[string]latencies{}, []error(nil)
	in := objects.ListInput{Type: ticketType, Order: "-data.due", Where: objects.Where{Filter: tickets.Open("web")}}
	var running sync.WaitGroup
	querying, stop := context.WithCancel(ctx)
	defer stop()
	for i := range len(callers) * len(c.nodes) {
		caller := callers[i/len(c.nodes)]
		runner, err := client.New(c.urls(i), c.Tokens[caller])
		if err != nil {
			return err
		}
		running.Go(func() {
			defer runner.Close()
			for more := true; more; more = sleep.For(querying, pauses[caller]) {
				began := time.Now()
				page, err := objects.List.Call(ctx, runner, in)
				if err == nil && len(page.Items) == 0 {
					err = errors.New("no tickets")
				}
				mu.Lock()
				answered[caller] = append(answered[caller], time.Since(began).Seconds()*1000)
				if err != nil {
					failed = append(failed, fmt.Errorf("%s: %w", caller, err))
				}
				mu.Unlock()
			}
		})
	}
	err := c.restartInTurn(ctx)
	stop()
	running.Wait()
	for _, caller := range callers {
		fmt.Printf("%-6s %v, slowest %.0f ms\n", caller, answered[caller], answered[caller].at(100))
	}
	fmt.Printf("%d queries failed\n", len(failed))
	return errors.Join(err, errors.Join(failed[:min(len(failed), 3)]...), c.lead(ctx))
}

func (c *cluster) restartInTurn(ctx context.Context) error {
	sleep.For(ctx, time.Second)
	for n := range c.nodes {
		began := time.Now()
		if err := c.nodes[n].Stop(); err != nil {
			return err
		}
		stopped := time.Now()
		if err := c.startNode(ctx, n); err != nil {
			return err
		}
		fmt.Printf("%s stopped in %.1f s, and was ready after %.1f s\n", c.nodes[n].Name, stopped.Sub(began).Seconds(), time.Since(stopped).Seconds())
	}
	sleep.For(ctx, time.Second)
	return nil
}

// creates compares the rates of creates without and with queries, in turn, because flushes and compactions change both. The creator also reads
// the tickets of the caller medium, so its queries follow all creates.
func (b *bench) creates(ctx context.Context) (err error) {
	c := b.weir
	if c.Tokens["creator"], err = c.addUser(ctx, "medium"); err != nil {
		return err
	}
	if _, err := b.createRate(ctx); err != nil { // new processes are slower
		return err
	}
	var ratios []float64
	for range b.rounds {
		base, err := b.createRate(ctx)
		if err != nil {
			return err
		}
		ratio, err := b.createsUnder(ctx, openTickets("creator"), base)
		if err != nil {
			return err
		}
		ratios = append(ratios, ratio)
	}
	slices.Sort(ratios)
	fmt.Printf("median ratio %.2f\n", ratios[len(ratios)/2])
	return nil
}

// createsUnder prints the rate of creates while a question is asked up to ten times per second.
func (b *bench) createsUnder(ctx context.Context, q question, base float64) (ratio float64, _ error) {
	c := b.weir
	if _, err := c.warm(ctx, q); err != nil {
		return 0, err
	}
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	var queries latencies
	stop := background(ctx, func(ctx context.Context) error {
		l, err := c.repeat(ctx, q, 0)
		queries = append(queries, l...)
		<-tick.C
		return err
	})
	began := time.Now()
	rate, err := b.createRate(ctx)
	if err := errors.Join(err, stop()); err != nil {
		return 0, err
	}
	if len(queries) == 0 {
		return 0, fmt.Errorf("%s: no query was answered during the creates", q.name)
	}
	fmt.Printf("%.1f queries/s of %s: %.0f creates/s, ratio %.2f; queries %v\n", float64(len(queries))/time.Since(began).Seconds(), q.caller, rate, rate/base, queries)
	return rate / base, nil
}

// createRate returns the creates per second of 64 clients on all nodes.
func (b *bench) createRate(ctx context.Context) (float64, error) {
	c := b.weir
	var number atomic.Int64
	body := func() []byte {
		return fmt.Appendf(nil, `{"type":%q,"data":%s}`, ticketType, ticket(c.Tickets+int(number.Add(1))))
	}
	config := load.Config{Clients: 64, Warmup: max(time.Second, b.duration()/3), Duration: b.duration()}
	run, err := load.Run(ctx, config, func(n int) (load.Caller, error) {
		return c.connect(n%len(c.nodes), c.Tokens["creator"], "/v1/objects", body)
	})
	if err != nil {
		return 0, err
	}
	return run.PerSecond(), run.First
}
