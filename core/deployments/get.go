package deployments

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Deployment is a deployment in outputs.
type Deployment struct {
	Summary
	Objects   []Object   `json:"objects" op:"max=500" doc:"the versions that it deploys, without the objects that a rule hides from you"`
	Approvals []Approval `json:"approvals" op:"max=100" doc:"the approvals and rejections, oldest first"`
	BlockedBy []string   `json:"blocked_by,omitempty" doc:"what keeps a pending deployment from starting: the names of gates, deployer-denied, object-unavailable, rule-denied, runner-denied, target-locked, target-inherited or target-busy; lists omit it"`

	BlockedByObjects *[]BlockingObject `json:"blocked_by_objects,omitempty" op:"max=500" doc:"the objects that cause the items of blocked_by, if you can read them; at most 500"`
}

// Columns implements op.Tabular.
func (Deployment) Columns() []string {
	return []string{"number", "status", "id", "object_count", "deployer_id", "created_at", "reason"}
}

// Details is the result of Get.
type Details struct {
	Deployment
	Config   op.JSON          `json:"config" doc:"the config of the target when the deployment was created"`
	Gates    []Verdict        `json:"gates" op:"max=20" doc:"the verdicts of the gates: the current ones while it is pending, and else the last ones"`
	Redacted bool             `json:"redacted,omitempty" doc:"whether a rule hides one of the objects or a part of it from you"`
	Result   op.Value         `json:"result,omitempty" doc:"the result of the job, as long as that is stored"`
	Error    *job.Failure     `json:"error,omitempty" doc:"the last error of the job of a failed deployment, as long as that is stored"`
	Changes  *[]VersionChange `json:"changes,omitempty" op:"max=1000" doc:"while it is pending: the objects that you can read, and in which it differs from the current deployment; deployment.diff has their fields"`
}

var example = Deployment{
	Summary: Summary{
		ID: "dep_01890a5d0c1e7000a000000000000002", TargetID: exampleTarget.ID, ScopeID: sample.Scope, Number: 1, Status: Deploying, DeployerID: "alice",
		Reason: "new prices", ObjectCount: 1, Digest: digestOf([]Object{{sample.Object, 2}}), JobID: "job_01890a5d0c1e7000a000000000000070", Version: 3,
		CreatedAt: sample.Time, StartedAt: sample.Time,
	},
	Objects: []Object{{sample.Object, 2}}, Approvals: []Approval{{Gate: "review", By: "bob", At: sample.Time}},
}

func exampleCancelled() Deployment {
	d := example
	d.Status, d.EndReason, d.FailedAt = Failed, EndCancelled, sample.Time
	return d
}

func (d *Summary) show(v *op.View, blocked obstacles) Deployment {
	return d.showWith(v, d.content(v), blocked)
}

func (d *Summary) showWith(v *op.View, c *content, blocked obstacles) Deployment {
	shown := Deployment{Summary: *d, Objects: c.Objects, Approvals: append([]Approval{}, c.Approvals...), BlockedBy: blocked.names}
	if blocking := newNamer(v).blocking(blocked); len(blocking) > 0 {
		shown.BlockedByObjects = &blocking
	}
	if rules.LoadDenials(v.Now) != nil {
		shown.Objects = slices.DeleteFunc(slices.Clone(c.Objects), func(o Object) bool { return v.Decide("read", op.Read, op.Object(o.ID)).DeniedBy != "" })
	}
	return shown
}

// findVisible returns the current state of a deployment of a scope in which the caller is a member.
func findVisible(v *op.View, action string, id urn.ID) (*Summary, error) {
	if d, ok := find(v.Now, id); ok && (owned.Record{ScopeID: d.ScopeID}).Allows(v, owned.ScopeMember) {
		return d, nil
	}
	return nil, system.MissingTarget(v, action, op.Target{Entity: Entity, ID: id})
}

