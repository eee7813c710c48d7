package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
)

// application is a host, a service that acts for itself or for users without API keys.
type application struct {
	cluster *Cluster
	token   string
}

// application creates a host.
func (c *Cluster) application(ctx context.Context, name string) (*application, error) {
	admin := c.Connect(c.Nodes[0], c.Root)
	id := urn.ID(name)
	if _, err := identity.Create.Call(ctx, admin, identity.CreateInput{ID: id, Kind: "service"}); err != nil {
		return nil, fmt.Errorf("workload: create %s: %w", name, err)
	}
	if _, err := identity.Permit.Call(ctx, admin, identity.PermitInput{ID: id, Permission: op.ActAsHost}); err != nil {
		return nil, fmt.Errorf("workload: make %s a host: %w", name, err)
	}
	key, err := apikey.Create.Call(ctx, admin, apikey.CreateInput{PrincipalID: id, Name: "workload"})
	if err != nil {
		return nil, fmt.Errorf("workload: key of %s: %w", name, err)
	}
	return &application{c, key.Token}, nil
}

// users creates n users.
func (c *Cluster) users(ctx context.Context, n int) (ids []urn.ID, err error) {
	admin := c.Connect(c.Nodes[0], c.Root)
	for range n {
		p, err := identity.Create.Call(ctx, admin, identity.CreateInput{Kind: identity.KindUser})
		if err != nil {
			return nil, fmt.Errorf("workload: create a user: %w", err)
		}
		ids = append(ids, p.ID)
	}
	return ids, nil
}

// asHost returns a runner of the host on a random node.
func (a *application) asHost(r *rand.Rand) op.Runner { return a.cluster.OnRandomNode(r, a.token) }

// as returns a runner of the host acting for a user, on a random node.
func (a *application) as(r *rand.Rand, user urn.ID) op.Runner { return acting{a.asHost(r), user} }

// anonymous returns a runner without an API key, on a random node.
func (a *application) anonymous(r *rand.Rand) op.Runner { return a.cluster.OnRandomNode(r, "") }

type acting struct {
	op.Runner
	user urn.ID
}

func (a acting) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.ActAs = a.user
	return a.Runner.Run(ctx, &c)
}

// document returns a new id of an application's object.
func document(r *rand.Rand) urn.ID {
	return urn.ID(fmt.Sprintf("%08x-0000-4000-8000-%012x", r.Uint32(), r.Uint64N(1<<48)))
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

// backoff is the pause after a failed call.
const backoff = 250 * time.Millisecond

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
				c.pause(ctx, r)
				if err != nil {
					continue // because of a fault: abandon the item
				}
				left := newBudget(g.Calls)
				var clients sync.WaitGroup
				for k := range clientsToPart {
					own := rand.New(rand.NewPCG(r.Uint64(), uint64(k)))
					clients.Go(func() {
						for (ctx.Err() == nil || !g.Slowly) && left.take() {
							outcome := turn(ctx, own, place*clientsToPart+k, thing)
							left.spend(outcome)
							if outcome == history.Nothing {
								sleep.For(ctx, backoff) // a node that is down fails faster than others respond
							}
							if g.Slowly {
								c.pause(ctx, own)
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
