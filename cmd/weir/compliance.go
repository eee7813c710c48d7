package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/fuzz"
	"github.com/weir-store/weir/server/offline"
)

// errViolated is returned after a report with violations has been printed.
var errViolated = fault.New(fault.ComplianceViolation, "the store violates an invariant; see the report")

func newCheck(target *remote.Target) *cobra.Command {
	var names, data string
	var grouped bool
	c := &cobra.Command{
		Use: compliance.Run.Verb, Short: "Check the invariants of all stored data", Args: noArguments,
		Long: "Run checks all data at one revision, and compares the audit trails of all nodes. With --data it checks the\n" +
			"data directory of a stopped node, or a copy of one, without calling a store; entries that are only in the Raft\n" +
			"log of a node that crashed are not checked.\n" +
			"The exit status is 5 if an invariant is violated.",
		Example: "  weir compliance run\n  weir compliance run --checks trace_integrity,version_integrity\n  weir compliance run --data /var/lib/weir --output json",
	}
	c.Flags().StringVar(&names, "checks", "", "names of checks, separated by commas (default: all)")
	c.Flags().StringVar(&data, "data", "", "data directory of a stopped node, or a copy of one")
	c.Flags().BoolVar(&grouped, "layers", false, "also show the results by layer, extension and invariant, in the text output")
	requireValues(c, "data")
	c.RunE = func(c *cobra.Command, _ []string) error {
		var report offline.CheckReport
		var err error
		if data != "" {
			report, err = checkData(c.Context(), data, names)
		} else {
			report, err = checkCluster(c.Context(), target, names)
		}
		if err != nil {
			return err
		}
		text := checksText(&report)
		if grouped {
			text += compliance.Grouped(core.NewCatalog(), report.Checks)
		}
		if err := target.Report(c, report, text); err != nil || report.Passed {
			return err
		}
		return errViolated
	}
	return c
}

// runChecks shows the progress of a run.
func runChecks(ctx context.Context, runner op.Runner, names string) (offline.CheckReport, error) {
	bar := terminal.NewBar(os.Stderr)
	defer bar.Clear()
	return offline.RunChecks(ctx, runner, names, bar.Show)
}

// checkData checks the data directory of a stopped node.
func checkData(ctx context.Context, dir, names string) (report offline.CheckReport, err error) {
	err = offline.Query(dir, func(runner op.Runner) error {
		report, err = runChecks(ctx, runner, names)
		return err
	})
	return report, err
}

// checkCluster checks a store, and compares the audit trails of its nodes.
func checkCluster(ctx context.Context, target *remote.Target, names string) (offline.CheckReport, error) {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return offline.CheckReport{}, err
	}
	report, err := runChecks(ctx, target.Patient(runner), names)
	if err == nil && names == "" {
		report.Add(compareNodes(ctx, target.Patient(runner), endpoint, target))
	}
	return report, err
}

// compareNodes compares the newest entry of the audit trail on all nodes. Its hash covers all
// entries before.
func compareNodes(ctx context.Context, runner op.Runner, endpoint remote.Endpoint, target *remote.Target) compliance.Result {
	r := compliance.Result{Check: "replica_agreement", Outcome: compliance.Passed, Done: true, Details: "the audit trails of all nodes have the same head", Warnings: []string{}, Violations: []string{}}
	fail := func(format string, args ...any) compliance.Result {
		r.Violations, r.Found, r.Outcome = append(r.Violations, fmt.Sprintf(format, args...)), r.Found+1, compliance.Failed
		return r
	}
	status, err := system.StatusQuery.Call(ctx, runner, system.StatusInput{})
	if err != nil {
		return fail("failed to list the members: %v", err)
	}
	first, err := audit.Verify.Call(ctx, runner, audit.VerifyInput{})
	if err != nil {
		return fail("failed to verify the trail: %v", err)
	}
	for _, n := range status.Nodes {
		one := endpoint
		one.Servers = []string{n.URL}
		dialed, err := target.Dial(one)
		if err != nil {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s: %v", n.ID, err))
			continue
		}
		got, err := audit.Verify.Call(ctx, target.Patient(dialed), audit.VerifyInput{From: first.Last, To: first.Last})
		r.Checked++
		switch {
		case err != nil:
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s is unreachable: %v", n.ID, err))
		case got.Head != first.Head:
			fail("entry %[2]d on %[1]s differs from the entry on %[3]s", n.ID, first.Last, status.NodeID)
		}
	}
	r.Empty = r.Checked == 0
	return r
}

