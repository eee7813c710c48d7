package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/jepsen"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/volume"
)

// plantable lists the defects that a run with two clusters, or with one, can detect.
func plantable(federated bool) string {
	var names []string
	for _, m := range mutants {
		if m.test == "" && federated == (m.linkFault != "") {
			names = append(names, m.name)
		}
	}
	return strings.Join(names, ", ")
}

func find(name string) (mutant, error) {
	i := slices.IndexFunc(mutants, func(m mutant) bool { return m.name == name })
	if i < 0 {
		return mutant{}, fmt.Errorf("%s is not a planted defect; weir-jepsen mutants --help lists them", name)
	}
	return mutants[i], nil
}

// plant writes the changed files, and an overlay file for go build.
func (m *mutant) plant(ctx context.Context, dir string) (overlay string, err error) {
	root, err := sources(ctx)
	if err != nil {
		return "", err
	}
	replaced := map[string]string{}
	for part := m; part != nil; part = part.with {
		changed := filepath.Join(dir, "planted"+strconv.Itoa(len(replaced))+".go")
		if err := part.write(root, changed); err != nil {
			return "", fmt.Errorf("plant %s: %w", m.name, err)
		}
		replaced[filepath.Join(root, part.file)] = changed
	}
	overlay = filepath.Join(dir, "planted.json")
	table, err := json.Marshal(map[string]map[string]string{"Replace": replaced})
	if err != nil {
		return "", err
	}
	return overlay, os.WriteFile(overlay, table, 0o600)
}

// write writes a copy of the source file with the edits.
func (m *mutant) write(root, changed string) error {
	source, err := os.ReadFile(filepath.Join(root, m.file))
	if err != nil {
		return err
	}
	text := string(source)
	for _, e := range m.edits {
		if strings.Count(text, e.from) != 1 {
			return fmt.Errorf("%s does not contain the text %q exactly once; update the text in planted.go", m.file, e.from)
		}
		text = strings.Replace(text, e.from, e.to, 1)
	}
	return os.WriteFile(changed, []byte(text+m.more), 0o600)
}

// mutantResult is the result for a planted defect.
type mutantResult struct {
	Name, Result string
	Seconds      float64
	Command      string
}

// caught is the result for a detected defect.
const caught = "caught"

func mutantsCommand() *cobra.Command {
	var only []string
	var list strings.Builder
	for _, m := range mutants {
		fmt.Fprintf(&list, "  %-18s %s\n", m.name, m.says)
	}
	c := jepsen.Config{Nodes: 3, On: jepsen.OnProcesses}
	cmd := &cobra.Command{
		Use:   "mutants",
		Short: "Verify that known defects are detected",
		Long: `Mutants verifies that the checks can fail. For each known defect it changes one file of the source during
the build, and runs the check that must detect it: a cluster with faults and workloads, or a unit test.
It does not modify the source tree.

` + list.String(),
		Example: `  weir-jepsen mutants
  weir-jepsen mutants --only older-access,cache`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var chosen []mutant
			if len(only) == 0 {
				chosen = possibleMutants()
			}
			for _, name := range only {
				m, err := find(name)
				if err != nil {
					return err
				}
				chosen = append(chosen, m)
			}
			if _, err := sources(cmd.Context()); err != nil {
				return err
			}
			return tryAll(cmd.Context(), &c, chosen)
		},
	}
	f := cmd.Flags()
	f.StringSliceVar(&only, "only", nil, "defects to plant (default: all)")
	f.DurationVar(&c.Duration, "duration", 20*time.Second, "duration of each run")
	f.DurationVar(&c.Every, "every", 3*time.Second, "mean time between faults")
	f.DurationVar(&c.Pause, "pause", 20*time.Millisecond, "maximum pause of a client between two calls")
	f.Uint64Var(&c.Seed, "seed", 1, "seed of the faults and client operations")
	return cmd
}

// possibleMutants returns all defects. Without loop devices, it names and omits those that need them.
func possibleMutants() (possible []mutant) {
	if volume.Possible() == nil {
		return mutants
	}

	for _, m := range mutants {
		if fault := nemesis.Fault(m.faults); fault != "" && fault.Volumes() {
			fmt.Println(jepsen.Skip{Name: m.name, Requires: fault.Needs()})
		} else {
			possible = append(possible, m)
		}
	}
	return possible
}

