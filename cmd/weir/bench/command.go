package bench

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/atomicfile"
)

// maxRate is beyond the reach of one machine.
const maxRate = 1e6

const long = `Bench calls a cluster as the principal of its token and needs no special permission. With --as member
it needs an administrator's token: it creates two principals and a scope, one principal owns the
objects and the other calls. Bench does not delete the objects that it creates.

Workloads:
%s

Without --rate each client sends its next call when the last one returns (closed loop). This measures
the maximum throughput, but hides pauses: while the cluster is unavailable, each client waits in a
single slow call. With --rate calls start on a schedule, whether or not earlier calls have returned
(open loop), and latency is measured from the scheduled start, as users experience it. Use enough
--clients for the calls in flight; the report warns if there were too few.

Latencies cover only successful calls. Failed calls are counted by problem code; the codes
"unreachable", "broken", "timeout" and "unanswered" stand for calls without a response. Each client
has one connection to one of the servers, never retries, and uses no proxy.

Each client repeats the same calls with the same data for the same --seed. With several values of
--clients the report has one row, or one line of JSON, for each.`

// Command returns the command weir bench.
func Command(target *remote.Target) *cobra.Command {
	cfg := Config{}
	as, picture := "owner", ""
	c := &cobra.Command{
		Use: "bench", Short: "Measure the throughput and latency of a cluster",
		Long: fmt.Sprintf(long, listed()),
		Example: "  weir bench --workload object-create --clients 1,16,64,256 --svg create.svg\n" +
			"  weir bench --workload object-get --as member --server http://127.0.0.1:8420,http://127.0.0.1:8430\n" +
			"  weir bench --workload mixed --rate 2000 --clients 200 --duration 1m --output json",
	}
	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&cfg.Workload, "workload", "object-create", "workload: "+strings.Join(Names(), ", "))
	f.IntSliceVar(&cfg.Clients, "clients", []int{16}, "concurrent clients; separate several runs with commas")
	f.DurationVar(&cfg.Duration, "duration", 10*time.Second, "measured time of each run")
	f.DurationVar(&cfg.Warmup, "warmup", 2*time.Second, "time before the measurement starts")
	f.Float64Var(&cfg.Rate, "rate", 0, "calls per second of all clients together; 0 sends the next call when the last one returns")
	f.IntVar(&cfg.Size, "size", 256, "size of an object's data in bytes")
	f.IntVar(&cfg.Objects, "objects", 1000, "objects to create before reads, updates and queries")
	f.Uint64Var(&cfg.Seed, "seed", 1, "seed of the random data and order of calls")
	f.StringVar(&as, "as", as, "call as owner of the objects, or as member of a scope into which they are shared")
	f.StringVar(&picture, "svg", "", "write a chart of throughput and latencies to this SVG file")
	f.IntSliceVar(&cfg.Processes, "watch", nil, "process ids of nodes on this machine, to report their CPU time per call (Linux)")
	target.Register(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		cfg.Member, cfg.Timeout = as == "member", target.Timeout
		if err := check(&cfg, as, picture); err != nil {
			return err
		}
		if err := configureTarget(&cfg, target); err != nil {
			return err
		}
		bar := terminal.NewBar(os.Stderr)
		cfg.Progress = progress(&cfg, bar)
		reports, err := Run(c.Context(), &cfg)
		bar.Clear()
		if err != nil {
			return err
		}
		return printReports(c, target, reports, picture)
	}
	return c
}

func check(cfg *Config, as, picture string) error {
	folder, err := os.Stat(filepath.Dir(picture))
	for _, rule := range []struct {
		ok           bool
		key, problem string
	}{
		{as == "owner" || as == "member", "--as", "must be owner or member"},
		{len(cfg.Clients) > 0 && slices.Min(cfg.Clients) > 0, "--clients", "must be at least 1"},
		{cfg.Duration > 0, "--duration", "must be positive"},
		{cfg.Warmup >= 0, "--warmup", "must not be negative"},
		{cfg.Rate >= 0 && cfg.Rate <= maxRate, "--rate", "must be between 0 and 1000000"},
		{cfg.Objects > 0, "--objects", "must be at least 1"},
		{cfg.Timeout > 0, "--timeout", "must be positive"},
		{picture == "" || (err == nil && folder.IsDir()), "--svg", "is in a folder that does not exist"},
	} {
		if !rule.ok {
			return &failure.UsageError{Key: rule.key, Problem: rule.problem, Fix: "see weir bench --help"}
		}
	}
	return nil
}

// configureTarget configures the servers and credentials.
func configureTarget(cfg *Config, target *remote.Target) error {
	_, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}
	cfg.Servers, cfg.Token, cfg.ActAs = endpoint.Servers, endpoint.Token, endpoint.ActAs
	cfg.Connect = func(token string) (op.Runner, error) {
		e := endpoint
		if token != e.Token {
			e.Token, e.ActAs = token, ""
		}
		runner, err := target.Dial(e)
		return target.Patient(runner), err
	}
	cfg.TLS, err = endpoint.TLS()
	return err
}

// printReports prints the reports, and returns an error if no call succeeded.
func printReports(c *cobra.Command, target *remote.Target, reports []*Report, picture string) error {
	if picture != "" {
		var svg bytes.Buffer
		if err := Picture(&svg, reports); err != nil {
			return err
		}
		if err := atomicfile.Write(picture, svg.Bytes(), 0o644); err != nil {
			return err
		}
	}
	var operations int64
	for _, r := range reports {
		operations += r.Operations
		if target.Output.ForPeople() {
			continue
		}
		if err := target.Print(c, r); err != nil {
			return err
		}
	}
	if target.Output.ForPeople() {
		if err := Table(c.OutOrStdout(), reports); err != nil {
			return err
		}
	}
	if operations == 0 {
		return errors.New("no call succeeded")
	}
	return nil
}

func listed() string {
	rows := slicesx.Map(workloads, func(w *Workload) []string { return []string{"  " + w.Name, w.Doc} })
	return strings.TrimRight(output.Columns(rows), "\n")
}

// progress returns a function that shows the progress of all runs.
func progress(cfg *Config, bar *terminal.Bar) func(int, time.Duration, int64, int64) {
	each := cfg.Warmup + cfg.Duration
	whole := each * time.Duration(len(cfg.Clients))
	return func(run int, elapsed time.Duration, ended, failed int64) {
		text := fmt.Sprintf("%d clients: warming up", cfg.Clients[run])
		if counted := elapsed - cfg.Warmup; counted > 0 {
			text = fmt.Sprintf("%d clients: %.0f a second, %d failed", cfg.Clients[run], float64(ended)/counted.Seconds(), failed)
		}
		bar.Show(int64(time.Duration(run)*each+elapsed), int64(whole), text)
	}
}
