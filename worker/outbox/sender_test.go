package outbox_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/worker/runner"
)

// crashable is a node that commits nothing after it has crashed.
type crashable struct {
	runner.Store
	crashed atomic.Bool
}

func (c *crashable) System() op.Runner { return c }

func (c *crashable) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if c.crashed.Load() {
		return nil, errors.New("crashed")
	}
	return c.Store.System().Run(ctx, call)
}

func TestLeaderChanges(t *testing.T) {
	for _, crash := range []bool{true, false} {
		simulate(t, func(t *testing.T, s *store) {
			s.add(addInput{Count: *many})
			for i := range 20 {
				node := &crashable{Store: s.Gateway}
				stop := s.lead(node, sent)
				pass(time.Duration(1+i) * 17 * time.Millisecond)
				node.crashed.Store(crash)
				stop()
			}
			s.lead(s.Gateway, sent)
			pass(time.Hour)
			s.expect(0, 0, "")
			if repeats := s.attempts() - *many; len(s.started) != *many || crash != (repeats > 0) {
				t.Errorf("crashes: %v; %d IDs arrived, with %d repeats", crash, len(s.started), repeats)
			}
		})
	}
}

func TestSuspendedOwner(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		s.User("ann")
		s.add(addInput{Count: *many, Owner: "ann"})
		s.lead(s.Gateway, sent)
		pass(5 * latency / 2)
		s.must(identity.Suspend.Call(t.Context(), s.Admin(), identity.LifecycleInput{ID: "ann"}))
		before := s.attempts()
		pass(time.Hour)
		if before == 0 || s.attempts() != before {
			t.Errorf("%d attempts started before the suspension, and %d in all", before, s.attempts())
		}
		r := s.expect(0, *many-before, outbox.AccessRevoked)[0]
		if _, err := outbox.Retry.Call(t.Context(), s.Admin(), outbox.IDInput{ID: r.ID}); !fault.Is(err, fault.PreconditionFailed) || r.Body != nil {
			t.Errorf("retry of %+v: %v", r, err)
		}
	})
}

func TestSilentDestinationDelaysNoOther(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		s.add(addInput{Count: 2 * *many, Destination: "silent"})
		stop := s.lead(s.Gateway, sent)
		pass(time.Second)
		for i := range 50 {
			s.add(addInput{Count: 5, Destination: strconv.Itoa(i)})
		}
		entries := s.Length()
		pass(time.Second)
		if s.attempts() != 250+4 {
			t.Errorf("%d attempts started", s.attempts())
		}
		pass(time.Hour)
		stop()
		if s.Length() != entries+1 {
			t.Errorf("%d reports", s.Length()-entries)
		}
		s.expect(2**many, 0, "")
	})
}

func TestPauses(t *testing.T) {
	for retryAfter, seconds := range map[int][]float64{
		0:       {10, 40, 160, 640, 2560, 10240, 21600},
		30:      {30, 40, 160, 640, 2560, 10240, 21600},
		1 << 30: {3600, 3600, 3600, 3600, 3600, 10240, 21600},
	} {
		simulate(t, func(t *testing.T, s *store) {
			s.add(addInput{})
			s.lead(s.Gateway, outbox.Outcome{Result: outbox.Failed, RetryAfter: retryAfter, Detail: strings.Repeat("€", 200)})
			pass(72*time.Hour - time.Minute)
			s.expect(1, 0, "")
			pass(7 * time.Hour)
			r := s.expect(0, 1, outbox.Exhausted)[0]
			if s.attempts() < 18 || r.Attempt != s.attempts() || len(r.Error.Detail) != 498 {
				t.Fatalf("after %d attempts: %+v", s.attempts(), r)
			}
			for i, want := range seconds {
				if got := s.started[r.ID][i+1].Sub(s.started[r.ID][i]).Seconds(); got < 0.9*want || got > 1.1*want+1 {
					t.Errorf("Retry-After %d: pause %d is %v s, want %v", retryAfter, i+1, got, want)
				}
			}
		})
	}
}

