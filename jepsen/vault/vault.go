// Package vault is the workload for references to secrets.
package vault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

const (
	ownerID  urn.ID = "secrets-owner"
	holderID urn.ID = "secrets-holder"
	// maxCalls limits the calls of a resolver while it waits for a revocation.
	maxCalls = 50
)

// Endings are the ways in which references end, in the order of the rounds.
var Endings = []model.Ending{model.RevokeReference, model.EndMembership, model.ArchiveSecret, model.RestrictPolicy, model.UseUp}

// Workload runs rounds in which all resolvers use a new reference on random nodes while it ends.
type Workload struct {
	workload.Recorded[model.ReferenceInput, string]
	resolvers     int
	owner, holder string
	// otherScope is the only scope that a restricted policy allows.
	otherScope urn.ID
}

// New returns a workload with a number of concurrent resolvers.
func New(resolvers int) *Workload { return &Workload{resolvers: resolvers} }

// Name implements workload.Workload.
func (*Workload) Name() string { return "secrets" }

// Prepare implements workload.Workload.
func (w *Workload) Prepare(ctx context.Context, c *workload.Cluster) (err error) {
	w.Open(c, w.Name())
	if w.owner, err = c.User(ctx, ownerID); err != nil {
		return err
	}
	if w.holder, err = c.User(ctx, holderID); err != nil {
		return err
	}
	owner := c.First(w.owner)
	if _, err := secrets.Create.Call(ctx, owner, secrets.CreateInput{Name: "probe", Value: "probe"}); err != nil {
		return workload.Probe(err)
	}
	scope, err := tenancy.Create.Call(ctx, owner, tenancy.CreateInput{Name: "other"})
	w.otherScope = scope.ID
	return err
}

// Run implements workload.Workload.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 0))
	for n := 0; ctx.Err() == nil; {
		if w.Round(ctx, r, Endings[n%len(Endings)]) == nil {
			n++
		} else {
			sleep.For(ctx, workload.Backoff) // because of a fault
		}
	}
}

// Round creates a reference and ends it while it is used. It returns an error if it could not create the reference.
func (w *Workload) Round(ctx context.Context, r *rand.Rand, ending model.Ending) error {
	x, err := w.newRound(ctx, r, ending)
	if err != nil {
		return fmt.Errorf("vault: create a reference: %w", err)
	}
	var begun, resolvers sync.WaitGroup
	begun.Add(w.resolvers)
	revoked, ended := context.WithCancel(ctx)
	for client := range w.resolvers {
		own := rand.New(rand.NewPCG(r.Uint64(), 0))
		resolvers.Go(func() {
			x.resolve(ctx, own, client)
			begun.Done()
			for n := 0; n < maxCalls && revoked.Err() == nil; n++ {
				x.resolve(ctx, own, client)
			}
			<-revoked.Done()
			x.resolve(ctx, own, client)
		})
	}
	begun.Wait()
	for ending != model.UseUp && ctx.Err() == nil && x.revoke(ctx, r) == history.Nothing {
		sleep.For(ctx, workload.Backoff)
	}
	ended()
	resolvers.Wait()
	return nil
}

// round is a reference with its secret and scope.
type round struct {
	*Workload
	reference     model.Reference
	secret, scope urn.ID
	name, token   string
}

