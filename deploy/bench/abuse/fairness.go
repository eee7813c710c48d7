package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/weir-store/weir/internal/load"
)

// compare measures the creates of a tenant, first alone and then beside a load. It prints the cells of a row for the table of abuse.sh.
func compare(ctx context.Context, urls []string, admin *session, name string, duration time.Duration) error {
	token := admin.newUser(ctx, "tenant")
	g, err := newGreedy(ctx, admin, name)
	if err := cmp.Or(admin.err, err); err != nil {
		return err
	}
	measure := func(warmup, duration time.Duration) (*load.Result, error) {
		config := load.Config{Clients: tenantRate, Warmup: warmup, Duration: duration, Rate: tenantRate}
		return load.Run(ctx, config, func(n int) (load.Caller, error) { return &writer{session{url: urls[n%len(urls)], token: token}}, nil })
	}
	alone, err := measure(time.Second, duration/2)
	if err != nil {
		return err
	}
	abuse, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	group.Go(func() { g.run(abuse, urls) })
	beside, err := measure(0, duration) // the first requests of the load count, too
	stop()
	group.Wait()
	if err != nil {
		return err
	}
	if beside.First != nil {
		fmt.Fprintf(os.Stderr, "%s: a create failed: %v\n", name, beside.First)
	}
	ratio := func(percent float64) float64 { return beside.Milliseconds(percent) / alone.Milliseconds(percent) }
	fmt.Printf("%s | %s | %.1f | %.1f | %d | %d | %d | %d\n", latencies(alone), latencies(beside), ratio(50), ratio(99),
		g.completed.Load(), g.tooCostly.Load(), g.throttled.Load(), g.other.Load())
	return nil
}

// latencies returns the cells for a measurement. A create that could not start before the end counts as failed.
func latencies(r *load.Result) string {
	return fmt.Sprintf("%.1f / %.1f / %.0f | %d", r.Milliseconds(50), r.Milliseconds(99), r.Milliseconds(100), r.Failed()+r.Unbegun)
}

// writer is a client of the other tenant that only creates.
type writer struct{ session }

// Call implements load.Caller.
func (w *writer) Call(ctx context.Context) error {
	w.err = nil
	w.must(ctx, "POST /v1/objects", note)
	return w.err
}
