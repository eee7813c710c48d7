package gateway

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

func TestCallGivesUpItsTurnsBeforeItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newTurns()
		take := func(objects ...urn.ID) (*ticket, error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			k := all.join(objects, true)
			err := k.wait(ctx)
			if ctx.Err() != nil {
				t.Errorf("the call for %v has waited until its deadline", objects)
			}
			return k, err
		}
		holder, err := take("b")
		if err != nil || holder.waited {
			t.Fatalf("the first call has waited: %v", err)
		}
		batch, err := take("a", "b")
		if !isRetryable(err) {
			t.Errorf("got %v, want a retryable fault", err)
		}
		batch.leave(false)
		next, err := take("a")
		if err != nil {
			t.Errorf("the batch has kept a turn: %v", err)
		}
		next.leave(false)
		holder.leave(false)
		if len(all.queues) > 0 {
			t.Errorf("%d queues are left", len(all.queues))
		}
	})
}

func TestATenantHasALimitOfCallsThatWaitForTurns(t *testing.T) {
	all := newTurns()
	var done func()
	var err error
	for range maxWaitingForTurns {
		if done, err = all.admit("busy"); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := all.admit("busy"); !fault.Is(err, fault.RateLimited) {
		t.Errorf("beyond the limit: %v", err)
	}
	if _, err := all.admit("other"); err != nil {
		t.Errorf("another tenant: %v", err)
	}
	done()
	if _, err := all.admit("busy"); err != nil {
		t.Errorf("after a call has its turn: %v", err)
	}
}
