// Package runner starts and stops the background tasks of the leader.
package runner

import (
	"context"
	"errors"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
)

// Task is a loop that runs on the leader only.
type Task struct {
	Name string
	// Run works until the context ends or no work can come any more. After an error or a panic, it is called again.
	Run func(ctx context.Context) error
	// Outward tasks have effects outside the cluster. They do not run while the cluster is paused.
	Outward bool
	// Blocking tasks must be done before the tasks that are listed after them start.
	Blocking bool
	// Position returns the last processed entry, for a task that follows the audit trail. It is called concurrently with Run.
	Position func(v state.View) uint64
	// Progress returns the rows that a task with an end has processed. It is called concurrently with Run.
	Progress func(v state.View) uint64
}

// Store is the interface of the node for background tasks.
type Store interface {
	// System returns a runner for internal commands.
	System() op.Runner
	// Look calls fn with the newest published state, if there is one. It may be old on a deposed leader.
	Look(fn func(v state.View) error) error
	// Confirmed calls fn with a state that includes everything that was acknowledged before the call. The view has no caller.
	Confirmed(ctx context.Context, fn func(v *op.View) error) error
	// Leading must precede each effect outside the cluster. It is like Confirmed, but shares one read round among the calls
	// of 100 ms, fails if this node is not the leader, and waits while the cluster is paused.
	Leading(ctx context.Context, fn func(v *op.View) error) error
	// Published returns the newest published revision.
	Published() uint64
	// WaitChange returns when a revision after the given one is published, or with the error of the context.
	WaitChange(ctx context.Context, after uint64) error
	// Now returns the time of the cluster.
	Now() time.Time
}

// Read returns the result of fn for the state that Look shows, or the zero value if there is no state yet.
func Read[T any](s Store, fn func(v state.View) T) (result T, err error) {
	err = s.Look(func(v state.View) error {
		result = fn(v)
		return nil
	})
	return result, err
}

// Plan returns the results of fn for a confirmed state.
func Plan[T any](ctx context.Context, s Store, fn func(v *op.View) (T, error)) (result T, err error) {
	err = s.Confirmed(ctx, func(v *op.View) (err error) {
		result, err = fn(v)
		return err
	})
	return result, err
}

// Step does the work that is due. It returns the time at which more is due if the state does not change; zero if never.
type Step func(ctx context.Context) (due time.Time, err error)

// ErrDone is returned by a Step if no work can come any more.
var ErrDone = errors.New("the task is done")

// OnChange returns a Run function that calls step at once, after each change of the state, and when work is due. There is at
// least the given pause between two calls, which bounds the cost on a busy cluster.
func OnChange(s Store, pause time.Duration, step Step) func(context.Context) error {
	return func(ctx context.Context) error {
		for ctx.Err() == nil {
			seen := s.Published()
			due, err := step(ctx)
			if err != nil {
				return err
			}
			Report(ctx, nil)
			sleep.For(ctx, pause)
			Wait(ctx, s, seen, due)
		}
		return nil
	}
}

// longestTimer bounds how late work is after the clock of the cluster has stepped forward.
const longestTimer = time.Minute

// Wait returns when a revision after seen is published, at the time due unless that is zero, or when the context ends.
func Wait(ctx context.Context, s Store, seen uint64, due time.Time) {
	if due.IsZero() {
		_ = s.WaitChange(ctx, seen) // it fails only with the context
		return
	}
	for changed := false; !changed && ctx.Err() == nil && s.Now().Before(due); {
		timer, cancel := context.WithTimeout(ctx, min(due.Sub(s.Now()), longestTimer))
		changed = s.WaitChange(timer, seen) == nil
		cancel()
	}
}
