package stream

import (
	"context"
	"slices"
	"sync"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events/live"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/worker/runner"
)

// batchesPerRound limits the entries that one round passes, so that the checks of access are not late.
const batchesPerRound = 20

// sleepers are the event streams that have read all entries. The monitor reads each new entry once for all of them, and
// wakes only those that it may concern.
type sleepers struct {
	mu  sync.Mutex // also guards the followers
	all []sleeper
}

// sleeper is one of them. Its summary can be ahead of its follower.
type sleeper struct {
	live.Summary
	follower live.Follower
	wakeup   chan struct{}
}

// add returns a channel that is closed when the follower must read, or nil if it must do so after each round.
func (s *sleepers) add(f live.Follower) <-chan struct{} {
	summary, ok := f.Summary()
	if !ok {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	wakeup := make(chan struct{})
	s.all = append(s.all, sleeper{summary, f, wakeup})

	return wakeup
}

func (s *sleepers) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()

	return len(s.all)
}

// wake wakes and removes the sleepers for which a condition holds.
func (s *sleepers) wake(isDue func(x *sleeper) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for i := len(s.all) - 1; i >= 0; i-- {
		if x := &s.all[i]; isDue(x) {
			x.follower.SkipTo(x.Position)
			close(x.wakeup)

			last := len(s.all) - 1
			s.all[i] = s.all[last]
			s.all = slices.Delete(s.all, last, last+1)
		}
	}
}

// oldest returns the earliest position of the sleepers, or end if that is earlier.
func (s *sleepers) oldest(end audit.Position) audit.Position {
	s.mu.Lock()
	defer s.mu.Unlock()

	for i := range s.all {
		if s.all[i].Position.Before(end) {
			end = s.all[i].Position
		}
	}

	return end
}

// pass offers the next batch of a state to the sleepers, and reports whether it has a further one.
func (s *sleepers) pass(v *op.View) (more bool) {
	end := audit.End(v.Now)
	oldest := s.oldest(end)
	if oldest == end {
		return false
	}

	b := live.ReadBatch(v, oldest)
	s.wake(func(x *sleeper) bool {
		if x.Position.Before(oldest) || x.Skip(b) { // one that was added meanwhile has requested another round
			return false
		}

		x.follower.SkipTo(x.Position)
		if !x.follower.Skip(b) {
			return true
		}

		x.Position.Sequence = max(x.Position.Sequence, b.Next.Sequence)

		return false
	})

	return b.More
}

// dispatch wakes the sleepers that the newest entries may concern.
func (m *Monitor) dispatch(ctx context.Context) {
	if m.sleepers.count() == 0 { // one that is added meanwhile requests another round
		return
	}

	err := runner.Recover(func() error {
		return m.config.Store.Newest(ctx, func(v op.View) error {
			m.config.complete(&v)
			for range batchesPerRound {
				if !m.sleepers.pass(&v) {
					return nil
				}
			}

			m.requestRound()

			return nil
		})
	})
	if err != nil { // each stream reads the entries itself, and ends if that fails too
		m.sleepers.wake(func(*sleeper) bool { return true })
	}
}
