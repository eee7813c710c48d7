// Package erasure runs the steps of erasures on the leader.
package erasure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// A search that found only held objects is repeated after holdPause and 20 times its duration.
	holdPause = 2 * time.Second
	// maxBackoff is the longest pause after a step that failed.
	maxBackoff = time.Minute
)

var steps runner.Steps

// Eraser has the positions of the running erasures. The zero Eraser starts all searches at their beginning.
type Eraser struct{ turns map[urn.ID]*turn }

type turn struct {
	// startsAt is Row.StartsAt. An administrator's request changes it, which ends the wait or the backoff.
	startsAt           state.Time
	scan               erasure.Scan
	notBefore          time.Time
	searching, backoff time.Duration
}

// Task returns the leader task.
func Task(store runner.Store) runner.Task {
	return runner.Task{Name: "erasure", Run: func(ctx context.Context) error {
		var e Eraser
		return steps.Run(ctx, store, func() (bool, time.Time, error) {
			more, due, err := e.Round(ctx, store)
			runner.Report(ctx, err)
			return more, due, nil
		})
	}}
}

// Round continues each erasure once. It reports whether one can continue at once, and else when one is due. An erasure that fails
// does not delay the others.
func (e *Eraser) Round(ctx context.Context, store runner.Store) (more bool, due time.Time, _ error) {
	open, err := runner.Read(store, erasure.Active)
	turns := make(map[urn.ID]*turn, len(open))
	for _, row := range open {
		t := e.turns[row.ID]
		if t == nil || t.startsAt != row.StartsAt {
			t = &turn{startsAt: row.StartsAt}
		}
		turns[row.ID] = t
		if !store.Now().Before(t.notBefore) {
			busy, failed := t.step(ctx, store, row)
			more, err = more || busy, errors.Join(err, failed)
		}
		if t.notBefore.After(store.Now()) && (due.IsZero() || t.notBefore.Before(due)) {
			due = t.notBefore
		}
	}
	e.turns = turns
	return more, due, err
}

// step searches a part of the state, and commits the result.
func (t *turn) step(ctx context.Context, store runner.Store, row *erasure.Row) (more bool, err error) {
	var next erasure.Scan
	var idle bool
	out := erasure.Progress{Complete: true}
	err = steps.Do(ctx, store, func() error {
		var in *erasure.StepInput
		start := time.Now()
		err := store.Confirmed(ctx, func(v *op.View) error {
			in, next, idle = t.scan.Next(v, row)
			return nil
		})
		if err == nil && in != nil {
			out, err = erasure.Step.Call(ctx, op.CausedBy(store.System(), row.SubjectID), *in)
		}
		t.searching += time.Since(start)
		return err
	})
	if err != nil || out.Failed {
		t.backoff = min(max(2*t.backoff, time.Second), maxBackoff)
		t.notBefore = store.Now().Add(t.backoff)
		if err != nil {
			err = fmt.Errorf("continue the erasure %s: %w", row.ID, err)
		}
		return false, err
	}
	t.backoff = 0
	if out.Complete {
		t.scan = next
	}
	switch {
	case idle && row.Step == erasure.StepWait:
		t.notBefore = time.UnixMicro(int64(row.StartsAt))
	case idle && row.Step == erasure.StepObjects:
		t.notBefore, t.searching = store.Now().Add(holdPause+20*min(t.searching, maxBackoff)), 0
	}
	return !idle, nil
}
