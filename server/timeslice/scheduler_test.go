package timeslice

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// step is the time between two yields.
const step = 500 * time.Microsecond

// machine runs calls in virtual time, and counts those that compute.
type machine struct {
	*Scheduler
	t     *testing.T
	calls sync.WaitGroup

	counting        sync.Mutex // guards the following fields
	computing, most int
}

func withMachine(t *testing.T, cores int, test func(m *machine)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		m := &machine{Scheduler: New(cores), t: t}
		t.Cleanup(func() { // the context of the test has ended
			m.calls.Wait()
			if m.running != 0 || len(m.waiting) != 0 || m.latest.Load() != nil {
				t.Errorf("after the last call, %d slots are in use and %d tenants wait", m.running, len(m.waiting))
			}
			for name, tenant := range m.tenants {
				if tenant.running+tenant.lost != 0 {
					t.Errorf("after the last call, %s has %d slots", name, tenant.running+tenant.lost)
				}
			}
		})
		test(m)
	})
}

// run computes for a time, and returns how long that took.
func (m *machine) run(ctx context.Context, tenant string, work time.Duration) (time.Duration, error) {
	begin, c := time.Now(), m.Begin(tenant, tenant)
	defer c.End()
	for range work / step {
		if err := errors.Join(c.Yield(ctx), ctx.Err()); err != nil {
			return time.Since(begin), err
		}
		m.count(1)
		<-time.After(step)
		m.count(-1)
	}
	return time.Since(begin), nil
}

func (m *machine) count(n int) {
	m.counting.Lock()
	defer m.counting.Unlock()
	m.computing += n
	m.most = max(m.most, m.computing)
}

// flood starts calls that compute until the test ends.
func (m *machine) flood(tenant string, calls int) {
	for range calls {
		m.calls.Go(func() { _, _ = m.run(m.t.Context(), tenant, time.Hour) })
	}
	synctest.Wait()
}

// wantBusy checks the most calls that compute at the same time, once the current slices have ended.
func (m *machine) wantBusy(when string, want int) {
	m.t.Helper()
	<-time.After(2*slice + step/2)
	m.counting.Lock()
	m.most = 0
	m.counting.Unlock()
	<-time.After(5*slice + step/2)
	m.counting.Lock()
	defer m.counting.Unlock()
	if m.most != want {
		m.t.Errorf("%s: %d calls compute, want %d", when, m.most, want)
	}
}

// hold returns a call that has a slot.
func (m *machine) hold(tenant string) *Call {
	m.t.Helper()
	c := m.Begin(tenant, tenant)
	c.started = true
	if err := c.Yield(m.t.Context()); err != nil {
		m.t.Fatal(err)
	}
	return c
}

func TestOneCoreStaysFreeOnlyForOthers(t *testing.T) {
	for cores, shared := range map[int]int{1: 1, 2: 1, 4: 3} {
		withMachine(t, cores, func(m *machine) {
			m.flood("greedy", 20)
			m.wantBusy("alone", cores)
			m.NoteShort("greedy")
			m.wantBusy("after its own short call", cores)
			m.NoteShort("other")
			m.wantBusy("after a short call of another", shared)
			<-time.After(reserveTime)
			m.wantBusy("alone again", cores)
			_, _ = m.run(m.t.Context(), "other", step)
			m.wantBusy("after a call that ended within its first slice", shared)
		})
	}
}

func TestTenantsShareByTimeAndNotByCalls(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		m.flood("greedy", 100)
		<-time.After(decayTime)
		const work = time.Second
		if took, err := m.run(m.t.Context(), "other", work); err != nil || took > 2*work || took < 3*work/2 {
			m.t.Errorf("took %v, want almost twice %v: %v", took, work, err)
		}
	})
}

func TestCallsOfOneTenantTakeTurns(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		m.flood("greedy", 3)
		<-time.After(decayTime)
		if took, err := m.run(m.t.Context(), "greedy", step); err != nil || took > 6*slice+step {
			m.t.Errorf("a short call took %v beside three long ones: %v", took, err)
		}
	})
}

func TestSomeOfTooManyLongCallsFinish(t *testing.T) {
	for _, cores := range []int{1, 2} {
		withMachine(t, cores, func(m *machine) {
			const work, timeout = 100 * time.Millisecond, time.Second
			ctx, cancel := context.WithTimeout(m.t.Context(), timeout)
			defer cancel()
			var finished atomic.Int64
			for range 50 {
				m.calls.Go(func() {
					if _, err := m.run(ctx, "greedy", work); err == nil {
						finished.Add(1)
					}
				})
			}
			m.calls.Wait()
			if want := int64(cores) * int64(timeout/work) / 3; finished.Load() < want {
				m.t.Errorf("%d calls finished on %d cores, want at least %d", finished.Load(), cores, want)
			}
		})
	}
}

