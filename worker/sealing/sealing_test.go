package sealing_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/runner"
	"github.com/weir-store/weir/worker/sealing"
)

// newStore returns a store with a number of objects that are not sealed.
func newStore(t *testing.T, n int) *testkit.Solo {
	t.Helper()
	s := testkit.New(t)

	note := objects.CreateInput{Type: "note", Data: op.JSON(`{"text":"plain"}`)}
	for items := range slices.Chunk(slices.Repeat([]objects.CreateInput{note}, n), 500) {
		testkit.Do(t, s.Admin(), objects.CreateMany.Call, objects.CreateManyInput{Items: items})
	}
	return s
}

// runUntilIdle runs a task in a synctest bubble until it returns or waits, and returns its error.
func runUntilIdle(t *testing.T, task runner.Task) error {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error, 1)
	go func() { result <- task.Run(ctx) }()

	synctest.Wait()
	cancel()
	return <-result
}

func TestTaskSealsEarlierContentInSteps(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 501)
		s.StartSealing()
		steps := s.WatchCauses(objects.Rewrite.Name)
		task := sealing.Task(s.Gateway)

		if err := runUntilIdle(t, task); !errors.Is(err, runner.ErrDone) {
			t.Errorf("the task returned %v, want %v", err, runner.ErrDone)
		}
		if got := len(steps()); got != 2 {
			t.Errorf("the task committed %d steps for 501 objects, want 2", got)
		}
		if got, err := runner.Read(s.Gateway, task.Progress); got != 501 || err != nil {
			t.Errorf("Progress after the task = %d, %v; want 501 and no error", got, err)
		}
	})
}

func TestTaskWaitsWhileSealingIsOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 1)
		before := s.Length()

		if err := runUntilIdle(t, sealing.Task(s.Gateway)); err != nil {
			t.Errorf("with sealing off, the task returned %v, want it to wait", err)
		}
		if got := s.Length() - before; got != 0 {
			t.Errorf("with sealing off, the task added %d log entries, want 0", got)
		}
	})
}
