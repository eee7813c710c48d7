// Package fuzz compares the store with a model. It creates random principals, groups, organizations,
// scopes, environments, memberships, shares, rules, pipelines and targets, changes them with the real commands, and after each change
// compares the store's access decisions with the model, now and at earlier times.
package fuzz

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/fuzz/machine"
)

// Config configures a run.
type Config struct {
	// Seed determines all random choices: with the same seed, graph n is the same.
	Seed uint64
	// Graphs is the number of graphs, First the number of the first one, and Mutations the
	// number of changes to each.
	Graphs, First, Mutations int
	// Workers is the number of graphs tested concurrently; 0 means one per core.
	Workers int
	// Enough is the number of violations after which the run ends; 0 means 5.
	Enough int
	// Authorizer makes the access decisions in the tested store; nil means the one of core.NewWiring.
	Authorizer op.Authorizer
	// Progress is called after each graph with the number of completed graphs. Optional.
	Progress func(done int)
	// unreduced reports violations with all their steps, which is much faster.
	unreduced bool
}

// Result is the result of a run.
type Result struct {
	Seed       uint64 `json:"seed"`
	Graphs     uint64 `json:"graphs"`
	Mutations  uint64 `json:"mutations"`
	Principals uint64 `json:"principals"`
	Objects    uint64 `json:"objects"`
	Scopes     uint64 `json:"scopes"`
	Shares     uint64 `json:"projections"`
	// Checks is the number of comparisons.
	Checks uint64 `json:"access_checks"`
	// Rollbacks is the number of changes that were rolled back.
	Rollbacks  uint64      `json:"rollbacks"`
	Violations []Violation `json:"violations"`
}

func (r Result) String() string {
	var b strings.Builder
	for _, v := range r.Violations {
		fmt.Fprintf(&b, "%s\n\n", v)
	}
	fmt.Fprintf(&b, "seed %d: %d graphs of %d principals, %d objects, %d scopes and %d shares, changed %d times; %d questions, %d rollbacks, %d differences\n",
		r.Seed, r.Graphs, r.Principals, r.Objects, r.Scopes, r.Shares, r.Mutations, r.Checks, r.Rollbacks, len(r.Violations))
	return b.String()
}

// Violation is a graph for which store and model differ, reduced to few steps.
type Violation struct { //nolint:errname // a result, passed as an error only internally
	Seed  uint64 `json:"seed"`
	Graph int    `json:"graph"`
	// What is the difference after the last line of Script.
	What   string   `json:"what"`
	Script []string `json:"script"`
}

func (v Violation) String() string {
	return fmt.Sprintf("seed %d, graph %d: %s\n  %s", v.Seed, v.Graph, v.What, strings.Join(v.Script, "\n  "))
}

// Run tests the graphs. The error means that a store could not be started or that the context
// ended; differences are in the result.
func Run(ctx context.Context, c Config) (Result, error) {
	wiring := core.NewWiring()
	if c.Authorizer != nil {
		wiring.Op.Authorizer = c.Authorizer
	}
	catalog, err := op.NewWiredCatalog(wiring, core.Sets()...)
	if err != nil {
		return Result{}, err
	}
	if c.Workers == 0 {
		c.Workers = runtime.GOMAXPROCS(0)
	}
	c.Enough = cmp.Or(c.Enough, 5)
	f := &fuzzer{Config: c, catalog: catalog, result: Result{Seed: c.Seed, Violations: []Violation{}}}
	var group sync.WaitGroup
	for range c.Workers {
		group.Go(func() { f.work(ctx) })
	}
	group.Wait()
	return f.result, errors.Join(f.err, ctx.Err())
}

type fuzzer struct {
	Config
	catalog *op.Catalog
	next    atomic.Int64

	mu     sync.Mutex // guards result and err
	result Result
	err    error
}

// work tests graphs until there are no more, or enough violations.
func (f *fuzzer) work(ctx context.Context) {
	for ctx.Err() == nil {
		n := int(f.next.Add(1)) - 1
		if n >= f.Graphs || f.ended() {
			return
		}
		w, err := f.graph(f.First + n)
		f.add(w, err)
	}
}

func (f *fuzzer) ended() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err != nil || len(f.result.Violations) >= f.Enough
}

