// Package secretscan searches stored objects for the values of secrets on the leader, and reports findings.
package secretscan

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// pause is the shortest time between two looks for work.
	pause = time.Second
	// rest is how many times as long as a batch took the task waits before the next, if others wrote meanwhile.
	rest = 9
)

// Task returns the leader task that creates findings.
func Task(store runner.Store) runner.Task {
	return runner.Task{
		Name:    "secretscan",
		Outward: true, // findings notify managers
		Run: func(ctx context.Context) error {
			s := &searcher{store: store}
			return runner.OnChange(store, pause, s.step)(ctx)
		},
	}
}

// searcher alternates between the search in recent writes and that in all objects.
type searcher struct {
	store  runner.Store
	recent *recent
	// last is the group whose turn it was.
	last *group
}

// step does all work that is due. Without secrets, it reads one row.
func (s *searcher) step(ctx context.Context) (due time.Time, err error) {
	more, err := runner.Read(s.store, func(v state.View) bool { return fingerprint.TotalsOf(v).Last > 0 })
	for more && err == nil && ctx.Err() == nil {
		var inRecent, inAll bool
		if inRecent, err = s.run(ctx, s.searchRecent); err == nil {
			inAll, err = s.run(ctx, s.searchAll)
		}
		more = inRecent || inAll
	}
	if s.recent != nil && s.recent.due != 0 {
		due = time.UnixMicro(int64(s.recent.due))
	}
	return due, err
}

func (s *searcher) searchRecent(b *batch) (more bool) {
	if s.recent == nil {
		s.recent = &recent{Position: leak.PositionOf(b.view)}
	}
	return s.recent.search(b)
}

// run searches one batch and commits its result. After an error, the task starts again from the stored progress.
func (s *searcher) run(ctx context.Context, search func(b *batch) (more bool)) (more bool, err error) {
	var b *batch
	var took time.Duration
	err = s.store.Leading(ctx, func(v *op.View) error {
		b = newBatch(v)
		if err := b.scanner.Load(v); err != nil {
			return err
		}
		start := time.Now()
		more = search(b)
		if s.store.Published() > v.Revision() {
			took = time.Since(start)
		}
		return nil
	})
	if err != nil {
		return false, fmt.Errorf("search for secrets: %w", err)
	}
	for _, in := range b.reports() {
		if _, err := leak.Report.Call(ctx, op.CausedBy(s.store.System(), b.cause(in)), in); err != nil {
			return false, fmt.Errorf("report the search for secrets: %w", err)
		}
	}
	if more {
		sleep.For(ctx, rest*took)
	}
	return more, nil
}
