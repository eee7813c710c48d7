package gateway_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// heldLog holds large commands until open is closed.
type heldLog struct {
	*testkit.Solo
	held atomic.Int64
	open chan struct{}
}

func (l *heldLog) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	if len(command) > 100_000 {
		l.held.Add(1)
		<-l.open
	}
	return l.Solo.Propose(ctx, command)
}

func TestLargeCommandsOfATenantShareAWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		alice, bob := s.User("alice"), s.User("bob")
		log := &heldLog{Solo: s, open: make(chan struct{})}
		s.Configure(func(c *gateway.Config) { c.Log = log })
		create := func(ctx context.Context, as op.Runner, size int) error {
			_, err := as.Run(ctx, &op.Call{Op: "object.create", Input: fmt.Appendf(nil, `{"type":"note","data":{"text":"%0*d"}}`, size, 0)})
			return err
		}
		var calls sync.WaitGroup
		start := func(as op.Runner, n int) (held int64) {
			for range n {
				calls.Go(func() { testkit.EqualText(t, create(t.Context(), as, 250_000), nil) })
			}
			synctest.Wait()
			return log.held.Swap(0)
		}
		if ofAlice, ofBob := start(alice, 12), start(bob, 2); ofAlice != 8 || ofBob != 2 {
			t.Errorf("%d of 12 commands were proposed, and %d of 2 of another tenant", ofAlice, ofBob)
		}
		if err := create(t.Context(), alice, 1000); err != nil {
			t.Errorf("a small command: %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := create(ctx, alice, 250_000); !fault.Is(err, fault.RateLimited) || testkit.Member(err, "retry_after") == nil {
			t.Errorf("got %v, want rate-limited before the timeout", err)
		}
		close(log.open)
		calls.Wait()
		if err := create(t.Context(), alice, 250_000); err != nil {
			t.Errorf("after the others: %v", err)
		}
	})
}
