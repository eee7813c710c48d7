package deployments

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// RollbackInput selects the deployment to return to.
type RollbackInput struct {
	TargetInput
	To     urn.ID `json:"to,omitempty" op:"id=dep" doc:"a deployment of the target that has succeeded; by default the last good one"`
	Reason string `json:"reason,omitempty" op:"max=1024" doc:"the reason for the rollback"`
}

// Rollback creates a deployment with the objects of an earlier one.
var Rollback = op.NewCommand(Ops, op.Spec[RollbackInput, Deployment]{
	Name: "rollback", Since: feature.Deployments, Summary: "Deploy the versions of an earlier deployment again.",
	Route: "POST /v1/targets/{id}/rollback", Status: 201,
	Doc: "It is like deployment.create, but skips stage gates, and approval gates with skip_on_rollback. " +
		"If another deployment runs, it starts after that one has ended.",
	Access: writers, Faults: []fault.Code{fault.PreconditionFailed}, Undo: op.Final(isFinal),
	Example: RollbackInput{TargetInput: exampleTargetInput}, Result: example,
}, func(tx *op.Tx, in RollbackInput) (none Deployment, _ error) {
	t, err := findWritable(tx, in.ID)
	if err != nil {
		return none, err
	}
	op.EndProbe(tx)
	p, id := progressOf(tx, t.ID), in.To
	if id == "" {
		id = p.lastGood(tx)
	}
	to, ok := find(tx, id)
	switch {
	case !ok && in.To == "":
		return none, fault.New(fault.PreconditionFailed, "the target has no earlier deployment that succeeded; create a deployment instead")
	case !ok || to.TargetID != t.ID || to.DeployedAt == 0:
		return none, fault.Invalid("/to", "must be a deployment of this target that has succeeded")
	}
	return create(tx, ActionRollback, t, &Summary{Reason: in.Reason, RollbackTo: to.ID, RollbackOf: p.undoneBy(tx, to.ID)}, to.content(tx).Objects)
})

// lastGood returns the deployment to which a rollback returns by default; empty if there is none.
func (p *progress) lastGood(v state.View) urn.ID {
	if !feature.LastGoodRollbacks.Enabled(v) {
		if p.FailedID != "" {
			return p.CurrentID
		}
		return p.PreviousID
	}

	switch {
	case p.CurrentID == "":
		return ""
	case p.RunningID != "" || p.FailedID != "":
		return goodBefore(v, p.TargetID, "")
	}

	current := mustFind(v, p.CurrentID)
	original := current
	for original.RollbackTo != "" {
		state.Charge(v, state.RecordWork)
		original = mustFind(v, original.RollbackTo)
	}

	// A rollback that has reached the oldest good deployment is repeated.
	return cmp.Or(goodBefore(v, p.TargetID, original.ID), current.RollbackTo)
}

// goodBefore returns the last success that was not rolled back, before a deployment or of all. A rollback that runs or has failed
// stands for the deployment to which it returns, since it was meant to replace those after that one.
func goodBefore(v state.View, target, before urn.ID) urn.ID {
	for d := range byTarget.Before(v, before, target) {
		state.Charge(v, 2*state.RecordWork)
		unfinishedRollback := d.RollbackTo != "" && (d.Status == Deploying || d.Status == Failed)
		if unfinishedRollback {
			d = mustFind(v, d.RollbackTo)
		}
		if d.Status == Deployed {
			return d.ID
		}
	}
	return ""
}

// undoneBy returns the deployment that a rollback to another one undoes.
func (p *progress) undoneBy(v state.View, to urn.ID) urn.ID {
	switch {
	case p.RunningID != "" && feature.LastGoodRollbacks.Enabled(v):
		return p.RunningID
	case to == p.CurrentID:
		return cmp.Or(p.FailedID, p.CurrentID)
	}
	return p.CurrentID
}

// targetFree is the deadline that starts a queued rollback. It is not a part of the command that ends a run, which can end hundreds.
const targetFree = "deployment_rollback"

var _ = op.NewDeadline(Ops, op.Deadline{Kind: targetFree, Cause: runnerOf, Handle: startQueued})

func runnerOf(v state.View, target string) urn.ID {
	if t, ok := targets.Find(v, urn.ID(target)); ok {
		return t.RunnerID
	}
	return ""
}

// isQueued reports whether a deployment with these obstacles is tried again when the running one has ended.
func (d *Summary) isQueued(v state.View, blockedBy []string) bool {
	return d.RollbackTo != "" && slices.Contains(blockedBy, BlockedByRun) && feature.LastGoodRollbacks.Enabled(v)
}

// noteFree is called at the end of each run of a target.
func noteFree(tx *op.Tx, target urn.ID) {
	if feature.LastGoodRollbacks.Enabled(tx) && len(progressOf(tx, target).PendingIDs) > 0 {
		deadline.Set(tx, targetFree, string(target), tx.Time())
	}
}

// startQueued starts the newest queued rollback of a target that nothing blocks. One that is still blocked leaves the queue.
func startQueued(tx *op.Tx, target string) error {
	t, ok := targets.Find(tx, urn.ID(target))
	if !ok {
		return nil
	}

	p := progressOf(tx, t.ID)
	open := targets.CheckOpen(tx, t) == nil && tenancy.CheckAllWritable(tx, t.OrgID) == nil
	if !open || p.RunningID != "" {
		return nil
	}

	for _, id := range slices.Backward(p.PendingIDs) {
		state.Charge(tx, 2*state.RecordWork)
		d := mustFind(tx, id)
		c := d.content(tx)
		if !c.Queued {
			continue
		}
		blocked, err := d.start(tx, t, c)
		if err != nil || d.Status == Deploying {
			return err
		}
		tx.Record(op.Record{
			Action: ActionStart, Entity: Entity, TargetID: d.ID, ScopeID: d.ScopeID, Denied: true,
			Metadata: []fault.Member{{Name: "blocked_by", Value: blocked.names[0]}},
		})
	}

	return nil
}