func TestFewSimultaneousCallsStartWithoutSlot(t *testing.T) {
	withMachine(t, 2, func(m *machine) {
		m.flood("greedy", 500)
		m.counting.Lock()
		defer m.counting.Unlock()
		if want := int(freeTime/slice) + 2; m.computing != want {
			m.t.Errorf("%d of 500 calls compute, want %d", m.computing, want)
		}
	})
}

func TestOnlyQuietTenantsStartWithoutSlot(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		waits := func() bool {
			holder := m.hold("greedy")
			defer holder.End()
			took, _ := m.run(m.t.Context(), "other", slice)
			return took > slice
		}
		if waits() {
			m.t.Error("the first short call waits")
		}
		_, _ = m.run(m.t.Context(), "other", 10*freeTime)
		if !waits() {
			m.t.Error("a short call after a long one does not wait")
		}
		<-time.After(2 * sweepInterval)
		m.Begin("last", "last").End()
		if len(m.tenants) != 1 {
			m.t.Errorf("%d idle tenants are kept", len(m.tenants)-1)
		}
		if waits() {
			m.t.Error("a short call waits after an idle time")
		}
	})
}

func TestWaitingEndsWithTheContext(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		holder := m.hold("greedy")
		defer holder.End()
		ctx, cancel := context.WithTimeout(m.t.Context(), 3*slice)
		defer cancel()
		if took, err := m.run(ctx, "other", time.Second); !errors.Is(err, context.DeadlineExceeded) || took != 3*slice {
			m.t.Errorf("returned %v after %v", err, took)
		}
	})
}

// A call whose context has ended may get a free slot at the same moment. withMachine checks that none is lost.
func TestEndedCallsReturnTheirSlots(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		ctx, cancel := context.WithCancel(m.t.Context())
		cancel()
		for range 50 {
			c := m.Begin("ann", "ann")
			c.started = true
			_ = c.Yield(ctx)
			c.End()
		}
	})
}

func TestPausedCallsHaveNoSlot(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		paused := m.hold("ann")
		defer paused.End()
		paused.Pause()
		if took, _ := m.run(m.t.Context(), "ann", 5*slice); took != 5*slice {
			m.t.Errorf("a call beside a paused one took %v", took)
		}
		if err := paused.Yield(m.t.Context()); err != nil || m.running != 1 {
			m.t.Errorf("%d slots are in use after the pause: %v", m.running, err)
		}
	})
}

func TestOverdueSlotsGoOnlyToOtherTenants(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		stuck := m.hold("greedy")
		m.flood("greedy", 20)
		if took, _ := m.run(m.t.Context(), "other", 2*slice); took != overdueAfter+slice {
			m.t.Errorf("a call beside a stuck one took %v", took)
		}
		m.wantBusy("while a call of the tenant is stuck", 0)
		stuck.End()
		m.wantBusy("after it has ended", 1)
	})
}

func TestCallThatWaitsForAnotherOfItsTenantEnds(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		outer := m.hold("ann")
		defer outer.End()
		ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
		defer cancel()
		if took, err := m.run(ctx, "ann", 2*slice); err != nil || took != lostAfter+slice {
			m.t.Errorf("the inner call returned %v after %v", err, took)
		}
	})
}

func TestLostSlotsAreLimited(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		first, second := m.hold("greedy"), m.hold("greedy")
		defer first.End()
		defer second.End()
		m.flood("greedy", 5)
		<-time.After(3 * lostAfter)
		m.wantBusy("while two calls of the tenant are stuck", 0)
	})
}

func TestWaitingCallsAreLimitedByTenant(t *testing.T) {
	withMachine(t, 1, func(m *machine) {
		m.flood("greedy", int(freeTime/slice)+1+MaxWaiting)
		if _, err := m.run(m.t.Context(), "greedy", step); !errors.Is(err, ErrTooMany) {
			m.t.Errorf("one call too many: %v", err)
		}
		if _, err := m.run(m.t.Context(), "other", 3*slice); err != nil {
			m.t.Errorf("another tenant: %v", err)
		}
	})
}
