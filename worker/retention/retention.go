// Package retention runs retention rules on the leader, and removes the remains of purged objects.
package retention

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// pause is the shortest time between two searches for the remains of purged objects.
	pause = 250 * time.Millisecond
	// retryAfter is the time for which a rule rests after a failed step, and stepTimeout bounds a step.
	retryAfter  = 10 * time.Second
	stepTimeout = time.Minute
)

// steps bounds the pause, because a step can wait long for the cold tier, which does not load the cluster.
var steps = runner.Steps{MaxPause: time.Second}

// Sweeper returns the leader task that removes the ciphertext and the files of purged objects. It also runs while the cluster is paused.
func Sweeper(store runner.Store) runner.Task {
	return runner.Task{Name: "purge", Run: runner.OnChange(store, pause, func(ctx context.Context) (time.Time, error) { return time.Time{}, Sweep(ctx, store) })}
}

// Sweep returns when no purged object has remains.
func Sweep(ctx context.Context, store runner.Store) error {
	for position := (lifecycle.SweepInput{}); ; {
		some, err := runner.Read(store, func(v state.View) bool { return !lifecycle.Removed(v, state.MaxTime) })
		if err != nil || !some {
			return err
		}
		if position, err = lifecycle.Sweep.Call(ctx, store.System(), position); err != nil {
			return fmt.Errorf("remove the remains of purged objects: %w", err)
		}
	}
}

// Task returns the leader task that runs the rules. It is outward, so that a restored cluster destroys nothing before it is resumed.
func Task(store runner.Store) runner.Task {
	return runner.Task{Name: "retention", Outward: true, Run: func(ctx context.Context) error {
		r := NewRounds(store)
		return steps.Run(ctx, store, func() (bool, time.Time, error) {
			worked, next, err := r.Next(ctx)
			runner.Report(ctx, err)
			return worked, next, nil
		})
	}}
}

// Rounds gives each tenant one step in turn. A rule that fails does not delay the others.
type Rounds struct {
	store runner.Store
	// failed has the rules that rest.
	failed map[urn.ID]failure
}

type failure struct {
	until time.Time
	err   error
}

// NewRounds returns rounds without a past.
func NewRounds(store runner.Store) *Rounds {
	return &Rounds{store: store, failed: map[urn.ID]failure{}}
}

// Next runs one round, and reports whether any rule was due. next is the time at which one will be; zero if never. It returns
// an error as long as a failed rule waits for its next attempt.
func (r *Rounds) Next(ctx context.Context) (worked bool, next time.Time, err error) {
	now := r.store.Now()
	maps.DeleteFunc(r.failed, func(_ urn.ID, f failure) bool { return !now.Before(f.until) })
	var due []urn.ID
	err = r.store.Look(func(v state.View) error {
		var at state.Time
		if due, at = lifecycle.Due(v, state.Time(now.UnixMicro()), func(rule urn.ID) bool { return r.failed[rule].err == nil }); at != 0 {
			next = time.UnixMicro(int64(at))
		}
		return nil
	})
	for _, rule := range due {
		if err := steps.Do(ctx, r.store, func() error { return r.step(ctx, rule) }); err != nil {
			r.failed[rule] = failure{r.store.Now().Add(retryAfter), fmt.Errorf("run the rule %s: %w", rule, err)}
		}
	}
	for _, f := range r.failed {
		err = f.err
		if next.IsZero() || f.until.Before(next) {
			next = f.until
		}
	}
	return len(due) > 0, next, err
}

// step plans and commits one step.
func (r *Rounds) step(ctx context.Context, rule urn.ID) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	var in *lifecycle.StepInput
	var cold objects.ColdStore
	var org urn.ID
	err := r.store.Leading(ctx, func(v *op.View) error {
		in, cold, org = lifecycle.Plan(v, rule), op.UseIn[objects.ColdStore](v), lifecycle.OrgOf(v, rule)
		return nil
	})
	if err == nil {
		err = in.Store(ctx, cold)
	}
	if err == nil {
		_, err = lifecycle.Step.Call(ctx, op.CausedBy(r.store.System(), org), *in)
	}
	return err
}