func (w *Workload) newRound(ctx context.Context, r *rand.Rand, ending model.Ending) (*round, error) {
	ctx, cancel := context.WithTimeout(ctx, w.Cluster.Patience)
	defer cancel()
	x := &round{Workload: w, name: fmt.Sprintf("s%x", r.Uint64()), reference: model.Reference{Ending: ending, Value: fmt.Sprintf("value-%x", r.Uint64())}}
	owner := w.onRandomNode(r, w.owner)
	switch ending {
	case model.EndMembership:
		scope, err := tenancy.Create.Call(ctx, owner, tenancy.CreateInput{Name: x.name})
		if err != nil {
			return nil, err
		}
		x.scope = scope.ID
		if _, err := tenancy.Add.Call(ctx, owner, tenancy.AddInput{ID: x.scope, PrincipalID: holderID, Role: tenancy.Viewer}); err != nil {
			return nil, err
		}
	case model.UseUp:
		x.reference.MaxUses = 1 + r.IntN(2*w.resolvers-1) // each resolver makes at least two calls
	}
	secret, err := secrets.Create.Call(ctx, owner, secrets.CreateInput{Name: x.name, Value: x.reference.Value})
	if err != nil {
		return nil, err
	}
	limits := secrets.Limits{ScopeID: x.scope, MaxUses: uint64(x.reference.MaxUses)}
	granted, err := secrets.Grant.Call(ctx, owner, secrets.GrantInput{Input: secrets.Input{ID: secret.ID}, HolderID: holderID, Limits: limits})
	x.secret, x.reference.ID, x.token = secret.ID, string(granted.ID), granted.Token
	if err == nil && granted.Accepted != nil { // a name finds only accepted references; absent below the feature level of offers
		_, err = offer.Accept.Call(ctx, w.onRandomNode(r, w.holder), offer.Input{ID: granted.ID})
	}
	return x, err
}

func (x *round) resolve(ctx context.Context, r *rand.Rand, client int) {
	in := []secrets.ResolveInput{{Token: x.token}, {SecretID: x.secret}, {Name: x.name}}[r.IntN(3)]
	in.ScopeID = x.scope
	outcome := x.Record(ctx, client, model.ReferenceInput{Reference: x.reference}, func(ctx context.Context) (string, error) {
		out, err := secrets.Resolve.Call(ctx, x.onRandomNode(r, x.holder), in)
		return out.Value, err
	})
	pause := time.Duration(r.Int64N(int64(x.Cluster.Pause) + 1))
	if outcome == history.Nothing || outcome == history.Unknown {
		pause = workload.Backoff
	}
	sleep.For(ctx, pause)
}

func (x *round) revoke(ctx context.Context, r *rand.Rand) history.Outcome {
	owner, secret := x.onRandomNode(r, x.owner), secrets.Input{ID: x.secret}
	return x.Record(ctx, x.resolvers, model.ReferenceInput{Reference: x.reference, Revoke: true}, func(ctx context.Context) (_ string, err error) {
		switch x.reference.Ending {
		case model.RevokeReference:
			_, err = secrets.RevokeRef.Call(ctx, owner, secrets.RefInput{ID: urn.ID(x.reference.ID)})
		case model.EndMembership:
			_, err = tenancy.Remove.Call(ctx, owner, tenancy.RemoveInput{ID: x.scope, PrincipalID: holderID})
		case model.ArchiveSecret:
			_, err = secrets.Archive.Call(ctx, owner, secret)
		default:
			_, err = secrets.SetPolicy.Call(ctx, owner, secrets.SetPolicyInput{Input: secret, Policy: secrets.Policy{AllowedScopes: []urn.ID{x.otherScope}}})
		}
		return "", err
	})
}

func (w *Workload) onRandomNode(r *rand.Rand, token string) op.Runner {
	return history.Traced(unopened{w.Cluster.Connect(w.Cluster.Nodes[r.IntN(len(w.Cluster.Nodes))], token)})
}

// unopened reports an unknown outcome if a node may have committed a resolve that it could not decrypt.
type unopened struct{ op.Runner }

func (u unopened) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	reply, err := u.Runner.Run(ctx, call)
	if call.Op == secrets.Resolve.Name && fault.Is(err, fault.DependencyUnavailable) {
		err = fault.New(fault.OutcomeUnknown, "%v", err)
	}
	return reply, err
}

// Judge implements workload.Workload. The comparison with the trail shows that each returned value has its entry.
func (w *Workload) Judge(_ context.Context, end *workload.End) (workload.Result, error) {
	return workload.Judge(w.Name(), end, model.Revocable(), w.History.Operations(), model.ExactReferences)
}
