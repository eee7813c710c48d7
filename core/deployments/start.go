package deployments

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The items of blocked_by that are not gates.
const (
	BlockedByDeployer = "deployer-denied"
	BlockedByObject   = "object-unavailable"
	BlockedByRule     = "rule-denied"
	BlockedByRunner   = "runner-denied"
	BlockedByLock     = "target-locked"
	BlockedByCopy     = "target-inherited"
	BlockedByRun      = "target-busy"
)

var conditions = []string{BlockedByDeployer, BlockedByObject, BlockedByRule, BlockedByRunner, BlockedByLock, BlockedByCopy, BlockedByRun}

// objectWork is the price of finding an object and its share, without the access decision.
const objectWork = 2 * state.RecordWork

// evaluate returns the verdicts of the gates for a pending deployment, and everything that keeps it from starting.
func evaluate(v *op.View, t *TargetRow, d *Summary, c *content) (verdicts []Verdict, blocked obstacles) {
	state.Charge(v, len(c.Objects)*objectWork)
	deployer, scope := viewOf(v, d.DeployerID), op.Scope(t.ScopeID)
	versions := flow.NewVersions(deployer)
	if v.Caller.ID == d.DeployerID {
		deployer.Trace.EnvironmentID = v.Trace.EnvironmentID
		versions = flow.NewVersions(v) // its credential may not be allowed to compare content
	}
	for _, o := range c.Objects {
		versions.Add(o.ID, o.Version)
	}
	for _, g := range t.Gates {
		verdict, notAtStage := g.evaluate(v, d, c, versions)
		verdicts = append(verdicts, verdict)
		blocked.addIf(!verdict.Passed, g.Name, notAtStage...)
	}
	blocked.addIf(!deployer.Decide("create", op.Write, scope).Allowed, BlockedByDeployer)
	unavailable := idsWhere(c.Objects, func(id urn.ID) bool {
		_, ok := deployable(deployer, t.ScopeID, id)
		return !ok || deployer.Mask(id) != nil
	})
	blocked.addIf(len(unavailable) > 0, BlockedByObject, unavailable...)
	denied, deniedObjects := deniedByRule(deployer, t.ScopeID, c.Objects)
	blocked.addIf(denied, BlockedByRule, deniedObjects...)
	blocked.addIf(!job.MayRun(v, new(t.origin())) || !t.runnerAgrees(v), BlockedByRunner)
	blocked.addIf(t.Locked, BlockedByLock)
	blocked.addIf(system.Inherited(v, t.ConfiguredIn), BlockedByCopy)
	blocked.addIf(progressOf(v, t.ID).RunningID != "", BlockedByRun)
	return verdicts, blocked
}

func idsWhere(all []Object, matches func(urn.ID) bool) (ids []urn.ID) {
	for _, o := range all {
		if matches(o.ID) {
			ids = append(ids, o.ID)
		}
	}
	return ids
}

// shared returns an object that is shared into a scope. Objects of environments and imports never count, since they
// must not leave the cluster.
func shared(v state.View, scope, id urn.ID) (*objects.Header, bool) {
	if p, ok := tenancy.Projected(v, scope, id); !ok || !p.Live() {
		return nil, false
	}
	h, ok := objects.Find(v, id)
	return h, ok && h.Lifecycle == objects.Active && h.HomeID == "" && !h.IsImport()
}

// deployable returns a shared object that the caller can read.
func deployable(v *op.View, scope, id urn.ID) (*objects.Header, bool) {
	h, ok := shared(v, scope, id)
	return h, ok && v.Decide("read", op.Read, op.Object(id)).Allowed
}

// deniedByRule reports whether a rule denies the deployment to the caller, and returns the objects unless it denies the whole scope.
// A rule on the scope also counts for the owner of an object.
func deniedByRule(v *op.View, scope urn.ID, all []Object) (denied bool, ids []urn.ID) {
	if rules.LoadDenials(v.Now) == nil {
		return false, nil
	}
	if v.CheckRules(ActionDeploy, op.Scope(scope)) != nil {
		return true, nil
	}
	ids = idsWhere(all, func(id urn.ID) bool {
		d := v.Authorizer.Decide(v.Now, op.Request{
			Principal: v.Caller.ID, Action: ActionDeploy, Target: op.Object(id), Need: op.Read, Time: v.Time, Environment: v.Trace.EnvironmentID, Explain: true,
		})
		return d.DeniedBy != "" || slices.ContainsFunc(d.Reasons, func(way op.Reason) bool { return way.DeniedBy != "" && way.ScopeID == scope })
	})
	return len(ids) > 0, ids
}

