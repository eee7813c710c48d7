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
	// ownRevisions is the number of revisions that one log entry of this task takes.
	ownRevisions = 2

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
	var read atomic.Uint64
	return runner.Task{
		Name: "notify",
		Position: func(v state.View) uint64 {
			if stored, reading := notifications.PositionOf(v); reading {
				return min(max(stored.Sequence, read.Load()), audit.Size(v))
			}
			return audit.Size(v)
		},
		Run: func(ctx context.Context) error {
			r := &reader{store: store, totals: totals, log: log, shown: &read, rules: newRuleCache()}
			return runner.OnChange(store, pause, r.step)(ctx)
		},
	}
}

// reader follows the trail.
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
}

// step processes all entries. Without rules, it reads one cached row.
func (r *reader) step(ctx context.Context) (due time.Time, err error) {
	var reading bool
	err = r.store.Look(func(v state.View) error {
		_, reading = notifications.PositionOf(v)
		return nil
	})
	if !reading {
		return time.Time{}, err
	}
	for more := true; more && err == nil && ctx.Err() == nil; {
		more, err = r.batch(ctx)
	}
	return r.storeAt, err
}

// batch selects the next recipients and commits them. It reports whether there are more.
func (r *reader) batch(ctx context.Context) (more bool, err error) {
	var s *selection
	start, before := time.Now(), r.store.Published()
	err = r.store.Confirmed(ctx, func(v *op.View) error {
		if r.resume(v) {
			s = newSelection(v, r.rules, r.read, r.log)
			more = s.fill()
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
		out, err := notifications.CreateMany.Call(ctx, r.store.System(), notifications.CreateManyInput{From: r.stored, To: r.read, Matches: s.matches})
		if err != nil {
			return false, fmt.Errorf("create notifications: %w", err)
		}
		r.stored, r.storeAt = r.read, time.Time{}
		r.totals.Created.Add(uint64(out.Created))
		r.totals.Folded.Add(uint64(out.Folded))
	}
	r.shown.Store(r.read.Sequence)
	if took := time.Since(start); more && withinEntry && r.store.Published() > before+ownRevisions {
		sleep.For(ctx, min(time.Duration(s.candidates)*perCandidate-took, maxYield*took))
	}
	return more, nil
}

// resume returns to the stored position if it is not the expected one. It reports whether the trail must be read.
func (r *reader) resume(v *op.View) bool {
	stored, reading := notifications.PositionOf(v)
	if stored != r.stored {
		r.stored, r.read, r.storeAt = stored, stored, time.Time{}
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
	return len(s.matches) > 0 || r.read.Sequence >= r.stored.Sequence+storeSkipped || !now.Before(r.storeAt)
}
