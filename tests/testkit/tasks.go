package testkit

import (
	"sync"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// Lead starts the clock, and runs background tasks until the test ends.
func (s *Solo) Lead(tasks ...runner.Task) *runner.Runner {
	s.Clock.Follow()
	r := runner.New(s.Gateway, s.Config.Logger, tasks...)
	var running sync.WaitGroup
	running.Go(func() { r.Run(s.tb.Context()) })
	s.tb.Cleanup(running.Wait)
	return r
}

// Due returns the deadlines that are due.
func (s *Solo) Due() (due []deadline.Key) {
	s.tb.Helper()
	if err := s.Look(func(v state.View) error {
		due, _ = deadline.Due(v, s.Catalog, 0, state.Time(s.Now().UnixMicro()))
		return nil
	}); err != nil {
		s.tb.Fatal(err)
	}
	return due
}

// RunDeadlines processes the deadlines that are due, like the leader, and returns how many had the given kind.
func (s *Solo) RunDeadlines(kind string) (n int) {
	s.tb.Helper()
	for _, k := range s.Due() {
		out, err := deadline.Run.Call(s.tb.Context(), s.Gateway.System(), deadline.RunInput{Keys: []deadline.Key{k}})
		if err != nil || len(out.Failed) > 0 {
			s.tb.Fatalf("deadline %v: %v %v", k, out.Failed, err)
		}
		if k.Kind == kind {
			n++
		}
	}
	return n
}
