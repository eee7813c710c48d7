// Jobs measures the queues of a cluster on this machine. jobs.sh runs it, with the URLs of the nodes as
// arguments and an administrator's token in WEIR_TOKEN.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/internal/load"
)

const (
	batch   = 50
	clients = 8
	// singleRate is the number of jobs a second while the latency of reserve is measured.
	singleRate = 100
	// settlePerJob is the time for the compactions that follow a fill. The workload runs meanwhile, but is not measured.
	settlePerJob = 40 * time.Microsecond
)

// bench runs the workloads.
type bench struct {
	urls      []string
	duration  time.Duration
	processes []int
	// owner and worker are the tokens of a user, and of a principal with the permission job.work.
	owner, worker string
}

func main() {
	b := &bench{}
	flag.DurationVar(&b.duration, "duration", 10*time.Second, "length of each run")
	waiting := flag.Int("waiting", 1_000_000, "number of waiting jobs in the last run")
	flag.Func("pids", "processes of the nodes, separated by commas", func(list string) error {
		for text := range strings.SplitSeq(list, ",") {
			pid, err := strconv.Atoi(text)
			if err != nil {
				return err
			}
			b.processes = append(b.processes, pid)
		}
		return nil
	})
	flag.Parse()
	b.urls = flag.Args()
	if err := b.report(context.Background(), os.Getenv("WEIR_TOKEN"), *waiting); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (b *bench) report(ctx context.Context, root string, waiting int) (err error) {
	if len(b.urls) == 0 || b.duration <= 0 {
		return errors.New("URLs of nodes and a positive duration are required")
	}
	if b.owner, b.worker, err = newPrincipals(ctx, b.urls[0], root); err != nil {
		return err
	}
	if err := b.measureIdle(ctx, root); err != nil {
		return fmt.Errorf("waiting workers: %w", err)
	}
	fmt.Printf("%-34s %8s %16s %15s %15s %12s\n", "", "jobs/s", "CPU µs per job", "reserve p50 ms", "reserve p99 ms", "heap MiB")
	for _, w := range []workload{
		{name: "one by one, 100 waiting", queue: "few", waiting: 100, size: 1, finishes: true, rate: singleRate},
		{name: "enqueue in batches of 50", queue: "enqueue", size: batch},
		{name: "whole cycle in batches of 50", queue: "cycle", size: batch, finishes: true},
		{name: "whole cycle, one by one", queue: "single", size: 1, finishes: true},
		// Each client adds a job, and a group holds at most 1,000,000.
		{name: fmt.Sprintf("one by one, %d waiting", waiting), queue: "many", waiting: waiting - clients, size: 1, finishes: true, rate: singleRate},
	} {
		if err := b.measure(ctx, w); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
	}
	return nil
}

func (b *bench) measure(ctx context.Context, w workload) error {
	if err := b.fill(ctx, w); err != nil {
		return err
	}
	var callers []*caller
	config := load.Config{Clients: clients, Duration: b.duration, Rate: w.rate, Processes: b.processes}
	config.Warmup = time.Duration(w.waiting) * settlePerJob
	run, err := load.Run(ctx, config, func(n int) (load.Caller, error) {
		c, err := b.newCaller(n, w)
		callers = append(callers, c)
		return c, err
	})
	if err != nil {
		return err
	}
	if run.First != nil {
		return run.First
	}
	var reserves []time.Duration
	for _, c := range callers {
		reserves = append(reserves, c.reserves[int(int64(len(c.reserves))*int64(config.Warmup)/int64(config.Warmup+config.Duration)):]...)
	}
	slices.Sort(reserves)
	milliseconds := func(percent int) string {
		if len(reserves) == 0 {
			return "-"
		}
		return fmt.Sprintf("%.1f", reserves[len(reserves)*percent/100].Seconds()*1000)
	}
	heap, err := b.largestHeap()
	fmt.Printf("%-34s %8.0f %16d %15s %15s %12d\n", w.name, run.PerSecond()*float64(w.size),
		run.Servers.Microseconds()/max(run.Operations*int64(w.size), 1), milliseconds(50), milliseconds(99), heap)
	return err
}

// largestHeap returns the most anonymous memory of a node in MiB. Mapped files do not count.
func (b *bench) largestHeap() (largest int, _ error) {
	for _, pid := range b.processes {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if err != nil {
			return 0, err
		}
		_, rest, _ := strings.Cut(string(status), "RssAnon:")
		var kib int
		if _, err := fmt.Sscan(rest, &kib); err != nil {
			return 0, err
		}
		largest = max(largest, kib>>10)
	}
	return largest, nil
}
