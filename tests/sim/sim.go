package sim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// Report is the result of running a schedule.
type Report struct {
	Schedule *Schedule
	// Violations are violated guarantees; empty after a successful run.
	Violations []string
	// Events are the faults and the reactions of nodes.
	Events []string
	// Stacks are the stacks of the goroutines of a run that did not end; empty otherwise.
	Stacks string
	// Calls counts the clients' calls by outcome.
	Calls map[history.Outcome]int
	// Installs is the number of snapshots that nodes received from others.
	Installs int
	// Recovery is the time from the end of the last fault until every node accepted a write.
	// Virtual and Real are the duration of the run in virtual and real time.
	Recovery, Virtual, Real time.Duration

	registers []history.Operation[model.RegisterInput, model.RegisterOutput]
	accesses  []history.Operation[model.AccessInput, model.AccessOutput]

	registerVerdict, accessVerdict model.Verdict
}

// Void reports whether too few calls succeeded for a meaningful result.
func (r *Report) Void() bool {
	total := 0
	for _, n := range r.Calls {
		total += n
	}
	return (r.Calls[history.OK]+r.Calls[history.Refused])*10 < total*6
}

// recoverLeaked handles the panic about goroutines that outlive the synctest bubble. It passes
// on all other panics.
func (r *Report) recoverLeaked(p any) {
	if text := fmt.Sprint(p); !strings.Contains(text, "blocked goroutines remain") {
		panic(p)
	}
	r.Events = append(r.Events, "goroutines were leaked")
}

// epoch is the start time of a schedule. Synctest bubbles start earlier, before the cluster's
// certificates are valid.
var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// Times after the last fault, in virtual time.
const (
	recovery = 30 * time.Second
	quiet    = 30 * time.Second
)

// stuck is the virtual time after which a run is considered to wait forever. Timers of the nodes keep the bubble from detecting it.
const stuck = 10 * time.Minute

// Options are the options of a run.
type Options struct {
	// Defect is injected into the cluster.
	Defect Defect
	// Log receives the log output of the nodes. Optional.
	Log *slog.Logger
}

// Run runs a schedule in its own synctest bubble and checks the result. It does not fail the
// test; the report contains the violations.
func Run(t *testing.T, s *Schedule, o Options) *Report {
	t.Helper()
	report := &Report{Schedule: s}
	dir := t.TempDir()
	begin := time.Now()
	func() {
		// Some of Raft's futures never complete after a shutdown. The goroutines that wait
		// for them are left at the end, and the bubble panics.
		defer func() {
			if p := recover(); p != nil {
				report.recoverLeaked(p)
			}
		}()
		synctest.Test(t, func(*testing.T) { report.run(s, o, dir) })
	}()
	report.checkHistories()
	report.Real = time.Since(begin)
	return report
}

func (r *Report) run(s *Schedule, o Options, dir string) {
	time.Sleep(time.Until(epoch))
	w, err := newSimulation(s, o, dir)
	if err != nil {
		r.Violations = append(r.Violations, err.Error())
		return
	}
	c := &clientGroup{simulation: w, unknown: map[string]int{}, calls: map[history.Outcome]int{}}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := w.play(c); err != nil {
			w.addViolation("%v", err)
		}
		w.close()
	}()
	select {
	case <-ended:
	case <-time.After(stuck):
		// Virtual time stops when this function returns, so the remaining goroutines stay blocked.
		synctest.Wait()
		r.Stacks = stacks()
		w.addViolation("the run has not ended after %v", stuck)
	}
	r.Violations, r.Events = w.violations, w.events
	r.Calls, r.registers, r.accesses = c.calls, c.registers, c.accesses
	r.Installs = int(w.installs.Load())
	r.Virtual, r.Recovery = time.Since(w.begin), w.recovered
}

// play runs the schedule and then checks the cluster.
func (w *simulation) play(c *clientGroup) error {
	for _, h := range w.hosts {
		if err := h.start(); err != nil {
			return err
		}
	}
	ctx, cancel := within(time.Minute)
	defer cancel()
	if err := c.found(ctx); err != nil {
		return err
	}
	w.begin = time.Now()
	w.working.Store(true)
	if w.float() < 0.5 {
		w.transferLeadership()
	}
	byClient := map[int][]numberedCommand{}
	for i, command := range w.schedule.Commands {
		byClient[command.Client] = append(byClient[command.Client], numberedCommand{command, i + 1})
	}
	var clients, faults sync.WaitGroup
	for _, list := range byClient {
		clients.Go(func() { c.work(list) })
	}
	for _, f := range w.schedule.Faults {
		faults.Go(func() {
			time.Sleep(f.At)
			w.runFault(f)
		})
	}
	faults.Wait()
	w.helpers.Wait()
	err := w.checkRecovery(c)
	clients.Wait()
	return errors.Join(err, w.compareTrails(c), w.checkLevels(), w.listDifferences())
}

