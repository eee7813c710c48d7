package jobs_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/client/jobs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/tests/testkit"
)

// store runs in virtual time. As a runner it is the worker's connection, which can be down.
type store struct {
	t            *testing.T
	owner, admin op.Runner
	down         atomic.Bool
	// old rejects the members of feature level 11.
	old bool
}

func (s *store) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if s.down.Load() {
		return nil, fault.New(fault.NoLeader, "the test has cut the connection")
	}
	if s.old && strings.Contains(string(call.Input), "stop_seconds") {
		return nil, fault.New(fault.FeatureLevel, "the feature level is too low")
	}
	return s.owner.Run(ctx, call)
}

func simulate(t *testing.T, test func(t *testing.T, s *store)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		solo := testkit.New(t)
		solo.Clock.Follow()
		test(t, &store{t: t, owner: solo.User("alice"), admin: solo.Admin()})
	})
}

func (s *store) enqueue(d job.Definition) urn.ID {
	s.t.Helper()
	d.Queue, d.Name = "q", "work"
	created, err := job.Enqueue.Call(s.t.Context(), s.owner, job.EnqueueInput{Template: job.Template{Definition: d, Payload: op.Value(`{"n":1}`)}})
	if err != nil {
		s.t.Fatal(err)
	}
	return created.ID
}

func (s *store) get(id urn.ID) job.Job {
	s.t.Helper()
	j, err := job.Get.Call(s.t.Context(), s.owner, job.Input{ID: id})
	if err != nil {
		s.t.Fatal(err)
	}
	return j
}

func (s *store) work(ctx context.Context, h jobs.Handler, options ...jobs.Option) {
	s.t.Helper()
	if err := jobs.Work(ctx, s, "q", h, append(options, jobs.Logger(slog.New(slog.DiscardHandler)))...); err != nil {
		s.t.Fatal(err)
	}
}

func TestOutcomes(t *testing.T) {
	for name, c := range map[string]struct {
		handle               func(j *job.Lease) (any, error)
		status, result, code string
	}{
		"result":       {func(j *job.Lease) (any, error) { return j.Payload, nil }, job.Completed, `{"n":1}`, ""},
		"no result":    {func(*job.Lease) (any, error) { return nil, nil }, job.Completed, "", ""},
		"large result": {func(*job.Lease) (any, error) { return strings.Repeat("x", 70_000), nil }, job.Completed, "", ""},
		"not JSON":     {func(*job.Lease) (any, error) { return func() {}, nil }, job.Completed, "", ""},
		"error":        {func(*job.Lease) (any, error) { return nil, errors.New(strings.Repeat("€\xff", 3000)) }, job.Queued, "", "failed"},
		"permanent":    {func(*job.Lease) (any, error) { return nil, jobs.Permanent(errors.New("no")) }, job.Dead, "", "failed"},
		"code":         {func(*job.Lease) (any, error) { return nil, &jobs.Error{Code: "busy", RetryAfter: time.Hour} }, job.Queued, "", "busy"},
		"panic":        {func(*job.Lease) (any, error) { panic("defect") }, job.Queued, "", "panic"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *store) {
				id := s.enqueue(job.Definition{})
				s.work(t.Context(), func(_ context.Context, j *job.Lease) (any, error) { return c.handle(j) }, jobs.Max(1))
				j, code := s.get(id), ""
				if j.Error != nil {
					code = j.Error.Code
				}
				if j.Status != c.status || string(j.Result) != c.result || code != c.code || j.Attempts != 1 {
					t.Errorf("%s after %d attempts, result %q, code %q", j.Status, j.Attempts, j.Result, code)
				}
				if pause := time.Duration(j.AvailableAt-j.StartedAt) * time.Microsecond; code == "busy" && pause.Round(time.Second) != time.Hour {
					t.Errorf("the job is available after %v", pause)
				}
			})
		})
	}
}

