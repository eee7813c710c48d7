// Webhooks measures the delivery of events by a cluster on this machine. webhooks.sh runs it, with
// the URLs of the nodes as arguments and an administrator's token in WEIR_TOKEN.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"
)

func main() {
	duration := flag.Duration("duration", 5*time.Second, "length of a run with 64 clients; runs at a fixed rate take twice as long")
	rounds := flag.Int("rounds", 3, "number of times that the runs with 64 clients are made")
	flag.Parse()
	if err := report(context.Background(), store{flag.Args(), os.Getenv("WEIR_TOKEN")}, *duration, *rounds); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func report(ctx context.Context, root store, d time.Duration, rounds int) error {
	if len(root.urls) == 0 || d <= 0 || rounds < 1 {
		return errors.New("URLs of nodes, a positive duration and at least one round are required")
	}
	fixed := []workload{
		{name: "quiet, 1 endpoint", endpoints: 1, rate: 50, duration: 2 * d},
		{name: "quiet, 1 stream per node", streams: true, rate: 50, duration: 2 * d},
		{name: "1,000/s to 1 endpoint", endpoints: 1, rate: 1000, duration: 2 * d},
		{name: "200/s to each of 50", endpoints: 50, rate: 200, duration: 2 * d},
		{name: "backlog after a pause", endpoints: 1, paused: true, duration: d / 2},
	}
	compared := []workload{
		{name: "64 clients, no endpoint", duration: d},
		{name: "64 clients, 1,000/s to 1", endpoints: 1, matching: 1000, duration: d},
		{name: "64 clients, 200/s to 50", endpoints: 50, matching: 200, duration: d},
		{name: "64 clients, all to 1", endpoints: 1, duration: d},
	}
	fmt.Printf("%-26s %9s %12s %8s %8s %8s %8s %s\n", "", "creates/s", "deliveries/s", "p50 ms", "p99 ms", "missing", "repeated", " after the last create")
	creates := map[string][]float64{}
	for _, w := range slices.Concat(fixed, slices.Repeat(compared, rounds)) {
		r, err := w.measure(ctx, root)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		fmt.Printf("%-26s %9.0f %12.0f %8.1f %8.1f %8d %8d %5.1f s, %d log entries\n",
			w.name, r.creates, r.deliveries, r.p50, r.p99, r.missing, r.repeated, r.drain.Seconds(), r.entries)
		if r.missing > 0 {
			return fmt.Errorf("events are missing, and none arrived for %v", patience)
		}
		creates[w.name] = append(creates[w.name], r.creates)
	}
	fmt.Println("\ncreates, relative to those without endpoints in the same round")
	for _, w := range compared[1:] {
		ratios := creates[w.name]
		for i, without := range creates[compared[0].name] {
			ratios[i] /= without
		}
		fmt.Printf("%-26s median %.2f of %.2f\n", w.name, percentile(ratios, 50), ratios)
	}
	return nil
}

// percentile returns a percentile of the values, or 0 if there are none.
func percentile(values []float64, percent int) float64 {
	if len(values) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(values))[len(values)*percent/100]
}
