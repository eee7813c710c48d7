package runner

import (
	"cmp"
	"context"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// Steps paces a task that does a large amount of work in many small commands. A step plans and commits one command. If other
// commands were applied meanwhile, the task then pauses for as long as the step took. So it takes at most half of the time while
// others write, and does not pause on an idle cluster. The zero Steps is ready to use.
type Steps struct {
	// Interval is the shortest time between two searches for work that find none; 250 ms if 0.
	Interval time.Duration
	// PauseFactor multiplies the pause after a step; 1 if 0.
	PauseFactor int
	// MaxPause bounds that pause, unless it is 0.
	MaxPause time.Duration
}

// OwnRevisions is the number of revisions that a log entry with one command adds: one for the command, and one for the head.
const OwnRevisions = 2

// Run calls next for as long as it reports more work, and again after each change of the state or at the time due, unless that is
// zero. It returns the first error of next, or nil when the context ends. next passes each of its steps to Do.
func (s Steps) Run(ctx context.Context, store Store, next func() (more bool, due time.Time, err error)) error {
	return OnChange(store, cmp.Or(s.Interval, 250*time.Millisecond), func(ctx context.Context) (time.Time, error) {
		for {
			more, due, err := next()
			if err != nil || !more || ctx.Err() != nil {
				return due, err
			}
			Report(ctx, nil)
		}
	})(ctx)
}

// Do runs one step, and the pause after it. A step that fails has no pause.
func (s Steps) Do(ctx context.Context, store Store, step func() error) error {
	began, seen := time.Now(), store.Published()
	if err := step(); err != nil {
		return err
	}
	if store.Published() <= seen+OwnRevisions {
		return nil
	}
	pause := time.Since(began) * time.Duration(max(s.PauseFactor, 1))
	if s.MaxPause > 0 {
		pause = min(pause, s.MaxPause)
	}
	sleep.For(ctx, pause)
	return nil
}
