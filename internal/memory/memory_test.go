package memory_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
)

const mib = 1 << 20

// node is a budget with 96 MiB for tenants and 32 MiB for visitors. The token of a call names its tenant.
type node struct {
	*memory.Budget
	t *testing.T
}

func newNode(t *testing.T) node {
	return node{memory.New(128*mib, func(call *op.Call) memory.Tenant {
		return memory.Tenant{Name: call.Token, Visitor: strings.HasPrefix(call.Token, "visitor")}
	}), t}
}

func (n node) lease(tenant string) *memory.Lease {
	l := &memory.Lease{Repeatable: true}
	l.Open(n.Budget)
	l.Attach(&op.Call{Token: tenant})

	return l
}

// fill takes leases of a size until the tenant would have to wait.
func (n node) fill(tenant string, size int64) (leases []*memory.Lease) {
	for {
		l := n.lease(tenant)
		if l.Use(size) != nil {
			l.Close()
			return leases
		}

		leases = append(leases, l)
	}
}

// client receives a response in parts, each after a pause, and reports whether it was disconnected.
func (n node) client(l *memory.Lease, parts int, pause time.Duration) *atomic.Bool {
	var dropped atomic.Bool
	ctx, disconnect := context.WithCancel(n.t.Context())

	go func() {
		defer l.Close()
		defer disconnect()

		for i := 0; i < parts && ctx.Err() == nil; i++ {
			l.AwaitClient(func() {
				dropped.Store(true)
				disconnect()
			})

			select {
			case <-time.After(pause):
			case <-ctx.Done():
			}

			l.ClientDone()
		}
	}()

	return &dropped
}

func TestEachTenantLeavesRoomForTheNext(t *testing.T) {
	n := newNode(t)

	for _, c := range []struct {
		tenant string
		want   int
	}{{"a", 48}, {"b", 24}, {"c", 12}, {"visitor 1", 16}, {"visitor 2", 8}, {"d", 6}} {
		if got := len(n.fill(c.tenant, mib)); got != c.want {
			t.Errorf("%s got %d MiB, want %d", c.tenant, got, c.want)
		}
	}
}

func TestTenantsThatKeepTheirRoomDoNotBlockAnother(t *testing.T) {
	for _, size := range []int64{400 << 10, 4 * mib} {
		n := newNode(t)
		for tenant := range 8 {
			n.fill(strconv.Itoa(tenant), size)
		}

		if err := n.lease("other").Use(16 * mib); err != nil {
			t.Errorf("a large call beside calls of %d bytes: %v", size, err)
		}
	}
}

func TestSmallCallsDoNotReachTheBudget(t *testing.T) {
	var l memory.Lease
	l.Open(memory.New(mib, func(*op.Call) memory.Tenant {
		t.Error("the tenant of a small call was looked up")
		return memory.Tenant{}
	}))
	l.Attach(&op.Call{})

	if err := l.Take(t.Context(), memory.Uncounted); err != nil {
		t.Errorf("Take of a small size: %v", err)
	}
}

func TestWaitingCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		held := n.fill("a", 4*mib)

		results := make(chan error)
		for range 2 {
			go func() { results <- n.lease("a").Take(t.Context(), 4*mib) }()
		}

		synctest.Wait()
		if err := n.lease("a").Use(100 << 10); err != nil {
			t.Errorf("a modest call beside waiting ones: %v", err)
		}

		if _, isShort := errors.AsType[*memory.ShortageError](n.lease("a").Use(mib)); !isShort {
			t.Error("a large call has passed the waiting ones")
		}

		held[0].Set(mib)
		held[1].Set(mib)
		if err := <-results; err != nil {
			t.Errorf("the call for which there is room again: %v", err)
		}

		if err := <-results; !fault.Is(err, fault.RateLimited) {
			t.Errorf("the call without room got %v, want rate-limited", err)
		}

		if stats, _ := n.Stats(); stats.Refused != 1 || stats.Waiting != 0 {
			t.Errorf("got %+v, want one refused call and no waiting one", stats)
		}

		time.Sleep(time.Second) // for the last check
	})
}

