package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/jepsen"
	"github.com/weir-store/weir/jepsen/lan"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
)

// matrixRun is a series of runs with one fault each.
type matrixRun struct {
	c        jepsen.Config
	faults   []string
	previous string
	runs     string
	pages    string
	// rows contains the results in the file runs, followed by the results of this command.
	rows    []jepsen.Row
	skipped []jepsen.Skip
}

func matrixCommand() *cobra.Command {
	t := matrixRun{c: jepsen.Config{Log: os.Stderr}}
	cmd := &cobra.Command{
		Use:   "matrix",
		Short: "Test each fault with all workloads, and print a table of the results",
		Long: `Matrix starts a cluster for each fault, runs all workloads concurrently under the fault, and prints a
table of faults and workloads in Markdown. With --runs it also appends the results to a file, and the
table includes the earlier results in that file.

A run is listed as void if the fault was never injected or less than 60% of the operations succeeded.
Faults that are not possible on this machine are skipped. With --faults "" it only prints the table.`,
		Example: `  weir-jepsen matrix --faults kills,pauses --duration 60s --seed 7
  weir-jepsen matrix --faults all --duration 60s --pause 20ms --seed 7 --previous HEAD~1
  weir-jepsen matrix --faults "" --runs bin/runs.jsonl`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return t.run(cmd.Context()) },
	}
	f := cmd.Flags()
	f.StringSliceVar(&t.faults, "faults", []string{"all"}, "faults and groups, as listed by weir-jepsen --help")
	f.StringSliceVar(&t.c.Workloads, "workloads", workloads(), "workloads of the clients: "+strings.Join(workloads(), ", "))
	f.IntVar(&t.c.Nodes, "nodes", 3, "number of nodes")
	f.DurationVar(&t.c.Duration, "duration", time.Minute, "duration of each run")
	f.DurationVar(&t.c.Every, "every", 4*time.Second, "mean time between faults")
	f.DurationVar(&t.c.Pause, "pause", 20*time.Millisecond, "maximum pause of a client between two calls")
	f.Uint64Var(&t.c.Seed, "seed", 1, "seed of the faults and client operations")
	f.StringVar(&t.c.On, "on", jepsen.OnProcesses, "how to run nodes: "+strings.Join(jepsen.Places(), ", "))
	f.StringVar(&t.c.LogStore, "log-store", "", "storage of the Raft log: bolt or wal")
	f.StringVar(&t.previous, "previous", "", "git revision to build the previous version from, for mixed-versions")
	f.StringVar(&t.runs, "runs", "", "append the results to this file, one JSON line per run")
	f.StringVar(&t.pages, "pages", "", "folder for a page per run with faults and throughput over time (default: none)")
	return cmd
}

func (t *matrixRun) run(ctx context.Context) (err error) {
	var faults []nemesis.Fault
	if len(t.faults) > 0 && t.faults[0] != "" {
		if faults, _, err = nemesis.Choose(t.faults); err != nil {
			return err
		}
	}
	if t.runs != "" {
		if t.rows, err = jepsen.Lines[jepsen.Row](t.runs); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp("", "weir-jepsen-matrix-")
	if err != nil {
		return err
	}
	var failed []error
	for i, fault := range faults {
		if ctx.Err() != nil {
			break
		}
		fmt.Fprintf(os.Stderr, "\n%s, %d of %d\n", fault, i+1, len(faults))
		if err := t.runOne(ctx, dir, fault); err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", fault, err))
			fmt.Fprintln(os.Stderr, "weir-jepsen:", err)
		}
	}
	if _, err := fmt.Print(jepsen.Table(t.rows)); err != nil {
		return err
	}
	for _, skipped := range t.skipped {
		fmt.Printf("\n%s\n", skipped)
	}
	if len(failed) > 0 {
		return fmt.Errorf("%w\nthe data of failed runs is in %s", errors.Join(failed...), dir)
	}
	return os.RemoveAll(dir)
}

// runOne builds the programs for one fault, and runs it.
func (t *matrixRun) runOne(ctx context.Context, dir string, fault nemesis.Fault) error {
	c := t.c
	c.Dir, c.Faults = filepath.Join(dir, string(fault)), []nemesis.Fault{fault}
	if c.On == jepsen.OnProcesses && lan.Possible() != nil {
		c.On = jepsen.OnLoopback
	}
	o := options{}
	if versions(fault) {
		o.previous = t.previous
	}
	return withPrograms(ctx, &c, o, func() error { return t.record(ctx, &c, fault) })
}

// record runs one fault and stores the result. It removes the data of a run that passed.
func (t *matrixRun) record(ctx context.Context, c *jepsen.Config, fault nemesis.Fault) error {
	report, err := jepsen.Run(ctx, c)
	if errors.Is(err, jepsen.ErrImpossible) {
		t.skipped = append(t.skipped, jepsen.Skip{Name: string(fault), Requires: fault.Needs()})
		return os.RemoveAll(c.Dir)
	}
	if err != nil {
		return err
	}
	if err := report.Save(c.Dir); err != nil {
		return err
	}
	if t.pages != "" {
		if err := page(c.Dir, t.pages, fault); err != nil {
			return err
		}
	}
	row := jepsen.RowOf(c, report)
	row.Command, row.Revision = t.command(fault), revision(ctx)
	t.rows = append(t.rows, row)
	if t.runs != "" {
		if err := jepsen.AppendLine(t.runs, &row); err != nil {
			return err
		}
	}
	if err := show(report, "text"); err != nil {
		return err
	}
	if !row.Passed {
		return errors.New("the run did not pass")
	}
	return os.RemoveAll(c.Dir)
}

// page copies the HTML report of a run.
func page(dir, pages string, fault nemesis.Fault) error {
	b, err := os.ReadFile(jepsen.Page(dir))
	if err != nil {
		return err
	}
	if err := os.MkdirAll(pages, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(pages, string(fault)+".html"), b, 0o644)
}

// versions reports whether a fault requires a previous version.
func versions(f nemesis.Fault) bool { return f == nemesis.MixedVersions || f == nemesis.Upgrade }

// command returns the command line that repeats the run of one fault.
func (t *matrixRun) command(fault nemesis.Fault) string {
	words := fmt.Sprintf("weir-jepsen --faults %s --duration %s --every %s --pause %s --seed %d", fault, t.c.Duration, t.c.Every, t.c.Pause, t.c.Seed)
	if t.c.Nodes != 3 {
		words += fmt.Sprintf(" --nodes %d", t.c.Nodes)
	}
	if t.c.On != jepsen.OnProcesses {
		words += " --on " + t.c.On
	}
	if t.c.LogStore != "" {
		words += " --log-store " + t.c.LogStore
	}
	if t.previous != "" && versions(fault) {
		words += " --previous " + t.previous
	}
	if len(t.c.Workloads) != len(workloads()) {
		words += " --workloads " + strings.Join(t.c.Workloads, ",")
	}
	return words
}

// revision returns the git revision of the checkout; empty if there is none.
func revision(ctx context.Context) string {
	out, err := exec.CommandContext(ctx, "git", "rev-parse", "--short", "HEAD").Output()
	if err != nil {
		return ""
	}
	return string(bytes.TrimSpace(out))
}

// workloads returns the names of all workloads.
func workloads() []string { return slicesx.Map(jepsen.Workloads(), workload.Workload.Name) }
