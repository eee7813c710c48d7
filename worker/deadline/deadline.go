// Package deadline is the leader task that processes deadlines when they are due.
package deadline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// searchEvery is the shortest time between two searches that find nothing.
	searchEvery = 250 * time.Millisecond
	// A search passes the deleted keys before the first deadline, so it slows down as a store ages. Changes then cause the
	// next one only after restFactor times its duration, and at the latest after longestRest.
	restFactor  = 200
	longestRest = 5 * time.Second
	// repeatAfter is the pause after deadlines were not due yet at the time of the log.
	repeatAfter = time.Second
	// maxPropose is the maximum number of records in a call of op.Deadline.Propose.
	maxPropose = 100
)

// Task returns the task that processes the deadlines of a catalog.
func Task(s runner.Store, c *op.Catalog, log *slog.Logger) runner.Task {
	return runner.Task{Name: "deadlines", Run: (&processor{store: s, catalog: c, log: log}).run}
}

type processor struct {
	store   runner.Store
	catalog *op.Catalog
	log     *slog.Logger
}

// search is the result of a search for deadlines.
type search struct {
	level uint64
	due   []deadline.Key
	// next is the earliest deadline in the future; zero if there is none.
	next time.Time
	// from is a time before which the shared table has no deadline, now or later.
	from state.Time
	took time.Duration
}

func (p *processor) run(ctx context.Context) error {
	for last := (search{}); ctx.Err() == nil; {
		seen := p.store.Published()
		s, err := p.search(last.from)
		if err != nil {
			return err
		}
		runner.Report(ctx, nil)
		if len(s.due) == 0 {
			// The faster of two searches counts, since the scheduler may have delayed one.
			p.wait(ctx, seen, s.next, min(s.took, last.took))
		} else if err := p.process(ctx, s, slices.Contains(last.due, s.due[0])); err != nil {
			return err
		}
		last = s
	}
	return nil
}

func (p *processor) search(from state.Time) (s search, err error) {
	began := time.Now()
	err = p.store.Look(func(v state.View) error {
		var next state.Time
		if s.due, next = deadline.Due(v, p.catalog, from, state.Time(p.store.Now().UnixMicro())); next != 0 {
			s.next = time.UnixMicro(int64(next))
		}
		head, err := state.LoadHead(v)
		s.level = v.FeatureLevel()
		s.from = min(head.Time, cmp.Or(next, head.Time))
		if len(s.due) > 0 {
			s.from = min(s.from, s.due[0].At)
		}
		return err
	})
	s.took = time.Since(began)
	return s, err
}

// wait returns at the next deadline, or after a change that may have added an earlier one.
func (p *processor) wait(ctx context.Context, seen uint64, next time.Time, cost time.Duration) {
	rest := min(max(restFactor*cost, searchEvery), longestRest)
	if !next.IsZero() {
		rest = min(rest, next.Sub(p.store.Now()))
	}
	sleep.For(ctx, rest)
	runner.Wait(ctx, p.store, seen, next)
}

// process proposes the deadlines that are due. Unless more are waiting, it then lets the next ones accumulate.
func (p *processor) process(ctx context.Context, s search, repeated bool) error {
	if repeated {
		sleep.For(ctx, repeatAfter)
	}

	var shared, alone []deadline.Key
	proposed := map[string][]string{}
	for _, k := range s.due {
		d, _ := p.catalog.Deadline(k.Kind)
		switch handled := d.Handle != nil && feature.Deadlines.EnabledAt(s.level); {
		case handled && d.Cause != nil:
			alone = append(alone, k)
		case handled:
			shared = append(shared, k)
		case d.Propose != nil || d.Plan != nil:
			proposed[k.Kind] = append(proposed[k.Kind], k.ID)
		}
	}

	err := p.handle(ctx, p.store.System(), shared)
	for _, d := range p.catalog.Deadlines() {
		for ids := range slices.Chunk(proposed[d.Kind], maxPropose) {
			err = errors.Join(err, p.propose(ctx, d, ids))
		}
	}

	for _, k := range alone {
		err = errors.Join(err, p.handleAlone(ctx, k))
	}

	if len(s.due) < deadline.MaxRun {
		sleep.For(ctx, searchEvery)
	}

	return err
}

func (p *processor) propose(ctx context.Context, d op.Deadline, ids []string) error {
	if d.Plan == nil {
		return d.Propose(ctx, p.store.System(), ids)
	}
	var planned func(context.Context, op.Runner) error
	if err := p.store.Confirmed(ctx, func(v *op.View) (err error) {
		planned, err = d.Plan(v, ids)
		return err
	}); err != nil {
		return err
	}
	return planned(ctx, p.store.System())
}

// handleAlone proposes a deadline in the turn of the principal that has caused it.
func (p *processor) handleAlone(ctx context.Context, k deadline.Key) error {
	d, _ := p.catalog.Deadline(k.Kind)
	cause, err := runner.Read(p.store, func(v state.View) urn.ID { return d.Cause(v, k.ID) })
	if err != nil {
		return err
	}
	return p.handle(ctx, op.CausedBy(p.store.System(), cause), []deadline.Key{k})
}

// handle proposes deadline.run until no key is left. If the handlers together write more than one command may, or one panics, it
// proposes each half.
func (p *processor) handle(ctx context.Context, system op.Runner, keys []deadline.Key) error {
	if len(keys) == 0 {
		return nil
	}
	out, err := deadline.Run.Call(ctx, system, deadline.RunInput{Keys: keys})
	if half := len(keys) / 2; half > 0 && (fault.Is(err, fault.LimitExceeded) || fault.Is(err, fault.Internal)) {
		return cmp.Or(p.handle(ctx, system, keys[:half]), p.handle(ctx, system, keys[half:]))
	}
	for _, f := range out.Failed {
		p.log.Warn("failed to process a deadline; trying again in one hour", "kind", f.Kind, "id", f.ID, "error", f.Error)
		runner.Report(ctx, fmt.Errorf("%s %s: %s", f.Kind, f.ID, f.Error))
	}
	return cmp.Or(err, p.handle(ctx, system, keys[len(keys)-out.Left:]))
}