func TestRetryAndDiscard(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		s.add(addInput{})
		id := outbox.IDInput{ID: s.expect(1, 0, "")[0].ID}
		if _, err := outbox.Retry.Call(t.Context(), s.Admin(), id); !fault.Is(err, fault.PreconditionFailed) {
			t.Errorf("retry of a waiting row: %v", err)
		}
		s.lead(s.Gateway, outbox.Outcome{Result: outbox.Refused})
		pass(time.Hour)
		s.expect(0, 1, outbox.Refused)
		s.must(outbox.Retry.Call(t.Context(), s.Admin(), id))
		pass(time.Hour)
		if r := s.expect(0, 1, outbox.Refused)[0]; r.Attempt != 1 || len(s.started[id.ID]) != 2 {
			t.Errorf("after %d attempts: %+v", s.attempts(), r)
		}
		s.must(outbox.Discard.Call(t.Context(), s.Admin(), id))
		s.expect(0, 0, "")
	})
}

// A report may be repeated, or come late from a former leader.
func TestStaleOutcomes(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		report := func(r *outbox.Row, result string) {
			s.System(outbox.Report.Operation, outbox.ReportInput{Outcomes: []outbox.Outcome{outbox.Outcome{Result: result}.Of(r)}})
		}
		s.add(addInput{})
		first := s.expect(1, 0, "")[0]
		report(first, outbox.Failed)
		report(first, outbox.Refused)
		report(s.expect(1, 0, "")[0], outbox.Refused)
		s.must(outbox.Retry.Call(t.Context(), s.Admin(), outbox.IDInput{ID: first.ID}))
		report(first, outbox.Refused) // the attempt is 0 again
		s.expect(1, 0, "")
	})
}

func TestUnreadableRowWaitsAndExpires(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		s.add(addInput{Body: "from another keyring", ExpiresAt: s.in(time.Hour)})
		s.add(addInput{})
		stop := s.lead(s.Gateway, sent)
		pass(10 * time.Minute)
		stop()
		if r := s.expect(1, 0, "")[0]; r.Attempt != 0 || r.Error.Code != "keyring" || s.attempts() != 1 {
			t.Errorf("after %d attempts: %+v", s.attempts(), r)
		}
		for _, d := range []time.Duration{time.Hour, 29 * 24 * time.Hour} {
			pass(d)
			s.runDeadlines()
			if r := s.expect(0, 1, outbox.Expired)[0]; r.Body != nil {
				t.Error("an expired row has a body")
			}
		}
		pass(24 * time.Hour)
		s.runDeadlines()
		s.expect(0, 0, "")
	})
}

func TestResumeAfterRestore(t *testing.T) {
	for pending, dead := range map[string]int{"": 0, "send": 0, "skip": *many} {
		simulate(t, func(t *testing.T, s *store) {
			s.add(addInput{Count: *many})
			s.System(audit.Begin.Operation, audit.BeginInput{Incarnation: 2, Backup: "b", Digest: strings.Repeat("0", 64), Revision: 1})
			s.lead(s.Gateway, sent)
			pass(time.Hour)
			s.expect(*many, 0, "")
			s.must(system.Resume.Call(t.Context(), s.Admin(), system.PauseInput{Pending: pending}))
			pass(time.Hour)
			s.expect(0, dead, outbox.Restored)
			if s.attempts() != *many-dead {
				t.Errorf("pending %q: %d attempts", pending, s.attempts())
			}
		})
	}
}

func TestSkipKeepsLaterRows(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		s.add(addInput{Count: *many})
		s.must(system.Pause.Call(t.Context(), s.Admin(), system.PauseInput{}))
		for range 2 { // the second call has no effect
			s.must(system.Resume.Call(t.Context(), s.Admin(), system.PauseInput{Pending: "skip"}))
			s.add(addInput{})
		}
		s.runDeadlines()
		s.must(outbox.Retry.Call(t.Context(), s.Admin(), outbox.IDInput{ID: s.expect(2, *many, outbox.Restored)[0].ID}))
		s.lead(s.Gateway, sent)
		pass(time.Hour)
		s.expect(0, *many-1, outbox.Restored)
		if s.attempts() != 3 {
			t.Errorf("%d attempts", s.attempts())
		}
	})
}