func TestMultiplexedBodiesNeverWait(t *testing.T) {
	n := newNode(t)
	n.fill("a", mib)

	taken := 0
	for ; ; taken++ {
		l := n.lease("a")
		l.Multiplexed = true
		if l.TakeBody(t.Context(), mib) != nil {
			break
		}
	}

	if taken != 16 {
		t.Errorf("bodies got %d MiB beyond half of the pool, want 16", taken)
	}
}

func TestClientsThatAreDroppedForWaitingCalls(t *testing.T) {
	const stopped, slow = time.Hour, 5 * time.Second

	for _, c := range []struct {
		name string
		// The clients of each holder fill its share with responses of a size.
		holders []string
		size    int64
		pause   time.Duration
		waiter  string
		served  bool
	}{
		{"stopped clients of the same tenant", []string{"a"}, 4 * mib, stopped, "a", true},
		{"slow clients of the same tenant", []string{"a"}, 4 * mib, slow, "a", false},
		{"stopped clients of many tenants", strings.Split("abcdefghijklmnopqrstuvwxy", ""), 4 * mib, stopped, "z", true},
		{"slow clients of tenants with far more", []string{"a", "b", "c", "d"}, 32 * mib, slow, "z", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t)

				other := n.lease("visitor")
				other.Set(mib)
				otherDropped := n.client(other, 1, stopped)

				for _, holder := range c.holders {
					for _, l := range n.fill(holder, c.size) {
						n.client(l, 100, c.pause)
					}
				}

				l := n.lease(c.waiter)
				if err := l.Take(t.Context(), 4*mib); (err == nil) != c.served {
					t.Errorf("the waiting call got %v, want served = %t", err, c.served)
				}

				if stats, _ := n.Stats(); (stats.Dropped > 0) != c.served || otherDropped.Load() {
					t.Errorf("%d clients were dropped; the one in the other pool: %t", stats.Dropped, otherDropped.Load())
				}

				time.Sleep(time.Second) // for the last check
			})
		})
	}
}

func TestLoadOfATenantDropsNoClientOfASmallerOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)

		paused := n.lease("small")
		paused.Set(5 * mib)
		dropped := n.client(paused, 1, time.Hour)

		// Replies of commands are not admitted in advance.
		for range 1000 {
			l := n.lease("large")
			l.Set(mib)
			n.client(l, 1, time.Hour)
			synctest.Wait()
		}

		if stats, _ := n.Stats(); stats.Used >= stats.Capacity {
			t.Errorf("unread replies take %d of %d bytes", stats.Used, stats.Capacity)
		}

		if err := n.lease("large").Take(t.Context(), 16*mib); err != nil {
			t.Errorf("a call after the stopped clients: %v", err)
		}

		if dropped.Load() {
			t.Error("the client of the small tenant was dropped")
		}

		time.Sleep(time.Second) // for the last check
	})
}

// Calls that hold memory and wait for more must not wait for each other.
func TestRandomCallsAllFinishWithinTheBudget(t *testing.T) {
	for seed := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			n := newNode(t)
			random := rand.New(rand.NewPCG(seed, 0))
			tenants := 1 + random.IntN(30)

			var calls sync.WaitGroup
			for range 200 {
				l := n.lease(strconv.Itoa(random.IntN(tenants)))
				sizes := []int64{random.Int64N(mib), random.Int64N(20 * mib), random.Int64N(200 * mib)}

				calls.Go(func() {
					defer l.Close()

					for _, size := range sizes {
						if err := l.Take(t.Context(), size); err != nil {
							t.Errorf("seed %d: Take(%d): %v", seed, size, err)
							return
						}

						if stats, _ := n.Stats(); stats.Used > stats.Capacity*9/4 {
							t.Errorf("seed %d: %d of %d bytes are in use", seed, stats.Used, stats.Capacity)
						}

						time.Sleep(time.Millisecond)
					}
				})
			}

			calls.Wait()
			if stats, _ := n.Stats(); stats.Used != 0 {
				t.Errorf("seed %d: %d bytes are in use after all calls, want 0", seed, stats.Used)
			}

			time.Sleep(time.Second) // for the last check
		})
	}
}