// checkRecovery checks that the cluster accepts writes without faults, and that all nodes have
// the same state.
func (w *simulation) checkRecovery(c *clientGroup) error {
	begin := time.Now()
	w.note("all faults have ended")
	ctx, cancel := within(recovery)
	defer cancel()
	for _, h := range w.hosts {
		err := c.retry(ctx, func(ctx context.Context) error {
			_, err := objects.Create.Call(ctx, caller{host: h, token: c.owner}, objects.CreateInput{Type: "thing", Data: encode("after")})
			return err
		})
		if err != nil {
			w.log.Error("no writes after the last fault", "node", h.name, "goroutines", stacks())
			return fmt.Errorf("%s accepts no writes %v after the last fault: %w", h.name, recovery, err)
		}
	}
	w.recovered = time.Since(begin)
	for i := range c.parts {
		for n := range w.hosts {
			for _, kind := range []CommandKind{Read, See} {
				c.perform(numberedCommand{Command: Command{Client: clients, Node: n + 1, Kind: kind, Part: i}})
			}
			c.look(n, i)
		}
	}
	return nil
}

// bubbleLabel matches the name of a synctest bubble in the first line of a stack.
var bubbleLabel = regexp.MustCompile(`synctest bubble \d+\b`)

// stacks returns the stacks of the goroutines in the caller's bubble.
func stacks() string {
	b := make([]byte, 64<<20)
	every := strings.Split(string(b[:runtime.Stack(b, true)]), "\n\n")
	own := bubbleLabel.FindString(every[0]) // the caller's stack is the first
	return strings.Join(slices.DeleteFunc(every, func(s string) bool { return bubbleLabel.FindString(s) != own }), "\n\n")
}

// compareTrails compares the audit trails of all nodes.
func (w *simulation) compareTrails(c *clientGroup) error {
	ctx, cancel := within(quiet)
	defer cancel()
	var to uint64
	heads := map[string][]string{}
	for _, h := range w.hosts {
		var report struct {
			last  uint64
			head  string
			valid bool
		}
		err := c.retry(ctx, func(ctx context.Context) error {
			v, err := audit.Verify.Call(ctx, caller{host: h, token: c.root}, audit.VerifyInput{To: to})
			report.last, report.head, report.valid = v.Last, v.Head, v.Valid
			return err
		})
		switch {
		case err != nil:
			return fmt.Errorf("verify the trail at %s: %w", h.name, err)
		case !report.valid:
			w.addViolation("the trail of %s is not valid", h.name)
		}
		to = report.last
		heads[report.head] = append(heads[report.head], h.name)
	}
	if len(heads) != 1 {
		w.addViolation("the trails differ at entry %d: %v", to, heads)
	}
	return nil
}

// checkLevels checks that all nodes are at the newest feature level, so that the run has tested the current code.
func (w *simulation) checkLevels() error {
	for _, h := range w.hosts {
		snapshot, err := h.engine.Snapshot(h.engine.Published())
		if err != nil {
			return fmt.Errorf("read the state of %s: %w", h.name, err)
		}
		if level := state.NewView(snapshot, nil).FeatureLevel(); level != system.Level {
			w.addViolation("%s is at feature level %d, not %d", h.name, level, system.Level)
		}
		snapshot.Close()
	}
	return nil
}

// checkLimit limits the time for checking a history, in real time.
const checkLimit = 5 * time.Minute

// checkHistories checks that the clients' observations are linearizable. It runs outside the
// synctest bubble, where the checker's clock would not advance.
func (r *Report) checkHistories() {
	r.registerVerdict = model.Check(model.Register(initial), r.registers, checkLimit)
	if !r.registerVerdict.Holds() {
		r.Violations = append(r.Violations, "the history of objects is not linearizable, or could not be checked: "+string(r.registerVerdict.Result))
	}
	r.accessVerdict = model.Check(model.Access(), r.accesses, checkLimit)
	if !r.accessVerdict.Holds() {
		r.Violations = append(r.Violations, "the history of access checks is not linearizable, or could not be checked: "+string(r.accessVerdict.Result))
	}
}

// Text returns the report as text.
func (r *Report) Text() string {
	lines := slices.Concat(r.Events, r.Violations)
	if r.Stacks != "" {
		lines = slices.Insert(lines, 0, r.Stacks) // first, since the end of a long output is more likely to be kept
	}
	return strings.Join(lines, "\n")
}
