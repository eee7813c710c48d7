// Command weir-jepsen injects faults into a cluster of real processes and checks the histories of
// its clients.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/jepsen"
	"github.com/weir-store/weir/jepsen/nemesis"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := command().ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "weir-jepsen:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop was called above
	}
}

func command() *cobra.Command {
	c := jepsen.Config{Log: os.Stderr}
	var faults []string
	var o options
	cmd := &cobra.Command{
		Use:   "weir-jepsen",
		Short: "Inject faults into a cluster of real processes and check the client histories",
		Long: `weir-jepsen starts nodes as processes, injects faults while clients read, write, share and revoke on
all of them, and checks the recorded histories for linearizability. It saves a failing history with a
visualization, next to the data and logs of the nodes.

Each node has its own network namespace, and weir-jepsen forwards the packets between them: it can drop
and delay them in each direction. This requires Linux and root, or "unshare --user --map-root-user"
before the command if all users can open /dev/net/tun. Otherwise the nodes share the loopback interface
and network faults are skipped. With --on containers the nodes run under Docker Compose, and their packet
filters drop packets. The command removes everything that it created at the end, also after Ctrl-C.

In a checkout of Weir, weir-jepsen builds the program that it tests. Elsewhere, name one with --binary.
Unless --binary and --previous both have failpoints, the faults and the workload that need them are skipped.

Faults, by group:

` + table() + needs() + `
Groups: smoke (default), all, and those above. Faults of a group that are not possible on this machine are
skipped with a message; a fault that was selected by name must be possible. A run fails if a planned fault
was never injected.`,
		Example: `  weir-jepsen --duration 60s
  weir-jepsen --duration 10m --seed 7 --nodes 5 --faults kills,pauses
  weir-jepsen --duration 5m --faults partitions,slow-links --workloads register,access
  weir-jepsen --duration 5m --faults kills,pauses,partitions --on containers
  weir-jepsen --duration 5m --faults freeze-leader,pause-leader --length 15s --workloads register
  weir-jepsen --duration 2m --faults upgrade --previous HEAD~1`,
		SilenceUsage: true, SilenceErrors: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var err error
			if c.Faults, c.Named, err = nemesis.Choose(faults); err != nil {
				return err
			}
			return withPrograms(cmd.Context(), &c, o, func() error { return run(cmd.Context(), &c, o) })
		},
	}
	kinds := workloads()
	cmd.AddCommand(matrixCommand(), mutantsCommand())
	f := cmd.Flags()
	registerFlags(cmd, &c, &o)
	f.DurationVar(&c.Duration, "duration", time.Minute, "duration of the run")
	f.DurationVar(&c.Every, "every", 4*time.Second, "mean time between faults")
	f.DurationVar(&c.Length, "length", 0, "duration of each fault (default: random, in a range that suits the fault)")
	f.IntVar(&c.Rounds, "times", 0, "end the run after this number of faults, if that is before --duration")
	f.DurationVar(&c.Pause, "pause", 120*time.Millisecond, "maximum pause of a client between two calls")
	f.StringSliceVar(&faults, "faults", []string{"smoke"}, "faults and groups to inject, as listed above")
	previousFlag(cmd, &o)
	f.BoolVar(&c.Sealed, "sealed", false, "seal the content, and run retention rules that cool, delete and "+
		"purge old objects meanwhile; the rules need a program with failpoints")
	f.StringSliceVar(&c.Workloads, "workloads", kinds, "workloads of the clients: "+strings.Join(kinds, ", ")+"; plugins and greedy only if they are named")
	f.StringVar(&o.mutant, "mutant", "", "build the program with this planted defect, and fail unless it is detected: "+plantable(false))
	cmd.AddCommand(blackoutCommand(), powerCommand(), rollingCommand(), restoreCommand(), federationCommand())
	return cmd
}

