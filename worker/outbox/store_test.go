package outbox_test

import (
	"cmp"
	"context"
	"flag"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/tests/testkit"
	sender "github.com/weir-store/weir/worker/outbox"
	"github.com/weir-store/weir/worker/runner"
)

var many = flag.Int("rows", 600, "the number of rows in the larger tests and in benchmarks")

type addInput struct {
	Count       int        `json:"count"`
	Kind        string     `json:"kind,omitempty"`
	Destination string     `json:"destination"`
	Owner       string     `json:"owner"`
	Body        string     `json:"body"`
	ExpiresAt   state.Time `json:"expires_at,omitempty"`
}

// add is the command of a layer that causes effects.
var add = op.NewCommand(outbox.Ops, op.Spec[addInput, op.Nothing]{Name: "add", Access: op.Internal("create")},
	func(tx *op.Tx, in addInput) (op.Nothing, error) {
		for range max(in.Count, 1) {
			outbox.Add(tx, outbox.Row{
				Kind: cmp.Or(in.Kind, outbox.Webhook), Destination: in.Destination, OwnerID: urn.ID(in.Owner), ExpiresAt: in.ExpiresAt,
				Body: []op.Sealed{op.Sealed(in.Body)},
			})
		}
		return op.Nothing{}, nil
	})

// store is a node with a receiver that records the start of each attempt.
type store struct {
	*testkit.Solo
	tb testing.TB

	mu      sync.Mutex // guards started
	started map[urn.ID][]time.Time
}

// simulate runs a test in virtual time.
func simulate(t *testing.T, test func(t *testing.T, s *store)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &store{Solo: testkit.New(t), tb: t, started: map[urn.ID][]time.Time{}}
		s.Clock.Follow()
		test(t, s)
		s.Verify()
	})
}

func (s *store) add(in addInput) {
	for left := max(in.Count, 1); left > 0; left -= in.Count {
		in.Count = min(left, 500)
		s.System(add.Operation, in)
	}
}

// latency is the duration of an attempt, except for the destination "silent", which never answers.
const latency = 10 * time.Millisecond

var sent = outbox.Outcome{Result: outbox.Sent}

// lead runs a sender whose attempts have the given outcome, until stop is called or the test ends.
func (s *store) lead(node runner.Store, answer outbox.Outcome) (stop func()) {
	send := func(ctx context.Context, r *outbox.Row, _ []string) outbox.Outcome {
		s.mu.Lock()
		s.started[r.ID] = append(s.started[r.ID], time.Now())
		s.mu.Unlock()
		if r.Destination == "silent" {
			<-ctx.Done()
			return outbox.Outcome{Result: outbox.Failed}
		}
		sleep.For(ctx, latency)
		return answer
	}
	task := runner.Task{Name: "test", Outward: true, Run: sender.New(node, outbox.Webhook, send).Run}
	ctx, cancel := context.WithCancel(s.tb.Context())
	var running sync.WaitGroup
	running.Go(func() { runner.New(node, slog.New(slog.DiscardHandler), task).Run(ctx) })
	s.tb.Cleanup(running.Wait)
	return func() {
		cancel()
		running.Wait()
	}
}

func (s *store) attempts() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, times := range s.started {
		n += len(times)
	}
	return n
}

func (s *store) look(fn func(v state.View)) {
	s.tb.Helper()
	s.must(nil, s.Look(func(v state.View) error { fn(v); return nil }))
}

func (s *store) must(_ any, err error) {
	s.tb.Helper()
	if err != nil {
		s.tb.Fatal(err)
	}
}

// expect checks the number of listed rows and the totals, and returns the rows as they are stored.
func (s *store) expect(waiting, dead int, reason string) (all []*outbox.Row) {
	s.tb.Helper()
	for in, more := (outbox.ListInput{}), true; more; {
		page, err := outbox.List.Call(s.tb.Context(), s.Admin(), in)
		s.must(page, err)
		in.Cursor, more = string(page.NextCursor), page.HasMore
		for _, r := range page.Items {
			if r.Status == outbox.Dead && r.Reason != reason {
				s.tb.Fatalf("a row is dead with the reason %q, want %q", r.Reason, reason)
			}
			s.look(func(v state.View) { stored, _ := outbox.Load(v, r.ID); all = append(all, stored) })
		}
	}
	var totals *outbox.Totals
	s.look(func(v state.View) { totals = outbox.TotalsOf(v, outbox.Webhook) })
	if totals.Waiting != waiting || totals.Dead != dead || len(all) != waiting+dead {
		s.tb.Fatalf("%d rows with the totals %+v, want %d waiting and %d dead", len(all), totals, waiting, dead)
	}
	return all
}

func (s *store) in(d time.Duration) state.Time { return state.Time(s.Now().Add(d).UnixMicro()) }

func (s *store) runDeadlines() {
	for len(s.Due()) > 0 {
		s.RunDeadlines("")
	}
}

// pass lets virtual time pass.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}
