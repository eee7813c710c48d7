package sandbox

import (
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

// In virtual time, a tenant calls a hook of 5 ms again and again, while the tasks of other tenants never end.
func TestTurns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		cores   int
		hogs    []string // tenants
		gap     time.Duration
		slowest time.Duration
	}{
		"one loop":                {1, []string{"a"}, 10 * time.Millisecond, 5 * time.Millisecond},
		"eight loops of a tenant": {1, []string{"a", "a", "a", "a", "a", "a", "a", "a"}, 10 * time.Millisecond, 5 * time.Millisecond},
		"two cores":               {2, []string{"a", "a", "b"}, 10 * time.Millisecond, 5 * time.Millisecond},
		"no gaps":                 {1, []string{"a"}, 0, 10 * time.Millisecond},
		"loop of the same tenant": {1, []string{"good"}, 10 * time.Millisecond, 5 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, running := &New(Config{Cores: c.cores}).cores, 0
				pause := func(paused bool) {
					running += map[bool]int{true: -1, false: 1}[paused]
					if running > c.cores {
						t.Errorf("%d tasks run", running)
					}
				}
				var hogs []*task
				for _, tenant := range c.hogs {
					hog := &task{tenant: tenant, pause: pause}
					hogs = append(hogs, hog)
					s.begin(hog)
					t.Cleanup(func() { s.leave(hog) })
				}
				time.Sleep(time.Second)
				good, slowest := &task{tenant: "good", pause: pause}, time.Duration(0)
				for range 200 {
					start := time.Now()
					s.begin(good)
					for s.held(good) < 5*time.Millisecond {
						time.Sleep(5*time.Millisecond - s.held(good))
					}
					s.leave(good)
					slowest = max(slowest, time.Since(start))
					time.Sleep(c.gap)
				}
				if slowest > c.slowest {
					t.Errorf("the slowest call took %v, want at most %v", slowest, c.slowest)
				}
				for _, hog := range hogs {
					if least := 1100 * time.Millisecond / time.Duration(len(hogs)); s.held(hog) < least {
						t.Errorf("a task of %s ran for %v, want at least %v", hog.tenant, s.held(hog), least)
					}
				}
			})
		})
	}
}

func TestTenantsGetEqualShares(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &New(Config{Cores: 1}).cores
		var tasks []*task
		for i := range 5 {
			tasks = append(tasks, &task{tenant: fmt.Sprint(min(i, 1)), pause: func(bool) {}})
			s.begin(tasks[i])
			t.Cleanup(func() { s.leave(tasks[i]) })
		}
		time.Sleep(8 * time.Second)
		for i, want := range []float64{4, 1, 1, 1, 1} {
			if got := s.held(tasks[i]).Seconds(); math.Abs(got-want) > 0.1 {
				t.Errorf("task %d ran for %.2f s, want %v", i, got, want)
			}
		}
	})
}