// checksText returns the report as text.
func checksText(r *offline.CheckReport) string {
	text := checksTable(r) + strings.Join(slicesx.Map(r.Checks, func(x compliance.Result) string {
		violations, warnings := offline.Problems(x)
		return labeled("violation, ", violations) + labeled("warning, ", warnings)
	}), "")
	if !r.Passed {
		return text + "\ninvariants are violated\n"
	}
	return text + "\nall invariants hold\n"
}

// checksTable returns a line for each check.
func checksTable(r *offline.CheckReport) string {
	marks := map[string]string{compliance.Passed: "ok", compliance.Failed: "FAILED", compliance.NotApplicable: "-", compliance.Unfinished: "unfinished"}
	rows := [][]string{{"CHECK", "RESULT", "CHECKED", "DETAILS"}}
	empty := 0
	for _, x := range r.Checks {
		mark := marks[x.Outcome]
		if x.Outcome == compliance.Passed && x.Checked == 0 { // nodes of earlier releases do not set Empty
			mark += compliance.NoRows
			empty++
		}
		rows = append(rows, []string{x.Check, mark, strconv.FormatUint(x.Checked, 10), x.Details})
	}
	if empty == 0 {
		return output.Columns(rows)
	}
	return output.Columns(rows) + fmt.Sprintf("\n%d of %d checks had no rows to examine\n", empty, len(r.Checks))
}

// labeled returns a line for each text, after an empty line.
func labeled(label string, texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	return "\n" + label + strings.Join(slicesx.Map(texts, output.Clean), "\n"+label) + "\n"
}

// newFuzz returns the hidden command weir compliance fuzz.
func newFuzz(target *remote.Target) *cobra.Command {
	config := fuzz.Config{}
	c := &cobra.Command{
		Use: "fuzz", Hidden: true, Short: "Compare the access decisions of this program with a model, on random graphs in memory", Args: noArguments,
		Long: "Fuzz generates principals, scopes, memberships, shares and rules, changes them at random through the real\n" +
			"commands, and after each change compares decisions, lists and visible objects with a model, at the newest and at\n" +
			"earlier revisions. It calls no store. It prints a difference as a short script with its seed.",
		Example: "  weir compliance fuzz --graphs 10000 --mutations 100 --seed 7",
	}
	f := c.Flags()
	f.Uint64Var(&config.Seed, "seed", 1, "seed of the random graphs and changes")
	f.IntVar(&config.Graphs, "graphs", 100, "number of graphs")
	f.IntVar(&config.First, "first", 0, "number of the first graph")
	f.IntVar(&config.Mutations, "mutations", 100, "changes per graph")
	f.IntVar(&config.Workers, "workers", 0, "graphs to check in parallel; 0 uses all cores")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if config.Graphs < 1 || config.Mutations < 0 || config.First < 0 || config.Workers < 0 {
			return &failure.UsageError{Problem: "--graphs must be at least 1, and no number may be negative", Fix: "see weir compliance fuzz --help"}
		}
		bar := terminal.NewBar(os.Stderr)
		config.Progress = func(done int) {
			bar.Show(int64(done), int64(config.Graphs), fmt.Sprintf("%d of %d graphs", done, config.Graphs))
		}
		result, err := fuzz.Run(c.Context(), config)
		bar.Clear()
		if err != nil {
			return err
		}
		if err := target.Report(c, result, result.String()); err != nil || len(result.Violations) == 0 {
			return err
		}
		return errViolated
	}
	return c
}