func TestConcurrencyAndMax(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		for range 12 {
			s.enqueue(job.Definition{})
		}
		began := time.Now()
		s.work(t.Context(), func(context.Context, *job.Lease) (any, error) { return <-time.After(time.Second), nil }, jobs.Concurrency(4), jobs.Max(10))
		if took := time.Since(began).Round(time.Second); took != 3*time.Second {
			t.Errorf("10 jobs of a second took %v", took)
		}
		left, err := job.List.Call(t.Context(), s.owner, job.ListInput{Queue: "q", Status: job.Queued})
		if err != nil || len(left.Items) != 2 {
			t.Errorf("%d jobs are left: %v", len(left.Items), err)
		}
	})
}

// A job runs for ten visibility timeouts. The connection is down at the start, for half a timeout in between, and at the end.
func TestOutages(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		id := s.enqueue(job.Definition{VisibilitySeconds: 30})
		outage := func(d time.Duration) {
			s.down.Store(true)
			time.AfterFunc(d, func() { s.down.Store(false) })
		}
		outage(time.Minute)
		s.work(t.Context(), func(ctx context.Context, _ *job.Lease) (any, error) {
			<-time.After(105 * time.Second)
			outage(15 * time.Second)
			<-time.After(195 * time.Second)
			outage(5 * time.Second)
			return nil, ctx.Err()
		}, jobs.Max(1))
		if j := s.get(id); j.Status != job.Completed || j.Attempts != 1 {
			t.Errorf("%s after %d attempts", j.Status, j.Attempts)
		}
	})
}

func TestInterruptions(t *testing.T) {
	for name, c := range map[string]struct {
		interrupt func(s *store, id urn.ID, stop func())
		cause     error
		within    time.Duration
		status    string
		attempts  int
	}{
		"the worker stops": {func(_ *store, _ urn.ID, stop func()) { stop() }, context.Canceled, 0, job.Queued, 0},
		"cancelled": {func(s *store, id urn.ID, _ func()) {
			if _, err := job.Cancel.Call(s.t.Context(), s.owner, job.Input{ID: id}); err != nil {
				s.t.Error(err)
			}
		}, jobs.ErrCancelled, 10 * time.Second, job.Cancelled, 0},
		"outage":  {func(s *store, _ urn.ID, _ func()) { s.down.Store(true) }, jobs.ErrLeaseLost, 30 * time.Second, job.Running, 1},
		"timeout": {func(*store, urn.ID, func()) {}, jobs.ErrLeaseLost, 100 * time.Second, job.Queued, 1},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *store) {
				id := s.enqueue(job.Definition{VisibilitySeconds: 30, TimeoutSeconds: 100})
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				s.work(ctx, func(ctx context.Context, _ *job.Lease) (any, error) {
					began := time.Now()
					c.interrupt(s, id, stop)
					<-ctx.Done()
					if !errors.Is(context.Cause(ctx), c.cause) || time.Since(began) > c.within {
						t.Errorf("%v after %v", context.Cause(ctx), time.Since(began))
					}
					return nil, ctx.Err()
				}, jobs.Max(1))
				if j := s.get(id); j.Status != c.status || j.Attempts != c.attempts {
					t.Errorf("%s after %d attempts", j.Status, j.Attempts)
				}
			})
		})
	}
}

// The handler needs 20 s to stop, during which the next job with its concurrency key must wait.
func TestTimeout(t *testing.T) {
	t.Parallel()
	for text, returned := range map[string]error{"page 7": jobs.Permanent(errors.New("page 7")), jobs.ErrTimeout.Error(): nil} {
		simulate(t, func(t *testing.T, s *store) {
			if _, err := job.Configure.Call(t.Context(), s.admin, job.ConfigureInput{Queue: "q", Limits: job.Limits{ConcurrencyPerKey: 1}}); err != nil {
				t.Fatal(err)
			}
			d := job.Definition{VisibilitySeconds: 6, TimeoutSeconds: 10, ConcurrencyKey: "k"}
			ids := []urn.ID{s.enqueue(d), s.enqueue(d)}
			var running atomic.Int32
			s.work(t.Context(), func(ctx context.Context, _ *job.Lease) (any, error) {
				defer running.Add(-1)
				others := running.Add(1) - 1
				<-ctx.Done()
				if others > 0 || !errors.Is(context.Cause(ctx), jobs.ErrTimeout) {
					t.Errorf("%v beside %d other jobs", context.Cause(ctx), others)
				}
				return <-time.After(20 * time.Second), returned
			}, jobs.Concurrency(2), jobs.Max(2))
			for _, id := range ids {
				j := s.get(id)
				if j.Status != job.Queued || j.Error == nil || *j.Error != (job.Failure{Code: job.CodeTimeout, Text: text}) || j.AvailableAt-j.StartedAt < 84e6 {
					t.Errorf("%+v with the error %+v", j.Progress, j.Error)
				}
			}
		})
	}
}

