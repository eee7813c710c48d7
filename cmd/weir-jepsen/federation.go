package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/jepsen"
	"github.com/weir-store/weir/jepsen/nemesis"
)

// settleTimeout is the default time limit until all copies equal their originals.
const settleTimeout = time.Minute

// federationCommand returns the command weir-jepsen federation.
func federationCommand() *cobra.Command {
	c := jepsen.Config{Log: os.Stderr}
	var o options
	var faults, linkFaults []string
	var runs int
	cmd := &cobra.Command{
		Use:   "federation",
		Short: "Exchange objects between two clusters during faults, and check the copies",
		Long: `Federation connects two clusters. Clients of both create, update, project, unproject, delete and purge objects,
upload and delete their files, and read the copies of the other side with their versions and files, while
administrators suspend and resume the connector. Faults within each cluster (see weir-jepsen --help) and faults of
the link overlap.

A copy or its file may be visible only if its original was projected at most one lease earlier. A file must have the
bytes of an upload, and a withdrawn version must stay unreadable. After the faults, each projected object must have
exactly one copy with its newest version and its files, each purge must be confirmed, and weir connector verify and
weir compliance run must pass on both sides. Each planned fault must occur in at least one run.

Link faults:

` + linkTable() + `
Groups: default, and all, which includes those marked with *. Without network namespaces, relays imitate the link.`,
		Example: `  weir-jepsen federation --duration 5m
  weir-jepsen federation --duration 30m --faults kills,pauses,partitions,clocks --link-faults all
  weir-jepsen federation --runs 500 --operations 5000`,
		Args: cobra.NoArgs,
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if c.Faults, c.Named, err = nemesis.Choose(faults); err != nil {
			return err
		}
		if c.LinkFaults, err = jepsen.ChooseLinkFaults(linkFaults); err != nil {
			return err
		}
		for _, name := range linkFaults {
			c.Named = append(c.Named, nemesis.Fault(name))
		}
		if c.On == jepsen.OnContainers {
			return errors.New("federation cannot run in containers; use --on processes or --on loopback")
		}
		if runs < 1 || c.Operations < 0 || c.Every <= 0 || c.Pause < 0 {
			return errors.New("--runs and --every must be positive, and --operations and --pause must not be negative")
		}
		return withPrograms(cmd.Context(), &c, o, func() error { return federate(cmd.Context(), &c, o, runs) })
	}
	registerFlags(cmd, &c, &o)
	f := cmd.Flags()
	f.IntVar(&runs, "runs", 1, "number of runs, each with new clusters and the next seed")
	f.IntVar(&c.Operations, "operations", 0, "end a run after this number of calls (default: after --duration)")
	f.DurationVar(&c.Duration, "duration", 2*time.Minute, "maximum duration of a run")
	f.DurationVar(&c.Every, "every", 3*time.Second, "mean time between faults, in each cluster and on the link")
	f.DurationVar(&c.Pause, "pause", 40*time.Millisecond, "maximum pause of a client between two calls")
	f.DurationVar(&c.Settle, "settle", settleTimeout, "time limit after the faults until all copies equal their originals")
	f.StringSliceVar(&faults, "faults", []string{"smoke"}, "faults and groups to inject within both clusters; empty for none")
	f.StringSliceVar(&linkFaults, "link-faults", []string{"default"}, "link faults and groups to inject, as listed above; empty for none")
	f.StringVar(&o.mutant, "mutant", "", "build the program with this planted defect, and fail unless it is detected: "+plantable(true))
	return cmd
}

// linkTable formats the list of link faults.
func linkTable() string {
	var b strings.Builder
	for _, f := range jepsen.LinkFaults() {
		if f.Optional {
			f.Name += " *"
		}
		fmt.Fprintf(&b, "  %-15s %s\n", f.Name, f.Description)
	}
	return b.String()
}

// federate does one run after the other, and stops at the first that fails. It removes the data of
// those that pass.
func federate(ctx context.Context, c *jepsen.Config, o options, runs int) error {
	var all jepsen.Report
	var one jepsen.Config // after a run, it lacks the faults that are not possible
	calls := 0
	for n := range runs {
		one = *c
		one.Seed, one.Dir = c.Seed+uint64(n), filepath.Join(c.Dir, fmt.Sprintf("run-%d", n+1))
		report, err := jepsen.Federate(ctx, &one)
		if err := publish(report, err, &one, o); err != nil {
			return err
		}
		if o.mutant != "" && report.Violated() {
			fmt.Fprintln(os.Stderr, "the planted defect was detected")
			return nil
		}
		if !report.Passed(&jepsen.Config{}) { // a short run cannot contain every fault
			return fmt.Errorf("run %d failed; data, logs and histories are in %s; repeat it with --seed %d", n+1, one.Dir, one.Seed)
		}
		all.Faults = append(all.Faults, report.Faults...)
		for _, r := range report.Results {
			calls += r.Operations
		}
		fmt.Fprintf(os.Stderr, "%d of %d runs passed, with %d operations and %d faults\n", n+1, runs, calls, len(all.Faults))
		if err := os.RemoveAll(one.Dir); err != nil {
			return err
		}
	}
	if o.mutant != "" {
		return fmt.Errorf("the planted defect %s was not detected; seed %d", o.mutant, c.Seed)
	}
	if missing := all.Missing(&one); len(missing) > 0 {
		return fmt.Errorf("the result is inconclusive: %v was never injected; use a longer --duration or more --runs", missing)
	}
	return nil
}
