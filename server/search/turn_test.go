package search_test

import (
	"context"
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/search"
)

// turn is the context of a call that counts its yields and pauses.
type turn struct {
	context.Context
	tenant         string
	yields, pauses int
	onYield        func()
}

func (t *turn) Pause() { t.pauses++ }

func (*turn) Use(int)          {}
func (t *turn) Tenant() string { return t.tenant }

func (t *turn) Yield() {
	t.yields++
	t.onYield()
}

func TestQueriesYieldWithoutLocksAndPauseForLoads(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 1)
		s.fill(ann, 4500, "word")
		list := func() *turn {
			call := &turn{Context: t.Context(), onYield: func() { s.Search.InUse() }} // it takes every lock of the cache
			s.script.View(func(v *op.View) {
				v.Caller.ID, v.Context, v.Services = ann, call, s.Config.Services
				if _, err := objects.List.Answer(v, objects.ListInput{Where: objects.Where{Filter: "data.n IS NULL"}}); err != nil {
					t.Fatal(err)
				}
			})
			return call
		}
		if loading := list(); loading.pauses == 0 {
			t.Error("the query has kept its turn while it waited for the load")
		}
		if cached := list(); cached.pauses != 0 || cached.yields < 3 || cached.yields > 20 {
			t.Errorf("a scan of 4,500 rows has yielded %d times and paused %d times", cached.yields, cached.pauses)
		}
	})
}

func TestOneTenantCannotTakeAllLargeScans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		take := search.NewScanLimit()
		mustTake := func(tenant string) (release func()) {
			release, err := take(t.Context(), &turn{tenant: tenant})
			if err != nil {
				t.Fatal(err)
			}
			return release
		}
		wantWait := func(tenant string) {
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			call := &turn{tenant: tenant}
			if _, err := take(ctx, call); !fault.Is(err, fault.HandlerTimeout) || call.pauses != 1 {
				t.Errorf("%s: %d pauses, %v", tenant, call.pauses, err)
			}
		}
		var release func()
		for _, tenant := range []string{"a", "b", "c", "d"} {
			for range runtime.GOMAXPROCS(0) {
				release = mustTake(tenant)
			}
			wantWait(tenant)
		}
		wantWait("e")
		release()
		mustTake("e")
	})
}
