package runner_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/runner"
)

func TestPauseAfterAStep(t *testing.T) {
	const took = 3 * time.Second
	for name, c := range map[string]struct {
		steps  runner.Steps
		others int
		err    error
		want   time.Duration
	}{
		"idle cluster":     {steps: runner.Steps{PauseFactor: 2}},
		"others write":     {others: 1, want: took},
		"with a factor":    {steps: runner.Steps{PauseFactor: 2}, others: 5, want: 2 * took},
		"with a bound":     {steps: runner.Steps{MaxPause: time.Second}, others: 1, want: time.Second},
		"within the bound": {steps: runner.Steps{MaxPause: time.Minute}, others: 1, want: took},
		"the step fails":   {others: 1, err: errors.New("no quorum")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := testkit.New(t)
				alice, began := s.User("alice"), time.Now()
				err := c.steps.Do(t.Context(), s.Gateway, func() error {
					sleep.For(t.Context(), took)
					for range 1 + c.others { // the first is the command of the step
						if _, err := objects.Create.Call(t.Context(), alice, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}); err != nil {
							t.Error(err)
						}
					}
					return c.err
				})
				if pause := time.Since(began) - took; pause != c.want || !errors.Is(err, c.err) {
					t.Errorf("got %v after a pause of %v, want a pause of %v", err, pause, c.want)
				}
			})
		})
	}
}

func TestStepsRunUntilNoWorkIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		s.Clock.Follow()
		began, due := time.Now(), s.Now().Add(time.Minute)
		var calls []time.Duration
		r := s.Lead(runner.Task{Run: func(ctx context.Context) error {
			return runner.Steps{}.Run(ctx, s.Gateway, func() (bool, time.Time, error) {
				calls = append(calls, time.Since(began).Round(time.Millisecond)) // each reading advances the clock of the store
				if len(calls) == 5 {
					return true, time.Time{}, runner.ErrDone
				}
				return len(calls) < 3, due, nil
			})
		}})
		synctest.Wait()
		s.User("alice")
		pass(time.Hour)
		if state := r.Status()[0].State; state != "done" {
			t.Fatalf("the task is %s", state)
		}
		// Three calls follow each other, one follows the change after the interval, and one is due.
		if want := []time.Duration{0, 0, 0, 250 * time.Millisecond, time.Minute}; !slices.Equal(calls, want) {
			t.Errorf("calls at %v, want %v", calls, want)
		}
	})
}

func TestEndlessStepsEndWithTheContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var calls atomic.Int64
	err := runner.Steps{}.Run(ctx, testkit.New(t).Gateway, func() (bool, time.Time, error) {
		if calls.Add(1) == 3 {
			cancel()
		}
		return true, time.Time{}, nil
	})
	if err != nil || calls.Load() != 3 {
		t.Errorf("got %v after %d calls", err, calls.Load())
	}
}
