package gateway_test

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// cores stands for the cores of a node in virtual time.
type cores struct{ busy atomic.Int64 }

func (c *cores) compute(d time.Duration) {
	c.busy.Add(1)
	defer c.busy.Add(-1)
	<-time.After(d)
}

// wantTurns runs many long calls, and checks that they take all cores, leave one to another tenant, and end with their context.
func (c *cores) wantTurns(t *testing.T, other op.Runner, long func(context.Context) error) {
	t.Helper()
	all := runtime.GOMAXPROCS(0)
	ctx, cancel := context.WithCancel(t.Context())
	var calls sync.WaitGroup
	for range all + 8 {
		calls.Go(func() {
			if err := long(ctx); !fault.Is(err, fault.HandlerTimeout) {
				t.Errorf("a canceled call returned %v", err)
			}
		})
	}
	wantBusy := func(when string, want int) {
		<-time.After(30 * time.Millisecond)
		synctest.Wait()
		if busy := c.busy.Load(); busy != int64(want) {
			t.Errorf("%s: %d calls compute, want %d", when, busy, want)
		}
	}
	wantBusy("alone", all)
	if _, err := other.Run(t.Context(), &op.Call{Op: "principal.me"}); err != nil {
		t.Error(err)
	}
	wantBusy("beside another tenant", max(all-1, 1))
	cancel()
	calls.Wait()
}

func TestLongQueriesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var node cores
		engine := &testkit.Reads{Engine: memdb.New()}
		s := testkit.Bare(t, engine)
		alice, bob := s.User("alice"), s.User("bob")
		do(t, objects.CreateMany.Call, alice, objects.CreateManyInput{Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 500)})
		engine.Hook = func(int64) { node.compute(100 * time.Microsecond) }
		defer func() { engine.Hook = nil }()
		node.wantTurns(t, bob, func(ctx context.Context) error {
			_, err := alice.Run(ctx, &op.Call{Op: objects.List.Name, Input: op.JSON(`{"limit":200}`), Count: true})
			return err
		})
	})
}

// endlessValidator computes until its call ends.
type endlessValidator struct {
	contract.Validator
	node *cores
}

func (v endlessValidator) Validate(_ contract.Schema, _ canon.Value, budget *contract.Budget) ([]fault.Item, *fault.Fault) {
	for {
		budget.Turn.Yield()
		v.node.compute(time.Millisecond)
	}
}

func TestLongValidationsTakeTurns(t *testing.T) {
	for name, call := range map[string]op.Call{
		"rehearsal": {Op: objects.Create.Name, Input: op.JSON(`{"type":"note","data":{}}`)},
		"query":     {Op: contract.Validate.Name, Input: op.JSON(`{"type":"note","data":{}}`)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var node cores
				s := testkit.New(t)
				s.Configure(func(c *gateway.Config) {
					op.Provide[contract.Validator](c.Services, endlessValidator{op.Provided[contract.Validator](c.Services), &node})
				})
				do(t, contract.Set.Call, s.Admin(), contract.SetInput{Type: "note", Schema: op.Value(`true`)})
				alice := s.User("alice")
				node.wantTurns(t, s.User("bob"), func(ctx context.Context) error {
					_, err := alice.Run(ctx, new(call))
					return err
				})
			})
		})
	}
}
