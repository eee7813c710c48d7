package jepsen

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/jepsen/exchange"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
)

// Federate starts two clusters with a connector, and exchanges objects during faults within both and
// on the link. Then it checks the histories, the copies and the audit trails. The report has a
// result for each direction.
func Federate(ctx context.Context, c *Config) (report *Report, err error) {
	start, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	nodes, err := nemesis.LaunchFederation(start, 2, nemesis.Options{
		Binary: c.Binary, Dir: c.Dir, Nodes: c.Nodes, Seed: c.Seed, LogStore: c.LogStore,
		Failpoints: c.useFailpoints(), Network: c.On == OnProcesses,
	})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, nodes.Close()) }()
	f := &federation{config: c, nodes: nodes}
	if err := f.prepare(start); err != nil {
		return nil, err
	}
	c.say("exchanging objects between two clusters in %s, seed %d", c.Dir, c.Seed)
	err = f.run(ctx)
	report = &Report{Seed: c.Seed, Nodes: c.Nodes, Duration: time.Since(f.begin).Round(time.Second).String(), Faults: f.events}
	report.Skipped = c.skipped
	if err != nil {
		c.say("%v; checking the recorded histories", err)
		var unjudged error
		report.Failure = err.Error()
		report.Results, unjudged = f.load.Judge(ctx, &workload.End{Keep: c.Dir, Broken: true})
		return report, errors.Join(err, unjudged)
	}
	c.say("injected %d faults; checking the histories", len(f.events))
	return report, f.judge(ctx, report)
}

// federation is the state of a run with two clusters.
type federation struct {
	config   *Config
	nodes    *nemesis.Federation
	clusters [2]*workload.Cluster
	plans    [2]nemesis.Plan
	load     *exchange.Workload
	begin    time.Time
	// faulty is held for a cluster during a fault within it.
	faulty [2]sync.Mutex

	mu     sync.Mutex // guards events and the log
	events []nemesis.Event
}

func (f *federation) record(e nemesis.Event) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.config.say("%6s  %s %s, for %s", e.At.Round(time.Second/10), e.Fault, e.Node, e.Lasted.Round(time.Millisecond))
	f.events = append(f.events, e)
}

// prepare plans the faults and connects the clusters.
func (f *federation) prepare(ctx context.Context) (err error) {
	for side, p := range f.nodes.Clusters {
		if f.clusters[side], err = f.config.connect(p, p.Root); err != nil {
			return err
		}
		if f.plans[side], err = f.config.plan(ctx, f.clusters[side]); err != nil {
			return err
		}
		f.plans[side].Lock = &f.faulty[side]
		f.plans[side].After = func(_ context.Context, e nemesis.Event) error {
			e.Node = nemesis.ClusterName(side) + ":" + e.Node
			f.record(e)
			return nil
		}
	}
	f.load, err = exchange.Connect(ctx, f.clusters)
	return err
}

// run runs clients and faults until the time is over or the clients have made all calls.
func (f *federation) run(ctx context.Context) error {
	c := f.config
	ctx, cancel := context.WithTimeout(ctx, c.Duration)
	defer cancel()
	f.begin = time.Now()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer cancel()
		return f.load.Run(ctx, c.Seed, c.Operations)
	})
	group.Go(func() error { return f.disturbLink(ctx) })
	for side, p := range f.nodes.Clusters {
		if len(c.Faults) > 0 {
			group.Go(func() error {
				_, err := nemesis.Rage(ctx, p, c.Seed<<1|uint64(side), f.plans[side])
				return err
			})
		}
	}
	return group.Wait()
}

// judge adds the results of all checks to the report.
func (f *federation) judge(ctx context.Context, report *Report) (err error) {
	settle, cancel := context.WithTimeout(ctx, f.config.Settle)
	defer cancel()
	if report.Results, err = f.load.Judge(settle, &workload.End{Keep: f.config.Dir}); err != nil {
		return err
	}
	report.Chain.Valid = true
	for side, p := range f.nodes.Clusters {
		found, err := chain(ctx, p, f.clusters[side])
		if err != nil {
			return err
		}
		report.Chain = Chain{Entries: report.Chain.Entries + found.Entries, Heads: slices.Concat(report.Chain.Heads, found.Heads), Valid: report.Chain.Valid && found.Valid}
		if _, err := p.Run(ctx, "audit", "export", "--file", f.trail(side)); err != nil {
			return err
		}
	}
	for side := range f.clusters {
		for _, check := range [][]string{{"compliance", "run"}, {"connector", "verify", string(f.load.Connector(side)), "--peer", f.trail(1 - side)}} {
			if err := f.check(ctx, side, &report.Results[side], check); err != nil {
				return err
			}
		}
	}
	return nil
}

// check runs a command of weir in a cluster. If it fails, that is a violation, and its output is kept.
func (f *federation) check(ctx context.Context, side int, r *workload.Result, args []string) error {
	out, failed := f.nodes.Clusters[side].Run(ctx, args...)
	if failed == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	problem, _, _ := strings.Cut(failed.Error(), "\n")
	file := filepath.Join(f.config.Dir, nemesis.ClusterName(side)+"-"+args[0]+".txt")
	r.Violate(problem)
	r.Kept = append(r.Kept, file)
	return os.WriteFile(file, out, 0o600)
}

// trail returns the path of a cluster's exported audit trail.
func (f *federation) trail(side int) string {
	return filepath.Join(f.config.Dir, nemesis.ClusterName(side)+".ndjson")
}