// tryAll tests one defect after the other. It returns an error unless all are detected.
func tryAll(ctx context.Context, c *jepsen.Config, chosen []mutant) error {
	var all []mutantResult
	missed := 0
	for i := range chosen {
		t := chosen[i].judge(ctx, c)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		fmt.Fprintf(os.Stderr, "%-18s %s in %.0f s\n", t.Name, t.Result, t.Seconds)
		all = append(all, t)
		if t.Result != caught {
			missed++
		}
	}
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, "fault\tresult\tseconds\tby")
	for _, t := range all {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%.0f\t%s\n", t.Name, t.Result, t.Seconds, t.Command)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	if missed > 0 {
		return fmt.Errorf("%d of %d planted defects were not detected", missed, len(all))
	}
	return nil
}

// judge tests a defect and returns the result.
func (m *mutant) judge(ctx context.Context, c *jepsen.Config) mutantResult {
	t := mutantResult{Name: m.name, Result: "missed", Command: m.command(c)}
	begin := time.Now()
	noticed, err := m.try(ctx, c)
	t.Seconds = time.Since(begin).Round(time.Second).Seconds()
	switch {
	case noticed:
		t.Result = caught
	case err != nil:
		t.Result = "failed: " + err.Error()
	}
	return t
}

// command returns the command that detects the defect.
func (m *mutant) command(c *jepsen.Config) string {
	if m.test != "" {
		return "go test " + m.test
	}
	if m.linkFault != "" {
		return fmt.Sprintf("weir-jepsen federation --mutant %s --faults= --link-faults %s --duration %s --every %s --pause %s --seed %d",
			m.name, m.linkFault, c.Duration, c.Every, c.Pause, c.Seed)
	}
	return fmt.Sprintf("weir-jepsen --mutant %s --faults %s --workloads %s --duration %s --every %s --pause %s --seed %d",
		m.name, m.faults, m.workloads, c.Duration, c.Every, c.Pause, c.Seed)
}

// try plants a defect and reports whether it was detected.
func (m *mutant) try(ctx context.Context, c *jepsen.Config) (noticed bool, err error) {
	dir, err := os.MkdirTemp("", "weir-jepsen-mutant-")
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if m.test != "" {
		return m.fails(ctx, dir)
	}
	own := *c
	own.Dir, own.Log = dir, io.Discard
	run := jepsen.Run
	if m.linkFault == "" {
		own.Faults, own.Workloads = []nemesis.Fault{nemesis.Fault(m.faults)}, strings.Split(m.workloads, ",")
	} else {
		run, own.Settle = jepsen.Federate, settleTimeout/3
		if own.LinkFaults, err = jepsen.ChooseLinkFaults([]string{m.linkFault}); err != nil {
			return false, err
		}
	}
	if own.Binary, err = build(ctx, &own, m.name); err != nil {
		return false, err
	}
	report, err := run(ctx, &own)
	return detected(report, err), err
}

// detected reports whether the result of a run shows a defect.
func detected(report *jepsen.Report, err error) bool {
	if errors.Is(err, nemesis.ErrDisagree) || errors.Is(err, nemesis.ErrLost) {
		return true
	}
	if err != nil && (report == nil || report.Failure == "") {
		return false
	}
	return report.Violated()
}

// fails reports whether the test of the package fails with the defect. A build failure is an error.
func (m *mutant) fails(ctx context.Context, dir string) (bool, error) {
	overlay, err := m.plant(ctx, dir)
	if err != nil {
		return false, err
	}
	args := append([]string{"test", "-overlay", overlay, "-count=1"}, strings.Fields(m.test)...)
	out, err := exec.CommandContext(ctx, "go", args...).CombinedOutput()
	switch {
	case err == nil:
		return false, nil
	case bytes.Contains(out, []byte("--- FAIL: ")) || bytes.Contains(out, []byte("\npanic: ")):
		return true, nil
	}
	return false, fmt.Errorf("go %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(out))
}