// start is the only function that starts a deployment. It stores the content with the verdicts, and returns what blocks the start.
func (d *Summary) start(tx *op.Tx, t *TargetRow, c *content) (blocked obstacles, _ error) {
	c.Verdicts, blocked = evaluate(tx.View(), t, d, c)
	c.Queued = d.isQueued(tx, blocked.names)
	contents.Put(tx.Tx, c)
	if len(blocked.names) > 0 {
		return blocked, nil
	}
	p := progressOf(tx, t.ID)
	if d.RollbackTo != "" { // other deployments can have ended since its creation
		d.RollbackOf = p.undoneBy(tx, d.RollbackTo)
	}
	var f *fault.Fault
	if d.JobID, f = jobs.Enqueue(tx, t.definition(), t.origin(), op.JSON(`{"deployment_id":"`+d.ID+`"}`)); f != nil {
		return blocked, f
	}
	facts := []fault.Member{{Name: "job_id", Value: string(d.JobID)}}
	for i, r := range c.Verdicts {
		gate := "gate_" + strconv.Itoa(i+1)
		facts = append(facts, fault.Member{Name: gate, Value: r.Name}, fault.Member{Name: gate + "_verdict", Value: r.word()})
	}
	d.Status, d.StartedAt = Deploying, tx.Time()
	d.save(tx, ActionStart, facts...)
	deadline.Set(tx, expiry, string(d.ID), tx.Time()+state.Time(attempts*t.TimeoutSeconds)*state.Second+patience)
	for _, id := range p.PendingIDs[:slices.Index(p.PendingIDs, d.ID)] {
		mustFind(tx, id).end(tx, Cancelled, EndSuperseded)
	}
	return blocked, nil
}

// Input names a deployment.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=dep" doc:"ID of the deployment"`
}

const deployers = "its deployer, and the administrators of the scope"

// Start starts a pending deployment.
var Start = op.NewCommand(Ops, op.Spec[Input, Deployment]{
	Name: "start", Since: feature.Deployments, Summary: "Start a pending deployment.",
	Route:  "POST /v1/deployments/{id}/start",
	Doc:    "It cancels the pending deployments with lower numbers. If it cannot start, the error has blocked_by, and in object_ids the objects that cause it, if you can read them.",
	Access: op.Anyone(ActionStart).InHandler(deployers, changeFaults(fault.DeploymentGateFailed, fault.TargetBusy)...),
	Undo:   op.Final(isFinal), Example: Input{example.ID}, Result: example,
}, func(tx *op.Tx, in Input) (none Deployment, _ error) {
	d, err := findOwn(tx.View(), ActionStart, in.ID)
	if err != nil {
		return none, err
	}
	running := progressOf(tx, d.TargetID).RunningID
	if running == d.ID || running != "" && d.EndReason == EndSuperseded { // the loser of two starts gets the same code in either order
		return none, busy(running)
	}
	t, err := d.openTarget(tx, ActionStart)
	if err != nil {
		return none, err
	}
	switch blocked, err := d.start(tx, t, d.content(tx)); {
	case err != nil:
		return none, err
	case running != "":
		return none, blocked.explain(tx.View(), busy(running))
	case len(blocked.names) > 0:
		return none, blocked.explain(tx.View(), fault.New(fault.DeploymentGateFailed,
			"the deployment is blocked by %s; deployment.get shows the verdicts of its gates", strings.Join(blocked.names, ", ")))
	}
	return d.show(tx.View(), obstacles{}), nil
})

func changeFaults(more ...fault.Code) []fault.Code {
	return append([]fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidTransition, fault.ScopeFrozen, fault.OrgNotActive, fault.QuotaExceeded}, more...)
}

// openTarget returns the target of a pending deployment, unless it is frozen or a rule denies the action of the caller.
func (d *Summary) openTarget(tx *op.Tx, action string) (*TargetRow, error) {
	if d.Status != Pending {
		return nil, d.inWrongStatus()
	}
	t := d.target(tx)
	if err := targets.CheckOpen(tx, t); err != nil {
		return nil, err
	}
	return t, tx.CheckRules(action, op.Scope(t.ScopeID))
}

func (d *Summary) inWrongStatus() *fault.Fault {
	return fault.New(fault.InvalidTransition, "the status of the deployment is already %s; create another deployment", d.Status).With("status", d.Status)
}