// findToRead is findVisible for a query, and returns the state of its view.
func findToRead(v *op.View, id urn.ID) (*Summary, error) {
	if _, err := findVisible(v, "read", id); err != nil {
		return nil, err
	}
	d, ok := find(v, id)
	if !ok {
		return nil, op.NotFound()
	}
	return d, nil
}

// findOwn is findVisible for the deployer and the administrators of the scope.
func findOwn(v *op.View, action string, id urn.ID) (*Summary, error) {
	d, err := findVisible(v, action, id)
	if err == nil && d.DeployerID != v.Caller.ID && !owned.Administers(v, d.ScopeID) {
		err = d.denied(action, fault.PermissionDenied, "only the deployer and the administrators of the scope can start or cancel a deployment; ask one of them")
	}
	return d, err
}

func (d *Summary) denied(action string, code fault.Code, detail string) error {
	return &op.AccessDenied{Fault: fault.New(code, "%s", detail), Action: action, Target: op.Target{Entity: Entity, ID: d.ID}, Decision: op.Decision{Visible: true}}
}

// Get returns a deployment.
var Get = op.NewQuery(Ops, op.Spec[Input, Details]{
	Name: "get", Summary: "Show a deployment with its gates, and the result or the error of its job.", Route: "GET /v1/deployments/{id}",
	Access: op.Anyone("read").InHandler(owned.ScopeMember.String(), fault.NotFound), Example: Input{example.ID},
	Result: Details{Deployment: example, Config: exampleTarget.Config, Gates: []Verdict{{Name: "review", Type: GateApproval, Passed: true, Count: 1, Approvals: 1}}},
}, func(v *op.View, in Input) (none Details, _ error) {
	d, err := findToRead(v, in.ID)
	if err != nil {
		return none, err
	}
	c := d.content(v)
	verdicts, blocked := c.Verdicts, obstacles{}
	if d.Status == Pending {
		then := *v
		then.Now, then.Time = v.View, v.At
		verdicts, blocked = evaluate(&then, d.target(v), d, c)
	}
	out := Details{Deployment: d.showWith(v, c, blocked), Config: c.Config, Gates: append([]Verdict{}, verdicts...)}
	if d.Status == Pending {
		changes, _ := d.changes(v, c)
		out.Changes = new(append([]VersionChange{}, changes...))
	}
	names := newNamer(v)
	for i, g := range out.Gates {
		if ids := names.readable(blocked.objects[g.Name]); len(ids) > 0 {
			out.Gates[i].ObjectIDs = &ids
		}
	}
	out.Redacted = len(out.Objects) < d.ObjectCount || slices.ContainsFunc(out.Objects, func(o Object) bool { return v.Mask(o.ID) != nil })
	switch j, stored := job.Find(v.Now, d.JobID); {
	case stored && d.DeployedAt != 0:
		out.Result = j.Result
	case stored && d.FailedAt != 0:
		out.Error = j.Error
	}
	return out, nil
})

// ListInput selects a page of the deployments of a target.
type ListInput struct {
	TargetInput
	Status string `json:"status,omitempty" op:"query,enum=pending|deploying|deployed|failed|cancelled|rolled_back" doc:"only the deployments with this status"`
	op.Paging
}

// List returns the deployments of a target.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Deployment]]{
	Name: "list", Summary: "List the deployments of a target, newest first.", Route: "GET /v1/targets/{id}/deployments",
	Access: targets.Seen("list"), Cursor: []string{prefix}, Example: ListInput{TargetInput: exampleTargetInput}, Result: op.NewPage([]Deployment{example}, ""),
}, func(v *op.View, in ListInput) (op.Page[Deployment], error) {
	t, err := targets.Get(v, in.ID)
	if err != nil {
		return op.Page[Deployment]{}, err
	}
	rows := op.PageOf(byTarget.Before(v, urn.ID(in.Cursor), t.ID), in.Paging, func(d *Summary) (*Summary, bool) {
		return d, cmp.Or(in.Status, d.Status) == d.Status
	})
	return fill(rows, func(d *Summary) (Deployment, urn.ID) { return d.show(v, obstacles{}), d.ID }), nil
})
