package workload

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// application is a host, a service that acts for itself or for users without API keys.
type application struct {
	cluster *Cluster
	token   string
}

// application creates a host.
func (c *Cluster) application(ctx context.Context, name string) (*application, error) {
	admin, id := c.First(c.Root), urn.ID(name)
	key, err := NewPrincipal(ctx, admin, id, "service")
	if err != nil {
		return nil, err
	}
	if _, err := identity.Permit.Call(ctx, admin, identity.PermitInput{ID: id, Permission: op.ActAsHost}); err != nil {
		return nil, fmt.Errorf("workload: make %s a host: %w", name, err)
	}
	return &application{c, key.Token}, nil
}

// users creates n users.
func (c *Cluster) users(ctx context.Context, n int) (ids []urn.ID, err error) {
	admin := c.First(c.Root)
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
func (a *application) as(r *rand.Rand, user urn.ID) op.Runner {
	return &recordingRunner{Runner: a.asHost(r), change: func(c *op.Call) { c.ActAs = user }}
}

// anonymous returns a runner without an API key, on a random node.
func (a *application) anonymous(r *rand.Rand) op.Runner { return a.cluster.OnRandomNode(r, "") }

// document returns a new id of an application's object.
func document(r *rand.Rand) urn.ID {
	return urn.ID(fmt.Sprintf("%08x-0000-4000-8000-%012x", r.Uint32(), r.Uint64N(1<<48)))
}
