package workload

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
)

// Basic returns the workloads of this package.
func Basic() []Workload {
	return []Workload{
		play("register", orgSchedule, &registerLoad{}),
		play("access", accessSchedule, &accessLoad{}),
		play("owners", orgSchedule, owners()),
		play("pairs", orgSchedule, pairs()),
		play("grants", orgSchedule, &grantLoad{}),
		play("shares", onceSchedule, &shareLoad{}),
		play("slugs", onceSchedule, &slugLoad{}),
		play("invitations", onceSchedule, &invitationLoad{}),
		play("lists", listSchedule, &listLoad{}),
		play("past", orgSchedule, &pastLoad{}),
		play("sessions", orgSchedule, &sessionLoad{}),
		play("retries", orgSchedule, &retryLoad{}),
		play("traces", traceSchedule, &traceLoad{}),
		&Contracts{},
	}
}

// itemLoad is a workload whose calls concern items of the type T. Play describes begin and turn.
type itemLoad[T any] interface {
	Open(c *Cluster, name string)
	prepare(ctx context.Context, c *Cluster) error
	begin(ctx context.Context, r *rand.Rand, place int) (T, error)
	turn(ctx context.Context, r *rand.Rand, client int, item T) history.Outcome
	Judge(ctx context.Context, end *End) (Result, error)
}

// played is the Workload that runs an itemLoad on a schedule.
type played[T any] struct {
	itemLoad[T]
	name     string
	schedule Schedule
	cluster  *Cluster
}

func play[T any](name string, s Schedule, load itemLoad[T]) Workload {
	return &played[T]{itemLoad: load, name: name, schedule: s}
}

func (p *played[T]) Name() string { return p.name }

func (p *played[T]) Prepare(ctx context.Context, c *Cluster) error {
	p.cluster = c
	p.Open(c, p.name)
	return p.prepare(ctx, c)
}

func (p *played[T]) Run(ctx context.Context, seed uint64) {
	Play(ctx, p.cluster, p.schedule, seed, p.begin, p.turn)
}

// Schedule configures how a workload creates items over time. The calls that concern one item are a
// separate history, so that runs of any length can be checked.
type Schedule struct {
	// Places is the number of concurrent items, and Calls the number of calls per item.
	Places, Calls int
	// Slowly distributes the calls over time, so that faults affect them. Otherwise they are
	// concurrent.
	Slowly bool
}

// Play creates items until the context ends. For each it calls begin, and then lets clientsToPart
// clients make calls. It abandons an item after too many unknown outcomes.
func Play[T any](ctx context.Context, c *Cluster, g Schedule, seed uint64, begin func(ctx context.Context, r *rand.Rand, place int) (T, error), turn func(ctx context.Context, r *rand.Rand, client int, thing T) history.Outcome) {
	var group sync.WaitGroup
	for place := range g.Places {
		group.Go(func() {
			r := rand.New(rand.NewPCG(seed, uint64(place)))
			for ctx.Err() == nil {
				limited, cancel := c.Within(ctx)
				thing, err := begin(limited, r, place)
				cancel()
				c.Rest(ctx, r)
				if err != nil {
					continue // because of a fault: abandon the item
				}
				var calls, unknown atomic.Int64
				var clients sync.WaitGroup
				for k := range clientsToPart {
					own := rand.New(rand.NewPCG(r.Uint64(), uint64(k)))
					clients.Go(func() {
						for (ctx.Err() == nil || !g.Slowly) && calls.Add(1) <= int64(g.Calls) && unknown.Load() < maxUnknown {
							switch turn(ctx, own, place*clientsToPart+k, thing) {
							case history.Unknown:
								unknown.Add(1)
							case history.Nothing:
								sleep.For(ctx, Backoff)
							}
							if g.Slowly {
								c.Rest(ctx, own)
							}
						}
					})
				}
				clients.Wait()
			}
		})
	}
	group.Wait()
}
