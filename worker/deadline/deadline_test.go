package deadline

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/runner"
)

// pass lets virtual time pass, and returns the number of new log entries.
func pass(s *testkit.Solo, d time.Duration) int {
	before := s.Length()
	<-time.After(d)
	synctest.Wait()
	return s.Length() - before
}

func lead(s *testkit.Solo) *runner.Runner { return s.Lead(Task(s.Gateway, s.Catalog, s.Config.Logger)) }

func in(s *testkit.Solo, d time.Duration) state.Time {
	return state.Time(s.Clock.Now().Add(d).UnixMicro())
}

// An expiry is recorded on time, also before one for which the task already waits, and the log does not grow in between.
func TestMembershipsExpire(t *testing.T) {
	for _, level := range []uint64{feature.Deadlines.Level() - 1, feature.Deadlines.Level()} {
		synctest.Test(t, func(t *testing.T) {
			s := testkit.At(t, level)
			alice := s.User("alice")
			s.User("bob")
			lead(s)
			for _, after := range []time.Duration{time.Hour, 2 * time.Second} {
				pass(s, time.Second)
				scope, err := tenancy.Create.Call(t.Context(), alice, tenancy.CreateInput{Name: "team" + after.String()})
				if err != nil {
					t.Fatal(err)
				}
				if _, err := tenancy.Add.Call(t.Context(), alice, tenancy.AddInput{ID: scope.ID, PrincipalID: "bob", ExpiresAt: in(s, after)}); err != nil {
					t.Fatal(err)
				}
			}

			grown := []int{pass(s, 1990*time.Millisecond), pass(s, 20*time.Millisecond), pass(s, 59*time.Minute), pass(s, time.Hour)}
			page, err := audit.Entries.Call(t.Context(), s.Admin(), audit.EntriesInput{Filter: audit.Filter{Operation: "membership.expire"}})
			if err != nil || len(page.Items) != 2 || !slices.Equal(grown, []int{0, 1, 0, 1}) {
				t.Errorf("level %d: the log grew by %v, %d audit entries, %v", level, grown, len(page.Items), err)
			}

			s.Verify()
		})
	}
}

type setInput struct {
	IDs []string   `json:"ids"`
	At  state.Time `json:"at,omitempty"`
}

// declare adds a kind to the catalog of a store, and returns the function that sets its deadlines.
func declare(s *testkit.Solo, d op.Deadline) func(at state.Time, ids ...string) {
	layer := &op.Set{Noun: "timer"}
	d.Kind = "timer"
	op.NewDeadline(layer, d)
	set := op.NewCommand(layer, op.Spec[setInput, op.Nothing]{Name: "set", Access: op.Internal("update")}, func(tx *op.Tx, in setInput) (op.Nothing, error) {
		for _, id := range in.IDs {
			deadline.Set(tx, d.Kind, id, in.At)
		}
		return op.Nothing{}, nil
	})
	*s.Catalog = *core.NewCatalog(layer)
	return func(at state.Time, ids ...string) {
		for part := range slices.Chunk(ids, 1000) {
			s.System(set.Operation, setInput{part, at})
		}
	}
}

func numbers(n int) (ids []string) {
	for i := range n {
		ids = append(ids, strconv.Itoa(i))
	}
	return ids
}

func ignore(*op.Tx, string) error { return nil }

func TestBatches(t *testing.T) {
	for _, test := range []struct {
		name                       string
		deadlines, writes, entries int
	}{
		{"500 in each entry", 1100, 0, 3},
		{"more writes than one command may have", 100, 30, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := testkit.Bare(t, memdb.New())
			set := declare(s, op.Deadline{Handle: func(tx *op.Tx, id string) error {
				for _, n := range numbers(test.writes) {
					deadline.Set(tx, "timer", id+"/"+n, state.MaxTime)
				}
				return nil
			}})
			set(in(s, time.Second), numbers(test.deadlines)...)
			lead(s)
			if n := pass(s, 1100*time.Millisecond); n != test.entries || len(s.Due()) != 0 {
				t.Errorf("%s: %d log entries, %d deadlines are left", test.name, n, len(s.Due()))
			}
		})
	}
}

func TestFailingHandlerRollsBackAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		var calls []string
		set := declare(s, op.Deadline{
			Index: func(_ state.View, yield func(state.Time, string) bool) { yield(1, "bad indexed") },
			Handle: func(tx *op.Tx, id string) error {
				calls = append(calls, id)
				if !strings.HasPrefix(id, "after") {
					deadline.Set(tx, "timer", "after "+id, 1) // in the past
				}
				if strings.HasPrefix(id, "bad") {
					return errors.New("broken")
				}
				return nil
			},
		})
		set(1, "bad", "good")
		r := lead(s)
		for _, want := range [][]string{{"bad indexed", "bad", "good", "after good"}, {"bad", "bad indexed"}} {
			pass(s, 59*time.Minute)
			if !slices.Equal(calls, want) {
				t.Errorf("handled %q, want %q", calls, want)
			}
			calls = nil
			if got := r.Status()[0]; got.State != "running" || !strings.Contains(got.LastError, "broken") {
				t.Errorf("status %+v", got)
			}
		}
	})
}

func TestChangedAfterTheSearch(t *testing.T) {
	s := testkit.New(t)
	var calls []string
	set := declare(s, op.Deadline{Handle: func(_ *op.Tx, id string) error { calls = append(calls, id); return nil }})
	set(1, "moved", "removed", "due")
	found := s.Due()
	set(in(s, time.Hour), "moved")
	set(0, "removed")
	for range 2 {
		s.System(deadline.Run.Operation, deadline.RunInput{Keys: found})
	}
	if !slices.Equal(calls, []string{"due"}) {
		t.Errorf("handled %q", calls)
	}
}

func TestClockOfTheLeaderIsAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		s.Configure(func(c *gateway.Config) { c.Clock = func() time.Time { return s.Clock.Now().Add(time.Minute) } })
		declare(s, op.Deadline{Handle: ignore})(in(s, 10*time.Second), "early")
		lead(s)
		if n := pass(s, 9*time.Second); n > 10 || len(s.Due()) != 1 {
			t.Errorf("before its time: %d log entries, left: %v", n, s.Due())
		}
		pass(s, 3*time.Second)
		if len(s.Due()) != 0 {
			t.Error("the deadline is left after its time")
		}
	})
}

func TestLeaderHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		var set func(state.Time, ...string)
		set = declare(s, op.Deadline{Propose: func(_ context.Context, _ op.Runner, ids []string) error {
			set(in(s, time.Hour), ids...)
			return nil
		}})
		set(in(s, time.Hour), "hourly")
		lead(s)
		if n := pass(s, 210*time.Minute); n != 3 {
			t.Errorf("%d log entries", n)
		}
	})
}

func TestIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine := &testkit.Walks{Engine: memdb.New()}
		s := testkit.Over(t, engine)
		declare(s, op.Deadline{Handle: ignore})(in(s, time.Hour), numbers(10_000)...)
		before := engine.Steps
		lead(s)
		if n := pass(s, 10*time.Minute); n != 0 || engine.Steps-before > len(s.Catalog.Deadlines()) {
			t.Errorf("%d log entries, %d rows were scanned", n, engine.Steps-before)
		}
	})
}

// BenchmarkSearch measures a search among 10,000 deadlines in the future. A busy leader makes four in a second.
func BenchmarkSearch(b *testing.B) {
	db, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = db.Close() })
	s := testkit.Bare(b, db)
	declare(s, op.Deadline{Handle: ignore})(in(s, time.Hour), numbers(10_000)...)
	p := &processor{store: s.Gateway, catalog: s.Catalog}
	for b.Loop() {
		if _, err := p.search(0); err != nil {
			b.Fatal(err)
		}
	}
}

// The deadlines for which a command has no room follow at once, without the pause for those that were not due.
func TestCostlyHandlersTakeSeveralCommands(t *testing.T) {
	for level, entries := range map[uint64]int{feature.WorkBudget.Level() - 1: 1, feature.WorkBudget.Level(): 3} {
		synctest.Test(t, func(t *testing.T) {
			s := testkit.At(t, level)
			set := declare(s, op.Deadline{Handle: func(tx *op.Tx, _ string) error {
				state.Charge(tx, state.Budget/32)
				return nil
			}})
			set(in(s, time.Second), numbers(6)...)
			lead(s)
			if n := pass(s, 1100*time.Millisecond); n != entries || len(s.Due()) != 0 {
				t.Errorf("level %d: %d log entries, %d deadlines are left", level, n, len(s.Due()))
			}
		})
	}
}

func TestStepsCountForTheirCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		causes := s.WatchCauses(deadline.Run.Name)
		set := declare(s, op.Deadline{Handle: ignore, Cause: deadline.OfPrincipal})
		set(in(s, time.Second), "alice", "bob")
		lead(s)
		pass(s, 2*time.Second)
		if got := causes(); !slices.Equal(got, []urn.ID{"alice", "bob"}) {
			t.Errorf("the commands counted for %q", got)
		}
	})
}