// registerFlags registers the flags of all commands that run a cluster.
func registerFlags(cmd *cobra.Command, c *jepsen.Config, o *options) {
	f := cmd.Flags()
	f.StringVar(&c.Binary, "binary", "", "path of the weir program (default: built from the checkout in the current folder)")
	f.StringVar(&c.Dir, "dir", "", "folder for data, logs and failing histories (default: a temporary folder, removed after success)")
	f.IntVar(&c.Nodes, "nodes", 3, "number of nodes")
	f.Uint64Var(&c.Seed, "seed", uint64(time.Now().UnixNano()), "seed of the faults and client operations (default: random)")
	f.StringVar(&c.LogStore, "log-store", "", "storage of the Raft log, like weir serve --log-store: bolt or wal")
	f.StringVar(&c.On, "on", jepsen.OnProcesses, "how to run nodes: "+strings.Join(jepsen.Places(), ", "))
	f.StringVar(&o.output, "output", "text", "log format: text or json")
}

func previousFlag(cmd *cobra.Command, o *options) {
	cmd.Flags().StringVar(&o.previous, "previous", "", "the version with which nodes start: the path of a program, or a git revision to build")
}

// options contains flags that are not part of the configuration.
type options struct{ output, mutant, previous string }

func run(ctx context.Context, c *jepsen.Config, o options) error {
	report, err := jepsen.Run(ctx, c)
	err = publish(report, err, c, o)
	if o.mutant != "" && detected(report, err) {
		fmt.Fprintln(os.Stderr, "the planted defect was detected")
		return nil
	}
	if err != nil {
		return err
	}

	if o.mutant != "" {
		return fmt.Errorf("the planted defect %s was not detected; seed %d", o.mutant, c.Seed)
	}
	if missing := report.Missing(c); len(missing) > 0 && !report.Violated() {
		return fmt.Errorf("the run is inconclusive: %v was never injected; use a longer --duration or a shorter --every; data and logs are in %s", missing, c.Dir)
	}
	if !report.Passed(c) {
		return fmt.Errorf("the run failed; data, logs and histories are in %s; repeat it with --seed %d", c.Dir, c.Seed)
	}
	return nil
}

// publish saves and prints the verdicts of a run, also of one that ended with an error, and returns that error.
func publish(r *jepsen.Report, failed error, c *jepsen.Config, o options) error {
	if failed != nil {
		failed = fmt.Errorf("%w\nthe nodes' logs are in %s; repeat the run with --seed %d", failed, c.Dir, c.Seed)
	}
	if r == nil || len(r.Results) == 0 {
		return failed
	}
	return errors.Join(failed, r.Save(c.Dir), show(r, o.output))
}

func show(r *jepsen.Report, output string) error {
	if output == "json" {
		return json.NewEncoder(os.Stdout).Encode(r)
	}
	fmt.Printf("%-10s %10s %8s %8s %8s %8s  %s\n", "workload", "operations", "ok", "refused", "nothing", "unknown", "verdict")
	for _, w := range r.Results {
		fmt.Printf("%-10s %10d %8d %8d %8d %8d  %s\n", w.Name, w.Operations, w.OK, w.Refused, w.Nothing, w.Unknown, w.Verdict)
		if w.Undos+w.Merges > 0 {
			fmt.Println("  undos:", w.Undos, "merges:", w.Merges)
		}

		if w.Downloads+w.Purges > 0 {
			fmt.Println("  downloads:", w.Downloads, "purges:", w.Purges)
		}

		if w.Leases > 0 {
			fmt.Println("  leases:", w.Leases)
		}
		for _, wrong := range w.Wrong {
			fmt.Println("  violation:", wrong)
		}
		for _, kept := range w.Kept {
			fmt.Println("  kept:", kept)
		}
	}
	fmt.Println()
	showFaults(os.Stdout, r.Faults)
	for _, skipped := range r.Skipped {
		fmt.Println(skipped)
	}
	if r.Failure != "" {
		fmt.Printf("the cluster did not recover, so the verdicts cover the recorded histories only (seed %d)\n", r.Seed)
		return nil
	}
	fmt.Printf("audit trail: %d entries, valid and equal on all nodes: %v (seed %d)\n", r.Chain.Entries, r.Chain.Valid, r.Seed)
	return nil
}
