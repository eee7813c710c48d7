package load_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
)

// calls is a caller that runs a function for its n-th call, starting at 1.
type calls struct {
	n  int
	do func(ctx context.Context, n int) error
}

func (c *calls) Call(ctx context.Context) error {
	c.n++
	return c.do(ctx, c.n)
}

func (c *calls) Close() {}

// pause waits in the virtual time of the test.
func pause(ctx context.Context, d time.Duration) error {
	sleep.For(ctx, d)
	return ctx.Err()
}

// measure generates load in virtual time.
func measure(t *testing.T, cfg load.Config, do func(ctx context.Context, n int) error) *load.Result {
	t.Helper()
	r, err := load.Run(t.Context(), cfg, func(int) (load.Caller, error) { return &calls{do: do}, nil })
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func near(got, want float64) bool { return got > want*0.99 && got < want*1.01 }

// TestClosed checks that each client makes a call when the previous one has ended, and that
// only the measured time counts.
func TestClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := measure(t, load.Config{Clients: 4, Warmup: time.Second, Duration: 2500 * time.Millisecond}, func(ctx context.Context, _ int) error {
			return pause(ctx, 10*time.Millisecond)
		})
		if !near(float64(r.Operations), 1000) || !near(r.PerSecond(), 400) || len(r.Seconds) != 3 || !near(float64(r.Seconds[1]), 400) {
			t.Errorf("%d calls, %.1f a second, %v", r.Operations, r.PerSecond(), r.Seconds)
		}
		if !near(r.Milliseconds(50), 10) || !near(r.Milliseconds(100), 10) || r.Failed() != 0 {
			t.Errorf("p50 %v, max %v, %v", r.Milliseconds(50), r.Milliseconds(100), r.Errors)
		}
	})
}

// TestCoordinatedOmission uses a server that responds in a millisecond, but stops for one of
// ten seconds. On a schedule, a tenth of the calls are due in this second and count as slow.
// In a closed loop, only one call is slow.
func TestCoordinatedOmission(t *testing.T) {
	for name, c := range map[string]struct{ rate, p50, p95, p99 float64 }{
		"closed":      {0, 1, 1, 1},
		"on schedule": {100, 1, 500, 900},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				stands := began.Add(5 * time.Second)
				r := measure(t, load.Config{Clients: 1, Duration: 10 * time.Second, Rate: c.rate}, func(ctx context.Context, _ int) error {
					if now := time.Now(); !now.Before(stands) && now.Before(stands.Add(time.Second)) {
						return pause(ctx, stands.Add(time.Second).Sub(now))
					}
					return pause(ctx, time.Millisecond)
				})
				for p, want := range map[float64]float64{50: c.p50, 95: c.p95, 99: c.p99, 100: 1000} {
					if got := r.Milliseconds(p); got < want*0.9 || got > want*1.2 {
						t.Errorf("percentile %v is %v ms, want about %v", p, got, want)
					}
				}
			})
		})
	}
}

// TestTooFewClients checks that calls that were due but never started are reported.
func TestTooFewClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := measure(t, load.Config{Clients: 2, Warmup: time.Second, Duration: time.Second, Rate: 100}, func(ctx context.Context, _ int) error {
			return pause(ctx, 100*time.Millisecond)
		})
		// 200 calls are due and 40 start, in the order in which they are due.
		if !near(float64(r.Operations), 20) || !near(float64(r.Unbegun), 100) {
			t.Errorf("%d calls, %d had not begun", r.Operations, r.Unbegun)
		}
	})
}

func TestRateIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := measure(t, load.Config{Clients: 7, Warmup: time.Second, Duration: 3 * time.Second, Rate: 500}, func(context.Context, int) error { return nil })
		if r.Operations != 1500 || !slices.Equal(r.Seconds, []int64{500, 500, 500}) || r.Unbegun != 0 {
			t.Errorf("%d calls, %v, %d had not begun", r.Operations, r.Seconds, r.Unbegun)
		}
	})
}

// TestFailures checks that failures are counted by code and have no latency.
func TestFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := measure(t, load.Config{Clients: 1, Duration: time.Second}, func(ctx context.Context, n int) error {
			_ = pause(ctx, 10*time.Millisecond)
			switch n % 4 {
			case 0:
				return &load.Error{Code: "no_leader", Detail: "wait"}
			case 1:
				return errors.New("strange")
			}
			return nil
		})
		if r.Operations < 49 || r.Errors["no_leader"] != 25 || r.Errors["other"] != 25 || r.Failed() != 50 || r.First == nil || r.First.Error() != "strange" {
			t.Errorf("%d calls, %v, %v", r.Operations, r.Errors, r.First)
		}
	})
}

// TestUnanswered checks that a run ends although a server does not respond, and that the
// result contains this.
func TestUnanswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		r := measure(t, load.Config{Clients: 3, Duration: 5 * time.Second}, func(ctx context.Context, n int) error {
			if n > 10 {
				return pause(ctx, time.Hour)
			}
			return pause(ctx, 10*time.Millisecond)
		})
		if r.Operations != 30 || r.Errors["unanswered"] != 3 || time.Since(began) > 8*time.Second {
			t.Errorf("%d calls, %v, after %v", r.Operations, r.Errors, time.Since(began))
		}
	})
}

func TestCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		_, err := load.Run(ctx, load.Config{Clients: 2, Duration: time.Hour}, func(int) (load.Caller, error) {
			return &calls{do: func(ctx context.Context, n int) error {
				if n > 5 {
					cancel()
				}
				return pause(ctx, time.Millisecond)
			}}, nil
		})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%v", err)
		}
	})
}

func TestProgressAndBars(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var told []int64
		r := measure(t, load.Config{
			Clients: 1, Warmup: time.Second, Duration: 3500 * time.Millisecond,
			Progress: func(_ time.Duration, ended, _ int64) { told = append(told, ended) },
		}, func(ctx context.Context, n int) error {
			if n%2 == 0 {
				return pause(ctx, 9*time.Millisecond)
			}
			return pause(ctx, time.Millisecond)
		})
		if len(told) != 3 || told[2] < 590 || told[2] > 601 {
			t.Errorf("told %v", told)
		}
		bars := r.Bars()
		if len(bars) != 5 || bars[0].UpTo != 1.024 || bars[4].UpTo != 16.384 || bars[0].Count+bars[4].Count != r.Operations || bars[2].Count != 0 {
			t.Errorf("%+v of %d", bars, r.Operations)
		}
	})
}
