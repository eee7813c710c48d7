package bench

import (
	"context"
	"fmt"
	"math/rand/v2"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// fixture is the state that a workload starts with.
type fixture struct {
	// token and actAs are the credentials of the calls.
	token   string
	actAs   urn.ID
	objects []urn.ID
}

// createFixture creates the state that a workload needs.
func (cfg *Config) createFixture(ctx context.Context, work *Workload) (fixture, error) {
	f := fixture{token: cfg.Token, actAs: cfg.ActAs}
	owner, err := cfg.Connect(cfg.Token)
	if err != nil {
		return f, err
	}
	var scope urn.ID
	if cfg.Member {
		if owner, f.token, scope, err = cfg.createPrincipals(ctx, owner); err != nil {
			return f, err
		}
		f.actAs = ""
	}
	if work.question != nil {
		return f, cfg.createTickets(ctx, owner, scope)
	}
	if !work.existing {
		return f, nil
	}
	f.objects, err = cfg.createObjects(ctx, owner, scope)
	return f, err
}

// createPrincipals creates an owner and a member with an API key each, and a scope that both belong to.
func (cfg *Config) createPrincipals(ctx context.Context, admin op.Runner) (owner op.Runner, member string, scope urn.ID, err error) {
	var ids [2]urn.ID
	var tokens [2]string
	for i, name := range []string{"bench owner", "bench member"} {
		p, err := identity.Create.Call(ctx, admin, identity.CreateInput{Kind: identity.KindUser, DisplayName: name})
		if err != nil {
			return nil, "", "", err
		}
		key, err := apikey.Create.Call(ctx, admin, apikey.CreateInput{PrincipalID: p.ID, Name: "bench"})
		if err != nil {
			return nil, "", "", err
		}
		ids[i], tokens[i] = p.ID, key.Token
	}
	if owner, err = cfg.Connect(tokens[0]); err != nil {
		return nil, "", "", err
	}
	s, err := tenancy.Create.Call(ctx, owner, tenancy.CreateInput{Name: "bench"})
	if err != nil {
		return nil, "", "", err
	}
	_, err = tenancy.Add.Call(ctx, owner, tenancy.AddInput{ID: s.ID, PrincipalID: ids[1], Role: tenancy.Editor})
	return owner, tokens[1], s.ID, err
}

// parallelCreates is the number of objects that are created in parallel.
const parallelCreates = 16

// createObjects creates the objects, and shares them into the scope if there is one.
func (cfg *Config) createObjects(ctx context.Context, owner op.Runner, scope urn.ID) ([]urn.ID, error) {
	ids := make([]urn.ID, max(cfg.Objects, 1))
	group, ctx := errgroup.WithContext(ctx)
	for hand := range parallelCreates {
		group.Go(func() error {
			random := rand.New(rand.NewPCG(cfg.Seed, uint64(hand)))
			text := make([]byte, max(cfg.Size-dataOverhead, 0))
			for i := hand; i < len(ids); i += parallelCreates {
				Fill(text, random)
				o, err := objects.Create.Call(ctx, owner, objects.CreateInput{Type: objectType, Data: op.JSON(`{"text":"` + string(text) + `"}`)})
				if err == nil && scope != "" {
					_, err = tenancy.Project.Call(ctx, owner, tenancy.ProjectInput{ID: scope, ObjectID: o.ID, Level: op.Write.String()})
				}
				if err != nil {
					return fmt.Errorf("object %d: %w", i, err)
				}
				ids[i] = o.ID
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	for _, id := range ids {
		if len(id) != len(ids[0]) {
			return nil, fmt.Errorf("the ids %s and %s differ in length", ids[0], id)
		}
	}
	return ids, nil
}
