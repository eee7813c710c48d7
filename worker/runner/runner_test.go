package runner_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/runner"
)

func TestRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pauses []int
		ended := time.Now()
		r := testkit.New(t).Lead(runner.Task{Name: "failing", Run: func(ctx context.Context) error {
			pauses = append(pauses, int(time.Since(ended).Seconds()))
			defer func() { ended = time.Now() }()
			switch len(pauses) {
			case 9:
				sleep.For(ctx, time.Minute) // it has recovered
			case 10:
				panic("defect")
			case 11:
				return nil
			}
			return errors.New("no keyring")
		}})
		synctest.Wait()
		if s := r.Status()[0]; s.State != "failed" || s.LastError != "no keyring" {
			t.Errorf("after the first failure: %+v", s)
		}
		pass(time.Hour)
		if want := []int{0, 1, 2, 4, 8, 16, 32, 60, 60, 1, 2}; !slices.Equal(pauses, want) {
			t.Errorf("pauses %v, want %v", pauses, want)
		}
		if s := r.Status()[0]; s.State != "done" || s.Failures != 10 || s.LastError != "panic: defect" {
			t.Errorf("at the end: %+v", s)
		}
	})
}

func TestBlockingTaskRunsFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := make(chan error)
		r := testkit.New(t).Lead(
			runner.Task{Name: "founder", Blocking: true, Run: func(context.Context) error { return <-results }},
			runner.Task{Name: "other", Run: func(context.Context) error { return nil }})
		for i, result := range []error{errors.New("no quorum"), nil} {
			results <- result
			pass(time.Minute)
			if len(r.Status()) != i+1 {
				t.Errorf("after the result %v: %+v", result, r.Status())
			}
		}
	})
}

func TestNoEffectAfterPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		var effects atomic.Int64
		r := s.Lead(runner.Task{Name: "sender", Outward: true, Run: func(ctx context.Context) error {
			for {
				if err := s.Leading(ctx, func(*op.View) error { return nil }); err != nil {
					return err
				}
				effects.Add(1)
				sleep.For(ctx, time.Millisecond)
			}
		}})
		for _, step := range [][2]string{{"cluster.pause", "paused"}, {"cluster.resume", "running"}, {"cluster.pause", "paused"}} {
			pass(10 * time.Millisecond)
			if _, err := s.Admin().Run(t.Context(), &op.Call{Op: step[0], Input: op.JSON(`{}`)}); err != nil {
				t.Fatal(err)
			}
			effects.Store(0)
			pass(time.Second)
			if got := r.Status()[0]; got.State != step[1] || got.Failures != 0 || (effects.Load() == 0) != (step[1] == "paused") {
				t.Errorf("after %s: %d effects, %+v", step[0], effects.Load(), got)
			}
		}
	})
}

func TestOnChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		var steps atomic.Int64
		due := s.Now().Add(24 * time.Hour)
		r := s.Lead(runner.Task{
			Position: func(v state.View) uint64 { return audit.Size(v) - 2 },
			Run: runner.OnChange(s.Gateway, time.Second, func(context.Context) (time.Time, error) {
				steps.Add(1)
				if s.Now().After(due) {
					return time.Time{}, nil
				}
				return due, nil
			}),
		})
		want := func(when string, n int64) {
			t.Helper()
			pass(time.Hour)
			if got := steps.Swap(0); got != n {
				t.Errorf("%s: %d steps, want %d", when, got, n)
			}
		}
		want("idle", 1)
		for i := range 20 {
			s.User(urn.ID(fmt.Sprint("user", i)))
			pass(10 * time.Millisecond)
		}
		want("many changes within the pause", 2)
		s.Clock.Advance(24 * time.Hour)
		want("the clock has stepped past the due time", 1)
		if got := r.Status()[0]; *got.Lag != 2 || int64(got.LastRun) < due.UnixMicro() {
			t.Errorf("status %+v", got)
		}
	})
}

// pass lets virtual time pass.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}
