package runner

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// The pause before a failed task is restarted doubles from the first to the longest.
const (
	firstPause   = time.Second
	longestPause = time.Minute
)

// pausedEvery is the shortest time between two checks whether the cluster is paused.
const pausedEvery = 50 * time.Millisecond

// Runner runs tasks while its node leads.
type Runner struct {
	store Store
	log   *slog.Logger
	tasks []Task
}

// New returns a runner of tasks.
func New(s Store, log *slog.Logger, tasks ...Task) *Runner {
	return &Runner{store: s, log: log, tasks: tasks}
}

// Run runs all tasks until the context ends, and waits for them.
func (r *Runner) Run(ctx context.Context) {
	var running sync.WaitGroup
	for _, t := range r.tasks {
		running.Go(func() { r.supervise(ctx, t) })
	}
	running.Wait()
}

// supervise restarts a task until the context ends.
func (r *Runner) supervise(ctx context.Context, t Task) {
	for pause := firstPause; ctx.Err() == nil; {
		if err := r.runOnce(ctx, t); err != nil && ctx.Err() == nil {
			r.log.Warn("background task failed", "task", t.Name, "restart_in", pause, "error", err)
			Sleep(ctx, pause)
			pause = min(2*pause, longestPause)
		}
	}
}

// runOnce runs a task until it fails or, if it is an outward one, the cluster is paused.
func (r *Runner) runOnce(ctx context.Context, t Task) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if t.Outward {
		if err := r.awaitPaused(ctx, false); err != nil {
			return err
		}
		go func() {
			defer cancel()
			_ = r.awaitPaused(ctx, true) // the next run reports a lasting error
		}()
	}
	if err := t.Run(ctx); ctx.Err() == nil {
		return err
	}
	return nil
}

// awaitPaused returns when the cluster is paused, or when it is not.
func (r *Runner) awaitPaused(ctx context.Context, want bool) error {
	for {
		seen, paused := r.store.Published(), false
		err := r.store.Look(func(v state.View) error {
			_, paused = system.Paused(v)
			return nil
		})
		if err != nil || paused == want {
			return err
		}
		Sleep(ctx, pausedEvery)
		if err := r.store.WaitChange(ctx, seen); err != nil {
			return err
		}
	}
}
