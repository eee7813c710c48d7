package stream_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// polls is a store in virtual time, whose log can lose the quorum or let a call on another node go first.
type polls struct {
	*testkit.Solo
	t        *testing.T
	token    string
	noQuorum atomic.Bool
	before   atomic.Pointer[func()]
}

func (p *polls) Confirm(context.Context) error {
	if p.noQuorum.Load() {
		return errors.New("no quorum")
	}
	return nil
}

func (p *polls) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	if fn := p.before.Swap(nil); fn != nil {
		(*fn)()
	}
	return p.Solo.Propose(ctx, command)
}

func simulatePolls(t *testing.T, test func(t *testing.T, p *polls)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := &polls{Solo: testkit.New(t), t: t}
		p.Clock.Follow()
		p.Configure(func(c *gateway.Config) { c.Log = p })
		p.token = p.Token("alice")
		test(t, p)
	})
}

func (p *polls) enqueue(name string, delay int) {
	p.t.Helper()
	in := job.EnqueueInput{Template: job.Template{Definition: job.Definition{Queue: "q", Name: name}}, DelaySeconds: delay}
	if _, err := job.Enqueue.Call(p.t.Context(), p.As(p.token), in); err != nil {
		p.t.Fatal(err)
	}
	settle()
}

// settle lets the wait list finish its pause.
func settle() {
	<-time.After(50 * time.Millisecond)
	synctest.Wait()
}

// pollResult is the result of a call once done is set.
type pollResult struct {
	done atomic.Bool
	job.Reservation
	err  error
	took time.Duration
}

// reserve starts a call, and returns when it waits or has ended.
func (p *polls) reserve(key, members string) *pollResult {
	r, began := &pollResult{}, time.Now()
	go func() {
		defer r.done.Store(true)
		reply, err := p.Run(p.t.Context(), &op.Call{Op: job.Reserve.Name, Token: p.token, IdempotencyKey: key, Input: op.JSON(`{"queue":"q",` + members + `}`)})
		r.err, r.took = err, time.Since(began)
		if err == nil {
			r.err = op.Unmarshal(reply.Output, &r.Reservation)
		}
	}()
	settle()
	return r
}

// jobs returns the number of jobs of a call, or -1 while it waits.
func (r *pollResult) jobs(t *testing.T) int {
	t.Helper()
	if !r.done.Load() {
		return -1
	}
	if r.err != nil {
		t.Fatal(r.err)
	}
	return len(r.Jobs)
}

const waits = `"wait_seconds":20`

func TestWaitingWritesNothing(t *testing.T) {
	simulatePolls(t, func(t *testing.T, p *polls) {
		p.enqueue("other", 0)
		entries := p.Length()
		now, later := p.reserve("a", `"names":["mine"]`), p.reserve("b", `"names":["mine"],`+waits)
		if now.jobs(t) != 0 || later.jobs(t) != -1 {
			t.Fatalf("%d jobs without a wait, %d with one", now.jobs(t), later.jobs(t))
		}
		<-time.After(20 * time.Second)
		if later.jobs(t) != 0 || later.took != 20*time.Second || p.Length() != entries {
			t.Errorf("%d jobs after %v, %d log entries", later.jobs(t), later.took, p.Length()-entries)
		}
	})
}

func TestJobsWakeCallsInOrderOfArrival(t *testing.T) {
	simulatePolls(t, func(t *testing.T, p *polls) {
		picky := p.reserve("", `"names":["rare"],`+waits)
		var calls []*pollResult
		for range 10 {
			calls = append(calls, p.reserve("", waits))
		}
		for woken := range 3 {
			entries := p.Length()
			p.enqueue("common", 0)
			if calls[woken].jobs(t) != 1 || calls[woken+1].jobs(t) != -1 || p.Length() != entries+2 {
				t.Fatalf("job %d: its call has %d jobs, the next %d; %d log entries", woken, calls[woken].jobs(t), calls[woken+1].jobs(t), p.Length()-entries)
			}
		}
		p.enqueue("rare", 0)
		if picky.jobs(t) != 1 {
			t.Errorf("the first call has %d jobs", picky.jobs(t))
		}
	})
}

func TestCallsWakeWhenAJobBecomesAvailable(t *testing.T) {
	simulatePolls(t, func(t *testing.T, p *polls) {
		p.enqueue("later", 3)
		r := p.reserve("", waits)
		<-time.After(2850 * time.Millisecond)
		early := r.jobs(t)
		<-time.After(100 * time.Millisecond)
		if early != -1 || r.jobs(t) != 1 {
			t.Errorf("%d jobs before the time, %d after it", early, r.jobs(t))
		}
	})
}

func TestCallThatLosesItsJobWaitsAgain(t *testing.T) {
	simulatePolls(t, func(t *testing.T, p *polls) {
		p.enqueue("first", 0)
		p.before.Store(new(func() {
			if out, err := job.Reserve.Call(t.Context(), p.As(p.token), job.ReserveInput{Queue: "q"}); len(out.Jobs) != 1 {
				t.Errorf("the faster call has no job: %v", err)
			}
		}))
		r := p.reserve("key", waits)
		p.enqueue("second", 0)
		if r.jobs(t) != 1 || r.Jobs[0].Name != "second" {
			t.Fatalf("got %+v", r.Jobs)
		}
		if repeat := p.reserve("key", waits); repeat.jobs(t) != 1 || repeat.Jobs[0].ID != r.Jobs[0].ID {
			t.Errorf("the repeated call has %+v", repeat.Jobs)
		}
	})
}

func TestWaitingCallsEnd(t *testing.T) {
	for code, cause := range map[fault.Code]func(t *testing.T, p *polls) error{
		fault.NoQuorum: func(_ *testing.T, p *polls) error { p.noQuorum.Store(true); return nil },
		fault.Draining: func(_ *testing.T, p *polls) error { p.LongPolls.Close(); return nil },
		fault.Maintenance: func(t *testing.T, p *polls) error {
			_, err := system.Pause.Call(t.Context(), p.Admin(), system.PauseInput{})
			return err
		},
		fault.APIKeyInvalid: func(t *testing.T, p *polls) error {
			_, err := identity.Suspend.Call(t.Context(), p.Admin(), identity.LifecycleInput{ID: "alice"})
			return err
		},
	} {
		t.Run(string(code), func(t *testing.T) {
			simulatePolls(t, func(t *testing.T, p *polls) {
				r := p.reserve("", waits)
				if err := cause(t, p); err != nil {
					t.Fatal(err)
				}
				<-time.After(1100 * time.Millisecond)
				if !r.done.Load() || !fault.Is(r.err, code) {
					t.Errorf("ended: %v, with %v", r.done.Load(), r.err)
				}
			})
		})
	}
}

func TestWaitingCallsOfAPrincipalAreLimited(t *testing.T) {
	simulatePolls(t, func(t *testing.T, p *polls) {
		for range 2000 {
			go func() {
				_, _ = job.Reserve.Call(t.Context(), p.As(p.token), job.ReserveInput{Queue: "q", WaitSeconds: 2})
			}()
		}
		settle()
		if r := p.reserve("", waits); !r.done.Load() || !fault.Is(r.err, fault.RateLimited) {
			t.Errorf("one more call: %v", r.err)
		}
		if _, err := job.Reserve.Call(t.Context(), p.Admin(), job.ReserveInput{Queue: "q", WaitSeconds: 3}); err != nil {
			t.Errorf("another principal: %v", err)
		}
		if r := p.reserve("", waits); r.jobs(t) != -1 {
			t.Error("a later call does not wait")
		}
	})
}
