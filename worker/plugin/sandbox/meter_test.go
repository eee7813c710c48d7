package sandbox

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestLimitGrowsWithTheInput(t *testing.T) {
	t.Parallel()
	p := New(Config{})
	for size, extra := range map[int]time.Duration{0: 0, 1 << 10: 4 * time.Millisecond, 500 << 10: 2 * time.Second, 64 << 20: 2500 * time.Millisecond} {
		if b, a := p.limit(before, size), p.limit(after, size); b != BeforeLimit+extra || a != AfterLimit+extra {
			t.Errorf("%d bytes get %v and %v, want %v more than none", size, b, a, extra)
		}
	}
}

// The process uses no processor time, as on a machine that never runs it.
func TestOnlyOwnTimeIsATimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &process{ctx: t.Context(), pid: 1 << 23, cores: &New(Config{}).cores, clockFactor: clockFactor, task: task{pause: func(bool) {}}}
		m := c.measure(time.Second)
		defer m.stop()
		m.hasCPU = true
		time.Sleep(19 * time.Second)
		if err := errors.Join(m.sleep(t.Context(), 600*time.Millisecond), m.checkTime()); err != nil {
			t.Errorf("before both limits: %v", err)
		}
		time.Sleep(400 * time.Millisecond)
		if err := m.checkTime(); !errors.Is(err, ErrOverloaded) {
			t.Errorf("after 20 times the limit on the clock: %v", err)
		}
		if err := m.sleep(t.Context(), 400*time.Millisecond); reason(err) != "timeout" {
			t.Errorf("after sleeps of the whole limit: %v", err)
		}
	})
}

// A request has a timeout of its own, which can fire before the run's timer.
func TestReplyAtTheLimitIsATimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for range 200 { // timers of the same instant fire in a random order
			c := &process{ctx: t.Context(), pid: 1 << 23, cores: &New(Config{}).cores, clockFactor: clockFactor, task: task{pause: func(bool) {}}}
			m := c.measure(time.Second)
			_, err := m.await(t.Context(), func(context.Context) []byte { time.Sleep(time.Second); return nil })
			m.stop()
			if reason(err) != "timeout" {
				t.Fatalf("got %v, want a timeout", err)
			}
		}
	})
}
