// Package notify reads the audit trail on the leader, and creates the notifications of core/notifications.
package notify

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// pause is the shortest time between two reads of new entries.
	pause = 20 * time.Millisecond
	// While others write, an event that takes several commands leaves them most of the CPU: each candidate may take
	// perCandidate, but a pause is at most maxYield times as long as the work before it.
	perCandidate = 480 * time.Microsecond
	maxYield     = 5
	// maxReads is the number of batches after which a backlog gets a turn, although the trail has more.
	maxReads = 64

	// Without notifications, the position is stored after storeSkipped entries, a second after an event that matched a rule,
	// or after a day. The second keeps the next leader from selecting recipients that have gained access since.
	storeSkipped = 10_000
	storeMatched = time.Second
	storeAnyway  = 24 * time.Hour
)

// Totals counts what this node has done as the leader.
type Totals struct{ Created, Folded atomic.Uint64 }

// Task returns the leader task that creates notifications. It also runs while the cluster is paused, since only the outbox
// has effects outside.
func Task(store runner.Store, totals *Totals, log *slog.Logger) runner.Task {
	var read, waiting atomic.Uint64
	return runner.Task{
		Name: "notify",
		Position: func(v state.View) uint64 {
			done := audit.Size(v)
			if stored, reading := notifications.PositionOf(v); reading {
				done = min(done, max(stored.Sequence, read.Load()))
			}
			if next := waiting.Load(); next > 0 {
				done = min(done, next-1)
			}
			return done
		},
		Run: func(ctx context.Context) error {
			r := newReader(store, totals, log)
			r.shown, r.waiting, r.limit = &read, &waiting, maxDuration
			return runner.OnChange(store, pause, r.step)(ctx)
		},
	}
}

// reader follows the trail, and gives the backlogs their turns.
type reader struct {
	store  runner.Store
	totals *Totals
	log    *slog.Logger
	rules  *ruleCache
	// read is ahead of stored by the entries that caused no notification. shown is its sequence.
	stored, read notifications.Position
	shown        *atomic.Uint64
	// storeAt is the time at which read must be stored; zero if it equals stored.
	storeAt time.Time
	// used and limit are the fields of each selection.
	used  map[urn.ID]int
	limit time.Duration

	// last is the account that had the last turn. waiting is the sequence of an event that waits for a turn, or 0.
	last    growth.Account
	waiting *atomic.Uint64
	// turnAt is the time at which the backlogs must be read; zero if there are none.
	turnAt time.Time
}

func newReader(store runner.Store, totals *Totals, log *slog.Logger) *reader {
	return &reader{
		store: store, totals: totals, log: log, rules: newRuleCache(), used: map[urn.ID]int{},
		shown: new(atomic.Uint64), waiting: new(atomic.Uint64), turnAt: immediately,
	}
}

// step processes all entries, and all backlogs that have room. New entries come before each turn.
func (r *reader) step(ctx context.Context) (due time.Time, err error) {
	var yieldUntil time.Time
	for more := true; err == nil && ctx.Err() == nil && (more || r.turnIsDue()); {
		sleep.For(ctx, min(time.Until(yieldUntil), pause))
		if more, err = r.readTrail(ctx); err == nil && r.turnIsDue() && !time.Now().Before(yieldUntil) {
			yieldUntil, err = r.turn(ctx)
		}
	}
	if r.storeAt.IsZero() || !r.turnAt.IsZero() && r.turnAt.Before(r.storeAt) {
		return r.turnAt, err
	}
	return r.storeAt, err
}

// readTrail processes up to maxReads batches, and reports whether there are more. Without rules, it reads one cached row.
func (r *reader) readTrail(ctx context.Context) (more bool, err error) {
	err = r.store.Look(func(v state.View) error {
		if _, more = notifications.PositionOf(v); !more {
			r.storeAt = time.Time{}
		}
		return nil
	})
	for i := 0; i < maxReads && more && err == nil; i++ {
		more, err = r.batch(ctx)
	}
	return more, err
}

// batch selects the next recipients and commits them. It reports whether there are more.
func (r *reader) batch(ctx context.Context) (more bool, err error) {
	var s *selection
	start, before := time.Now(), r.store.Published()
	err = r.store.Confirmed(ctx, func(v *op.View) error {
		if r.resume(v) {
			s = newSelection(v, r.rules, r.read, r.log)
			s.used, s.limit = r.used, r.limit
			if more = s.fill(); !more {
				clear(r.used)
			}
		} else {
			r.storeAt = time.Time{}
		}
		return nil
	})
	if s == nil || err != nil {
		return false, err
	}
	withinEntry := s.position.Position == r.read.Position
	r.read = s.position
	if r.mustStore(s) {
		if len(s.deferred) > 0 {
			r.turnAt = immediately
			r.waiting.CompareAndSwap(0, s.deferred[0].Sequence)
		}
		in := notifications.CreateManyInput{From: r.stored, To: r.read, Matches: s.matches, Deferred: s.deferred}
		out, err := notifications.CreateMany.Call(ctx, r.store.System(), in)
		if err != nil {
			return false, fmt.Errorf("create notifications: %w", err)
		}
		r.stored, r.storeAt = r.read, time.Time{}
		r.count(out)
	}
	r.shown.Store(r.read.Sequence)
	if more && withinEntry {
		sleep.For(ctx, r.yield(start, before, s.candidates))
	}
	return more, nil
}

// yield returns the pause after a command whose selection began at a time and a revision.
func (r *reader) yield(start time.Time, before uint64, candidates int) time.Duration {
	if r.store.Published() <= before+runner.OwnRevisions {
		return 0
	}
	took := time.Since(start)
	return min(time.Duration(candidates)*perCandidate-took, maxYield*took)
}

func (r *reader) count(out notifications.CreateManyOutput) {
	r.totals.Created.Add(uint64(out.Created))
	r.totals.Folded.Add(uint64(out.Folded))
	if out.Dropped > 0 {
		r.log.Warn("notification backlog is full; events were dropped", "events", out.Dropped)
	}
}

// resume returns to the stored position if it is not the expected one. It reports whether the trail must be read.
func (r *reader) resume(v *op.View) bool {
	stored, reading := notifications.PositionOf(v)
	if stored != r.stored {
		r.stored, r.read, r.storeAt = stored, stored, time.Time{}
		r.turnAt = immediately // the command of a former leader may have deferred events
	}
	return reading
}

// mustStore reports whether a selection is worth a log entry now. Otherwise it sets the time at which it is.
func (r *reader) mustStore(s *selection) bool {
	if r.read == r.stored {
		return false
	}
	now, wait := r.store.Now(), storeAnyway
	if s.matched {
		wait = storeMatched
	}
	if at := now.Add(wait); r.storeAt.IsZero() || at.Before(r.storeAt) {
		r.storeAt = at
	}
	return len(s.matches)+len(s.deferred) > 0 || r.read.Sequence >= r.stored.Sequence+storeSkipped || !now.Before(r.storeAt)
}
