// Package jepsen injects faults into a real cluster while clients use it, and checks the recorded
// histories. It uses the cluster only through its public interfaces.
package jepsen

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/jepsen/files"
	"github.com/weir-store/weir/jepsen/greedy"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/plugins"
	"github.com/weir-store/weir/jepsen/queue"
	"github.com/weir-store/weir/jepsen/release"
	"github.com/weir-store/weir/jepsen/retention"
	"github.com/weir-store/weir/jepsen/usage"
	"github.com/weir-store/weir/jepsen/vault"
	"github.com/weir-store/weir/jepsen/workload"
)

// Config configures a run.
type Config struct {
	// Binary is the weir program.
	Binary string
	// Previous is the program of the previous version.
	Previous string
	// Image is the container image for nodes in containers.
	Image string
	// On is one of Places.
	On string
	// Dir contains the data of the nodes and failing histories.
	Dir      string
	Nodes    int
	Duration time.Duration
	// Seed determines the faults and the calls of clients, but not their interleaving.
	Seed uint64
	// Faults are the faults to inject. Those in Named must be possible; others are skipped if they
	// are not.
	Faults, Named []nemesis.Fault
	// LogStore is bolt or wal.
	LogStore string
	// Sealed makes the cluster seal its content, and adds the workload for retention rules.
	Sealed bool
	// Workloads are the names of the workloads; empty for all.
	Workloads []string
	// Every is the mean time between faults.
	Every time.Duration
	// Length is the duration of each fault; 0 draws one that suits the fault.
	Length time.Duration
	// Rounds ends the run after this number of faults, unless it is 0.
	Rounds int
	// Pause is the maximum pause of a client between two calls.
	Pause time.Duration
	Log   io.Writer

	// LinkFaults are the faults between the clusters of Federate.
	LinkFaults []LinkFault
	// Operations ends Federate after this number of calls, unless it is 0.
	Operations int
	// Settle is the time limit after the faults until all copies equal their originals.
	Settle time.Duration

	// firstCuts is the number of power cuts while the cluster forms.
	firstCuts int
	// skipped lists the parts of the run that are not possible.
	skipped []Skip
}

// Failpoints reports whether the run requires a program with failpoints.
func (c *Config) Failpoints() bool {
	return c.Sealed || slices.ContainsFunc(c.Faults, nemesis.Fault.Failpoints) || slices.ContainsFunc(c.LinkFaults, func(f LinkFault) bool { return f.Failpoints })
}

// say writes a line to the log.
func (c *Config) say(format string, args ...any) { _, _ = fmt.Fprintf(c.Log, format+"\n", args...) }

// Skip is a fault or a workload that a run has left out.
type Skip struct {
	Name     string `json:"name"`
	Requires string `json:"requires"`
}

func (s Skip) String() string {
	return fmt.Sprintf("skipped: %s, which requires %s", s.Name, s.Requires)
}

// Report is the result of a run.
type Report struct {
	Seed     uint64            `json:"seed"`
	Nodes    int               `json:"nodes"`
	Duration string            `json:"duration"`
	Faults   []nemesis.Event   `json:"faults"`
	Results  []workload.Result `json:"results"`
	Chain    Chain             `json:"chain"`
	Skipped  []Skip            `json:"skipped,omitempty"`
	// Failure is set if the cluster did not recover from a fault. The results then cover the recorded histories, and Chain is empty.
	Failure string `json:"failure,omitempty"`
}

// Chain is the audit trail of all nodes at the end.
type Chain struct {
	Entries uint64   `json:"entries"`
	Heads   []string `json:"heads"`
	Valid   bool     `json:"valid"`
}

// Passed reports whether all checks passed and each planned fault was injected.
func (r *Report) Passed(c *Config) bool {
	return len(r.Missing(c)) == 0 && r.Chain.Valid && !slices.ContainsFunc(r.Results, func(w workload.Result) bool { return !w.Passed() })
}

// Missing returns the planned faults that were never injected.
func (r *Report) Missing(c *Config) (missing []nemesis.Fault) {
	planned := slices.Clone(c.Faults)
	for _, f := range c.LinkFaults {
		planned = append(planned, f.Name)
	}
	for _, f := range planned {
		if !slices.ContainsFunc(r.Faults, func(e nemesis.Event) bool { return e.Fault == f }) {
			missing = append(missing, f)
		}
	}
	return missing
}

// Violated reports whether a history is invalid, or the audit trails of the nodes differ.
func (r *Report) Violated() bool {
	return !r.Chain.Valid && r.Failure == "" || slices.ContainsFunc(r.Results, func(w workload.Result) bool { return w.Violated() })
}