func (f *fuzzer) add(w *comparedStore, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := &f.result
	var found *Violation
	switch {
	case errors.As(err, &found):
		r.Violations = append(r.Violations, *found)
	case err != nil:
		f.err = errors.Join(f.err, err)
		return
	}
	r.Graphs++
	r.Mutations += uint64(f.Mutations)
	r.Principals += uint64(len(w.principals))
	r.Objects += uint64(len(w.objects))
	r.Scopes += uint64(len(w.scopes))
	r.Shares += uint64(len(w.shares))
	r.Checks += w.checks
	r.Rollbacks += w.rollbacks
	if f.Progress != nil {
		f.Progress(int(r.Graphs))
	}
}

// Error implements error.
func (v *Violation) Error() string { return v.String() }

// script is a graph: its principals, the steps that create it, and the later changes.
type script struct {
	seed, graph uint64
	principals  int
	growth      []step
	mutations   []step
}

const (
	growthSteps = 70
	// periods is the number of periods whose readers are compared at the end of a graph.
	periods = 2
)

func (f *fuzzer) script(n int) script {
	r := rand.New(rand.NewPCG(f.Seed, uint64(n)))
	s := script{seed: f.Seed, graph: uint64(n), principals: 3 + r.IntN(3)}
	for range growthSteps {
		s.growth = append(s.growth, draw(r, growth))
	}
	for range f.Mutations {
		s.mutations = append(s.mutations, draw(r, mutations))
	}
	return s
}

// graph tests one graph. It returns a difference as a reduced *Violation.
func (f *fuzzer) graph(n int) (*comparedStore, error) {
	s := f.script(n)
	w, err := f.play(s)
	var what difference
	if !errors.As(err, &what) {
		return w, err
	}
	if !f.unreduced {
		w, what = f.shorten(s, w, what)
	}
	return w, &Violation{Seed: f.Seed, Graph: n, What: string(what), Script: w.did}
}

// play runs a script on a new store. Errors of the store count as differences, unless it could
// not be started.
func (f *fuzzer) play(s script) (*comparedStore, error) {
	w, err := newComparedStore(f.catalog, s.principals)
	if err != nil {
		return nil, err
	}
	r := rand.New(rand.NewPCG(s.seed, ^s.graph))
	if err := f.steps(w, r, s); err != nil {
		return w, difference(err.Error())
	}
	return w, nil
}

func (f *fuzzer) steps(w *comparedStore, r *rand.Rand, s script) error {
	for _, x := range s.growth {
		if err := w.take(x, growth); err != nil {
			return err
		}
	}
	for _, x := range s.mutations {
		if err := w.take(x, mutations); err != nil {
			return err
		}
		if err := w.compare(r); err != nil {
			return err
		}
	}
	for p := 0; p < len(w.principals) && len(w.past) > 0; p++ {
		checks := []func(*comparison) error{checkPrincipal}
		if p < periods {
			checks = append(checks, checkPeriod)
		}
		if err := w.compareAt(r, p, w.Now, checks...); err != nil {
			return err
		}
	}
	if err := errors.Join(w.checkBlock(r), w.checkEdits(r)); err != nil {
		return err
	}
	return errors.Join(w.checkRollbacks(), w.verify(), w.checkRows(), checkCompliance(w))
}

// verify verifies the audit trail and the states that it describes.
func (w *comparedStore) verify() error {
	now := w.Look(w.Revision())
	report, f, err := machine.Ask(w.Machine, root, audit.Verify, audit.VerifyInput{Bodies: true}, now, now, w.Now)
	if err := machine.Either(f, err); err != nil {
		return err
	}
	if !report.Valid {
		return difference(fmt.Sprintf("the audit trail is not valid: %+v", report))
	}
	return nil
}

// checkCompliance runs the checks of the stored data, which must find no violation.
func checkCompliance(w *comparedStore) error {
	now := w.Look(w.Revision())
	var in compliance.RunInput
	for {
		page, f, err := machine.Ask(w.Machine, root, compliance.Run, in, now, now, w.Now)
		for _, r := range page.Items {
			if r.Found > 0 {
				return difference(fmt.Sprintf("the check %s reports %q", r.Check, r.Violations))
			}
		}
		if !page.HasMore {
			return machine.Either(f, err)
		}
		in.Cursor = string(page.NextCursor)
	}
}

// checkRows checks all rows and indexes for consistency.
func (w *comparedStore) checkRows() (err error) {
	now := w.Look(w.Revision())
	for _, t := range state.Tables() {
		step := state.ScanPosition{Budget: 1 << 30}
		step.Check(now, t, func(f state.Inconsistency) { err = difference(f.String()) })
	}
	return err
}
