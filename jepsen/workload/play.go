package workload

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
)

// Schedule configures how a workload creates items over time. The calls that concern one item are a
// separate history, so that runs of any length can be checked.
type Schedule struct {
	// Places is the number of concurrent items, and Calls the number of calls per item.
	Places, Calls int
	// Slowly distributes the calls over time, so that faults affect them. Otherwise they are
	// concurrent.
	Slowly bool
}

// Begin creates an item. Each place has one item at a time.
type Begin[T any] func(ctx context.Context, r *rand.Rand, place int) (T, error)

// Turn makes one call that concerns an item, and records it.
type Turn[T any] func(ctx context.Context, r *rand.Rand, client int, item T) history.Outcome

// Play creates items until the context ends, and lets clientsToPart clients make calls for each.
func Play[T any](ctx context.Context, c *Cluster, s Schedule, seed uint64, begin Begin[T], turn Turn[T]) {
	var group sync.WaitGroup
	for place := range s.Places {
		group.Go(func() {
			r := rand.New(rand.NewPCG(seed, uint64(place)))
			for ctx.Err() == nil {
				limited, cancel := c.Within(ctx)
				item, err := begin(limited, r, place)
				cancel()
				c.Rest(ctx, r)
				if err == nil { // after an error, the item is abandoned
					playItem(ctx, c, s, r, place, item, turn)
				}
			}
		})
	}
	group.Wait()
}

// playItem makes the calls of one item. It abandons the item after too many unknown outcomes.
func playItem[T any](ctx context.Context, c *Cluster, s Schedule, r *rand.Rand, place int, item T, turn Turn[T]) {
	var calls, unknown atomic.Int64
	var clients sync.WaitGroup
	for k := range clientsToPart {
		own := rand.New(rand.NewPCG(r.Uint64(), uint64(k)))
		clients.Go(func() {
			for calls.Add(1) <= int64(s.Calls) && unknown.Load() < maxUnknown {
				if s.Slowly && ctx.Err() != nil {
					return
				}
				switch turn(ctx, own, place*clientsToPart+k, item) {
				case history.Unknown:
					unknown.Add(1)
				case history.Nothing:
					sleep.For(ctx, Backoff)
				}
				if s.Slowly {
					c.Rest(ctx, own)
				}
			}
		})
	}
	clients.Wait()
}
