package runner

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/sleep"
)

// The pause before a failed task is restarted doubles from the first to the longest. It starts again with the first after the
// task has run for the longest.
const (
	firstPause   = time.Second
	longestPause = time.Minute
)

// settingsEvery is the shortest time between two checks whether the cluster is paused. Store.Leading holds effects back in
// between.
const settingsEvery = 250 * time.Millisecond

// Runner runs tasks while its node leads.
type Runner struct {
	store Store
	log   *slog.Logger
	tasks []*tracked
	// leading is held by Run, so that the tasks of two terms never overlap.
	leading sync.Mutex
}

// New returns a runner of tasks.
func New(s Store, log *slog.Logger, tasks ...Task) *Runner {
	r := &Runner{store: s, log: log}
	for _, t := range tasks {
		r.tasks = append(r.tasks, &tracked{Task: t, now: s.Now, status: system.Task{Name: t.Name, Outward: t.Outward}})
	}
	return r
}

// Run runs all tasks until the context ends, and waits for them.
func (r *Runner) Run(ctx context.Context) {
	r.leading.Lock()
	defer r.leading.Unlock()
	var started sync.WaitGroup
	for _, t := range r.tasks {
		if t.Blocking {
			r.supervise(ctx, t)
		} else {
			started.Go(func() { r.supervise(ctx, t) })
		}
	}
	<-ctx.Done()
	started.Wait()
	for _, t := range r.tasks {
		t.enter("")
	}
}

var errPaused = errors.New("the cluster is paused")

// supervise restarts a task until it is done or the context ends.
func (r *Runner) supervise(ctx context.Context, t *tracked) {
	ctx = context.WithValue(ctx, taskKey{}, t)
	run := r.run
	if t.Outward {
		run = r.runUnlessPaused
	}
	for pause := firstPause; ctx.Err() == nil; {
		began := time.Now()
		err := run(ctx, t)
		switch {
		case ctx.Err() != nil, errors.Is(err, errPaused):
			continue
		case err == nil, errors.Is(err, ErrDone):
			t.enter(done)
			return
		case time.Since(began) >= longestPause:
			pause = firstPause
		}
		t.enter(failed)
		Report(ctx, err)
		r.log.Warn("background task failed", "task", t.Name, "restart_in", pause, "error", err)
		sleep.For(ctx, pause)
		pause = min(2*pause, longestPause)
	}
}

// run runs a task once, and converts a panic to an error.
func (r *Runner) run(ctx context.Context, t *tracked) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	t.enter(running)
	Report(ctx, nil)
	err := Recover(func() error { return t.Run(ctx) })
	if p := (*panicError)(nil); errors.As(err, &p) {
		r.log.Error("background task panicked", "task", t.Name, "stack", string(p.stack))
	}
	return err
}

// runUnlessPaused waits until the cluster is not paused, and runs a task until it is.
func (r *Runner) runUnlessPaused(ctx context.Context, t *tracked) error {
	t.enter(paused)
	if err := r.awaitPaused(ctx, false); err != nil {
		return err
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watching.Go(func() { cancel(cmp.Or(r.awaitPaused(ctx, true), errPaused)) })
	err := r.run(ctx, t)
	return cmp.Or(context.Cause(ctx), err)
}

// awaitPaused returns when the cluster is paused, or when it is not.
func (r *Runner) awaitPaused(ctx context.Context, want bool) error {
	for {
		seen, is := r.store.Published(), false
		err := r.store.Look(func(v state.View) error {
			_, is = system.Paused(v)
			return nil
		})
		if err != nil || is == want {
			return err
		}
		sleep.For(ctx, settingsEvery)
		if err := r.store.WaitChange(ctx, seen); err != nil {
			return err
		}
	}
}
