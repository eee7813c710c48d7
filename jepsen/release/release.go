// Package release is the workload for environments, pipelines and deployments.
package release

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

const stage = "approved"

// schedule has no more calls than a target can have pending deployments.
var schedule = workload.Schedule{Places: 2, Calls: 20, Slowly: true}

// steps contains the calls in their proportions.
var steps = []model.OnceStep{
	model.Discard, model.Promote, model.Promote, model.Promote, model.Look, model.Look, model.Edit, model.Edit,
	model.Approve, model.Approve, model.Approve, model.Deploy, model.Deploy, model.Deploy,
}

// Workload lets clients concurrently edit, promote, approve and deploy an object, and discard its environment.
type Workload struct {
	workload.Recorded[model.OnceInput, model.ReleaseOutput]
	owners atomic.Uint64
}

// draft is an object with the records of its release. Each has its own owner, so that long runs reach no limit.
type draft struct {
	token                                        string
	environment, object, scope, pipeline, target urn.ID
}

// Name implements workload.Workload.
func (*Workload) Name() string { return "release" }

// Prepare implements workload.Workload.
func (w *Workload) Prepare(ctx context.Context, c *workload.Cluster) error {
	w.Open(c, w.Name())
	_, err := environments.Create.Call(ctx, c.First(c.Root), environments.CreateInput{Name: "probe"})
	return workload.Probe(err)
}

// Run implements workload.Workload.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	workload.Play(ctx, w.Cluster, schedule, seed, w.begin, w.turn)
}

func (w *Workload) begin(ctx context.Context, r *rand.Rand, _ int) (*draft, error) {
	token, err := w.Cluster.User(ctx, urn.ID(fmt.Sprint("release-owner-", w.owners.Add(1))))
	if err != nil {
		return nil, err
	}
	owner := w.Cluster.OnRandomNode(r, token)
	e, err := environments.Create.Call(ctx, owner, environments.CreateInput{Name: "draft"})
	if err != nil {
		return nil, err
	}
	o, err := objects.Create.Call(ctx, owner, objects.CreateInput{Type: "page", Data: op.JSON(`{}`), EnvironmentID: e.ID})
	if err != nil {
		return nil, err
	}
	scope, err := tenancy.Create.Call(ctx, owner, tenancy.CreateInput{Name: "site"})
	if err != nil {
		return nil, err
	}
	p, err := flow.Create.Call(ctx, owner, flow.CreateInput{Name: "review", ScopeID: scope.ID, Stages: []flow.Stage{{Name: stage}}})
	if err != nil {
		return nil, err
	}
	gates := []deployments.Gate{{Name: stage, PipelineID: p.ID, Stage: stage}}
	target, err := deployments.CreateTarget.Call(ctx, owner, deployments.CreateTargetInput{Name: "web", ScopeID: scope.ID, Gates: gates})
	return &draft{token, e.ID, o.ID, scope.ID, p.ID, target.ID}, err
}

func (w *Workload) turn(ctx context.Context, r *rand.Rand, client int, d *draft) history.Outcome {
	in := model.OnceInput{Thing: string(d.object), Step: steps[r.IntN(len(steps))]}
	return w.Record(ctx, client, in, func(ctx context.Context) (model.ReleaseOutput, error) {
		return d.call(ctx, r, w.Cluster.OnRandomNode(r, d.token), in.Step)
	})
}

func (d *draft) call(ctx context.Context, r *rand.Rand, owner op.Runner, step model.OnceStep) (out model.ReleaseOutput, err error) {
	environment := environments.Input{ID: d.environment}
	switch step {
	case model.Discard:
		_, err = environments.Discard.Call(ctx, owner, environments.DiscardInput{Input: environment})
		return out, err
	case model.Promote:
		_, err = flow.Promote.Call(ctx, owner, flow.PromoteInput{Input: environment, ObjectIDs: []urn.ID{d.object}, ScopeID: d.scope})
		return out, err
	case model.Approve:
		moved, err := flow.Move.Call(ctx, owner, flow.MoveInput{ObjectInput: flow.ObjectInput{ID: d.pipeline, ObjectID: d.object}, To: stage})
		return model.ReleaseOutput{Number: moved.Number}, err
	case model.Deploy:
		in := deployments.CreateInput{TargetInput: deployments.TargetInput{ID: d.target}, Objects: []deployments.Object{{ID: d.object}}}
		created, err := deployments.Create.Call(ctx, owner, in)
		return model.ReleaseOutput{Number: created.Number, Started: created.Status == deployments.Deploying}, err
	case model.Edit:
		o, err := objects.Update.Call(ctx, owner, objects.UpdateInput{ID: d.object, Data: op.JSON(fmt.Sprintf(`{"n":%d}`, r.Uint32()))})
		return model.ReleaseOutput{Number: o.Version}, err
	}
	o, err := objects.Get.Call(ctx, owner, objects.GetInput{ID: d.object})
	return model.ReleaseOutput{Number: o.Version}, err
}

// Judge implements workload.Workload.
func (w *Workload) Judge(_ context.Context, end *workload.End) (workload.Result, error) {
	return workload.Judge(w.Name(), end, model.Draft(), w.History.Operations())
}
