// Federation measures a connector between two clusters on this machine. federation.sh runs it, with the URLs of each cluster as an
// argument and the tokens of their administrators in TOKEN_A and TOKEN_B.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/system"
)

func main() {
	duration := flag.Duration("duration", 20*time.Second, "length of a run at a fixed rate")
	backlog := flag.Int("backlog", 100_000, "objects that change while the partner is away")
	idle := flag.Duration("idle", 2*time.Minute, "time for which idle connectors are observed")
	connectors := flag.Int("connectors", 100, "idle connectors; three times as many single writes are measured")
	flag.Parse()
	if err := report(context.Background(), *duration, *backlog, *connectors, *idle); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func report(ctx context.Context, duration time.Duration, backlog, connectors int, idle time.Duration) error {
	if flag.NArg() != 2 {
		return errors.New("the URLs of two clusters are required")
	}
	if connectors < 1 {
		return errors.New("--connectors must be positive")
	}
	a, err := newSite(ctx, flag.Arg(0), os.Getenv("TOKEN_A"))
	if err != nil {
		return err
	}
	b, err := newSite(ctx, flag.Arg(1), os.Getenv("TOKEN_B"))
	if err != nil {
		return err
	}
	start := time.Now()
	out, in, err := pair(ctx, a, b, 60)
	if err != nil {
		return err
	}
	fmt.Printf("pairing: %.2f s\n", time.Since(start).Seconds())
	for _, measure := range []func() error{
		func() error { return quiet(ctx, out, in, 3*connectors) },
		func() error { return steady(ctx, duration, [2]*end{out, in}) },
		func() error { return steady(ctx, duration, [2]*end{out, in}, [2]*end{in, out}) },
		func() error { return outage(ctx, out, in, backlog) },
		func() error { return compare(ctx, out) },
		func() error { return lease(ctx, a, b) },
		func() error { return many(ctx, a, b, out, connectors, idle) },
	} {
		if err := measure(); err != nil {
			return err
		}
	}
	return nil
}

// spread returns the median and the 99th percentile.
func spread(d []time.Duration) string {
	slices.Sort(d)
	return fmt.Sprintf("median %.0f ms, p99 %.0f ms", d[len(d)/2].Seconds()*1000, d[(len(d)-1)*99/100].Seconds()*1000)
}

// quiet measures the time from the start of a write until a member of the partner has read it.
func quiet(ctx context.Context, from, to *end, n int) error {
	delays := make([]time.Duration, n)
	for i := range delays {
		time.Sleep(30 * time.Millisecond)
		var err error
		if delays[i], err = cross(ctx, from, to); err != nil {
			return err
		}
	}
	fmt.Printf("written here, read at the partner: %s\n", spread(delays))
	return nil
}

// steady sends 1,000 objects a second in each direction, and measures single objects among them.
func steady(ctx context.Context, d time.Duration, directions ...[2]*end) error {
	group, ctx := errgroup.WithContext(ctx)
	start, n := time.Now(), int(d.Seconds())*1000
	var delays []time.Duration
	for _, ends := range directions {
		group.Go(func() error { return errors.Join(ends[0].send(ctx, n, 1000), ends[0].confirmed(ctx)) })
	}
	group.Go(func() error {
		for ; time.Since(start) < d; time.Sleep(100 * time.Millisecond) {
			delay, err := cross(ctx, directions[0][0], directions[0][1])
			delays = append(delays, delay)
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	fmt.Printf("1,000/s of 1 KiB in %d direction(s): %.0f/s each with receipts; %s\n", len(directions), float64(n)/time.Since(start).Seconds(), spread(delays))
	return nil
}

// outage changes objects while the partner is paused, and measures the time until it has all, and until it has a new one.
func outage(ctx context.Context, from, to *end, n int) error {
	if _, err := system.Pause.Call(ctx, to.root, system.PauseInput{}); err != nil {
		return err
	}
	if err := from.send(ctx, n, 0); err != nil {
		return err
	}
	if _, err := system.Resume.Call(ctx, to.root, system.PauseInput{}); err != nil {
		return err
	}
	if _, err := connector.Retry.Call(ctx, from.user, connector.RetryInput{ID: from.ID}); err != nil {
		return err
	}
	start, slowest := time.Now(), time.Duration(0)
	for ; ; time.Sleep(500 * time.Millisecond) {
		delay, err := cross(ctx, from, to)
		s, failed := from.status(ctx)
		if err := errors.Join(err, failed); err != nil {
			return err
		}
		slowest = max(slowest, delay)
		if !s.Comparing {
			break
		}
	}
	if err := from.confirmed(ctx); err != nil {
		return err
	}
	fmt.Printf("backlog of %d: %.0f/s; a new object meanwhile within %.0f ms\n", n, float64(n)/time.Since(start).Seconds(), slowest.Seconds()*1000)
	return nil
}

func compare(ctx context.Context, e *end) error {
	start := time.Now()
	if _, err := connector.Retry.Call(ctx, e.user, connector.RetryInput{ID: e.ID, Compare: true}); err != nil {
		return err
	}
	err := e.confirmed(ctx)
	fmt.Printf("comparison of %d equal objects: %.1f s\n", e.sent.Load(), time.Since(start).Seconds())
	return err
}

// lease measures how long an import stays readable after its partner has stopped answering, right after a heartbeat.
func lease(ctx context.Context, a, b *site) error {
	from, to, err := pair(ctx, a, b, 10)
	if err != nil {
		return err
	}
	if _, err := cross(ctx, from, to); err != nil {
		return err
	}
	before, err := to.status(ctx)
	if err != nil {
		return err
	}
	if err := to.await(ctx, func(s *connector.Status) bool { return s.AnsweredAt > before.AnsweredAt }); err != nil {
		return err
	}
	start := time.Now()
	if _, err := system.Pause.Call(ctx, a.root, system.PauseInput{}); err != nil {
		return err
	}
	if err := poll(ctx, func() (bool, error) { origin, err := to.newestProbe(ctx); return origin == "", err }); err != nil {
		return err
	}
	fmt.Printf("lease of 10 s: hidden %.2f s after the last answer\n", time.Since(start).Seconds())
	_, err = system.Resume.Call(ctx, a.root, system.PauseInput{})
	_, failed := connector.Revoke.Call(ctx, from.user, connector.Input{ID: from.ID})
	return errors.Join(err, failed)
}

// many observes n idle connectors, and then revokes them.
func many(ctx context.Context, a, b *site, first *end, n int, idle time.Duration) error {
	if _, err := connector.Revoke.Call(ctx, a.user, connector.Input{ID: first.ID}); err != nil {
		return err
	}
	time.Sleep(time.Second) // until the partner has room for all
	ends := make([][2]*end, n)
	for i := range ends {
		var err error
		if ends[i][0], ends[i][1], err = pair(ctx, a, b, 60); err != nil {
			return err
		}
	}
	time.Sleep(min(idle, 65*time.Second)) // the last checkpoints and their cosignatures
	before, err := a.usage(ctx)
	time.Sleep(idle)
	after, failed := a.usage(ctx)
	if err := errors.Join(err, failed); err != nil {
		return err
	}
	fmt.Printf("%d idle connectors: %.0f log entries an hour; %% of a core for each node:", n, (after[0].entries-before[0].entries)/idle.Hours())
	for i := range after {
		fmt.Printf(" %.1f", 100*(after[i].cpu-before[i].cpu)/idle.Seconds())
	}
	var delays []time.Duration
	for _, e := range ends {
		start := time.Now()
		if _, err := connector.Revoke.Call(ctx, a.user, connector.Input{ID: e[0].ID}); err != nil {
			return err
		}
		if err := e[1].await(ctx, func(s *connector.Status) bool { return s.State == connector.Revoked }); err != nil {
			return err
		}
		delays = append(delays, time.Since(start))
		time.Sleep(100 * time.Millisecond)
	}
	fmt.Printf("\nrevoked here, seen by the partner: %s\n", spread(delays))
	return nil
}