func TestGracePeriod(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		work, interrupt, took time.Duration
		status                string
	}{
		"finished":    {50 * time.Second, time.Hour, 50 * time.Second, job.Completed},
		"too slow":    {time.Hour, time.Hour, time.Minute, job.Queued},
		"interrupted": {50 * time.Second, 5 * time.Second, 5 * time.Second, job.Queued},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *store) {
				id, waiting := s.enqueue(job.Definition{VisibilitySeconds: 30}), s.enqueue(job.Definition{})
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				interrupt, cancel := context.WithTimeout(t.Context(), c.interrupt)
				defer cancel()
				began := time.Now()
				s.work(ctx, func(ctx context.Context, _ *job.Lease) (any, error) {
					stop()
					return sleep.For(ctx, c.work), ctx.Err()
				}, jobs.GracePeriod(time.Minute), jobs.Interrupt(interrupt.Done()))
				if j, took := s.get(id), time.Since(began).Round(time.Second); j.Status != c.status || j.Error != nil || took != c.took || s.get(waiting).StartedAt != 0 {
					t.Errorf("%+v after %v", j.Progress, took)
				}
			})
		})
	}
}

func TestClusterWithoutStopSeconds(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, s *store) {
		id := s.enqueue(job.Definition{})
		s.old = true
		s.work(t.Context(), func(context.Context, *job.Lease) (any, error) { return 1, nil }, jobs.Max(1))
		if s.get(id).Status != job.Completed {
			t.Error("the job did not run")
		}
	})
}

func TestRejectedWorker(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		if err := jobs.Work(t.Context(), s, "No Queue", nil); !fault.Is(err, fault.ValidationFailed) {
			t.Errorf("got %v", err)
		}
	})
}

// late delivers the first reservation only after its job is completed, as the repeat of a call whose reply was lost.
type late struct {
	op.Runner
	meanwhile func(first *op.Reply)
}

func (l *late) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if l.meanwhile != nil {
		call.IdempotencyKey = "the-reply-is-lost"
		first, err := l.Runner.Run(ctx, new(*call))
		if err != nil {
			return nil, err
		}
		l.meanwhile(first)
		l.meanwhile = nil
	}
	return l.Runner.Run(ctx, call)
}

func TestJobThatEndedBeforeItsLeaseArrivedIsNotRun(t *testing.T) {
	simulate(t, func(t *testing.T, s *store) {
		large := job.Template{Definition: job.Definition{Queue: "q", Name: "work"}, Payload: op.Value(`"` + strings.Repeat("x", 1000) + `"`)}
		if _, err := job.Enqueue.Call(t.Context(), s.owner, job.EnqueueInput{Template: large}); err != nil {
			t.Fatal(err)
		}
		next, direct := s.enqueue(job.Definition{}), s.owner
		s.owner = &late{direct, func(first *op.Reply) {
			var r job.Reservation
			if err := op.Unmarshal(first.Output, &r); err != nil {
				t.Fatal(err)
			}
			if _, err := job.Ack.Call(t.Context(), direct, job.AckInput{LeaseInput: job.LeaseInput{ID: r.Jobs[0].ID, LeaseToken: r.Jobs[0].LeaseToken}}); err != nil {
				t.Fatal(err)
			}
		}}
		s.work(t.Context(), func(_ context.Context, j *job.Lease) (any, error) {
			if j.ID != next {
				t.Errorf("the completed job runs with the payload %q", j.Payload)
			}
			return nil, nil
		}, jobs.Max(1))
	})
}