// Run starts a cluster, injects faults for the configured time, and checks the histories. If the cluster does not recover
// from a fault, it returns that error together with the verdicts on the histories so far.
func Run(ctx context.Context, c *Config) (report *Report, err error) {
	loads, err := c.loads()
	if err != nil {
		return nil, err
	}
	c.say("starting %d nodes in %s", c.Nodes, c.Dir)
	start, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	nodes, cluster, err := open(start, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, nodes.Close()) }()
	if err := prepare(start, loads, cluster); err != nil {
		return nil, err
	}
	c.say("running %d workloads for %s under %v, seed %d", len(loads), c.Duration, c.Faults, c.Seed)
	report = &Report{Seed: c.Seed, Nodes: c.Nodes, Duration: c.Duration.String(), Skipped: c.skipped}
	end, began := &workload.End{Keep: c.Dir}, time.Now()
	if report.Faults, err = rage(ctx, c, nodes, cluster, loads); err == nil {
		report.Duration = min(c.Duration, time.Since(began).Round(time.Second)).String()
		c.say("injected %d faults; checking the histories", len(report.Faults))
		report.Chain, err = chain(ctx, nodes, cluster)
	}
	if err == nil {
		end.Trail, err = workload.ReadTrail(ctx, cluster)
	}
	if ctx.Err() != nil {
		return report, errors.Join(err, ctx.Err())
	}
	if err != nil {
		c.say("%v; checking the recorded histories", err)
		report.Failure, report.Chain, end.Broken = err.Error(), Chain{}, true
		end.Trail = c.remainingTrail(ctx, cluster)
	}
	for _, w := range loads {
		result, unjudged := w.Judge(ctx, end)
		err = errors.Join(err, unjudged)
		if unjudged == nil {
			report.Results = append(report.Results, result)
		}
	}
	return report, err
}

// prepare prepares the workloads. It replaces a workload by skipped if the cluster does not have its operations.
func prepare(ctx context.Context, loads []workload.Workload, cluster *workload.Cluster) error {
	for i, w := range loads {
		err := w.Prepare(ctx, cluster)
		if errors.Is(err, workload.ErrAbsent) {
			loads[i] = skipped{w}
		} else if err != nil {
			return fmt.Errorf("jepsen: prepare %s: %w", w.Name(), err)
		}
	}
	return nil
}

// skipped replaces a workload whose operations the cluster does not have.
type skipped struct{ workload.Workload }

func (skipped) Run(context.Context, uint64) {}

func (s skipped) Judge(context.Context, *workload.End) (workload.Result, error) {
	return workload.Result{Name: s.Name(), Verdict: workload.Skipped}, nil
}

// remainingTrail returns the audit trail of a cluster that has not recovered, or nil if no node serves it.
func (c *Config) remainingTrail(ctx context.Context, cluster *workload.Cluster) *history.Trail {
	var trail *history.Trail
	_, err := leader(ctx, cluster)
	if err == nil {
		trail, err = workload.ReadTrail(ctx, cluster)
	}
	if err != nil {
		c.say("unknown outcomes stay unknown: %v", err)
	}
	return trail
}

// Workloads returns the default workloads.
func Workloads() []workload.Workload {
	return append(workload.Basic(), &queue.Workload{}, vault.New(12), &release.Workload{}, &files.Workload{}, &usage.Workload{})
}

// Optional returns the workloads that run only if they are named.
func Optional() []workload.Workload {
	return []workload.Workload{&plugins.Workload{}, &greedy.Workload{}}
}

// loads returns the workloads of the run.
func (c *Config) loads() (chosen []workload.Workload, err error) {
	all := append(Workloads(), Optional()...)
	for _, name := range c.Workloads {
		i := slices.IndexFunc(all, func(w workload.Workload) bool { return w.Name() == name })
		if i < 0 {
			return nil, fmt.Errorf("jepsen: %s is not a workload", name)
		}
		chosen = append(chosen, all[i])
	}
	if len(chosen) == 0 {
		chosen = Workloads()
	}
	if c.Sealed {
		chosen = slices.Insert(chosen, 0, workload.Workload(&retention.Workload{}))
	}
	return chosen, nil
}

// rage runs workloads and faults concurrently until the time is over.
func rage(ctx context.Context, c *Config, nodes nemesis.Cluster, cluster *workload.Cluster, loads []workload.Workload) ([]nemesis.Event, error) {
	plan, err := c.plan(ctx, cluster)
	if err != nil {
		return nil, err
	}
	plan.After = func(_ context.Context, e nemesis.Event) error {
		_, err := fmt.Fprintf(c.Log, "%6s  %s %s, for %s; recovered in %s\n", e.At.Round(time.Second), e.Fault, e.Node,
			e.Lasted.Round(time.Millisecond), e.Recovery.Round(time.Millisecond))
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, c.Duration)
	defer cancel()
	var group sync.WaitGroup
	for _, w := range loads {
		group.Go(func() { w.Run(ctx, c.Seed) })
	}
	events, err := nemesis.Rage(ctx, nodes, c.Seed, plan)
	cancel()
	group.Wait()
	return events, err
}

// chain verifies the audit trail on every node up to the same entry.
func chain(ctx context.Context, nodes nemesis.Cluster, c *workload.Cluster) (Chain, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for i := range c.Nodes {
		if err := nodes.Ready(ctx, i); err != nil {
			return Chain{}, err
		}
	}
	return verifyNew(ctx, nodes, c, Chain{})
}

// Save writes the report as JSON and as HTML.
func (r *Report) Save(dir string) error {
	raw, err := op.Marshal(r)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "report.json"), append(raw, '\n'), 0o600); err != nil {
		return fmt.Errorf("jepsen: %w", err)
	}
	return r.draw(Page(dir))
}
