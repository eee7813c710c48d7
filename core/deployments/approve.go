package deployments

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
)

const (
	maxApprovals = 100
	// FactRejected is the member in the metadata of an ActionCheck entry that is true for a rejection.
	FactRejected = "rejected"
)

// ApproveInput is the decision of an approver.
type ApproveInput struct {
	Input
	Gate    string `json:"gate,omitempty" op:"compared,min=1,max=64" doc:"name of the gate; required if you can approve several"`
	Reject  bool   `json:"reject,omitempty" doc:"reject the deployment instead; that blocks it until you approve it or lose the role"`
	Comment string `json:"comment,omitempty" op:"max=512" doc:"a comment for the members of the scope"`
}

// Approve stores an approval or a rejection, and starts the deployment if it can.
var Approve = op.NewCommand(Ops, op.Spec[ApproveInput, Deployment]{
	Name: "approve", Since: feature.Deployments, Summary: "Approve or reject a pending deployment.",
	Route: "POST /v1/deployments/{id}/approve",
	Doc:   "The call replaces your earlier decision about the gate. The deployment starts if nothing blocks it any more.",
	Access: op.Anyone(ActionCheck).InHandler("the members that a gate names, except the deployer and agents",
		changeFaults(fault.SecondPersonRequired, fault.ValidationFailed, fault.LimitExceeded)...),
	Undo: op.Final(isFinal), Example: ApproveInput{Input: Input{example.ID}, Comment: "checked on staging"}, Result: example,
}, func(tx *op.Tx, in ApproveInput) (none Deployment, _ error) {
	v := tx.View()
	d, err := findVisible(v, ActionCheck, in.ID)
	if err != nil {
		return none, err
	}
	if !d.isSecondPerson(tx) {
		return none, d.denied(ActionCheck, fault.SecondPersonRequired, "the deployer and agents cannot approve a deployment; ask another member that the gate names")
	}
	t, err := d.openTarget(tx, ActionCheck)
	if err != nil {
		return none, err
	}
	gate, err := d.gateFor(v, t, in.Gate)
	if err != nil {
		return none, err
	}
	c := d.content(tx)
	others := slices.DeleteFunc(slices.Clone(c.Approvals), func(a Approval) bool { return a.Gate == gate && a.By == tx.Caller.ID })
	if len(others) >= maxApprovals {
		if !in.Reject {
			return none, fault.New(fault.LimitExceeded, "a deployment can have at most %d approvals; create another one", maxApprovals)
		}
		// A rejection replaces the oldest approval, or the oldest rejection if there are only rejections.
		i := max(slices.IndexFunc(others, func(a Approval) bool { return !a.Rejected }), 0)
		others = slices.Delete(others, i, i+1)
	}
	others = append(others, Approval{gate, tx.Caller.ID, tx.Time(), in.Reject, in.Comment})
	c.Approvals = others
	d.save(tx, ActionCheck, fault.Member{Name: "gate", Value: gate}, fault.Member{Name: FactRejected, Value: in.Reject})
	blocked, err := d.start(tx, t, c)
	if err != nil {
		return none, err
	}
	return d.show(v, blocked), nil
})

// isSecondPerson reports whether the caller is neither an agent nor the deployer, which can also act as a host or hold the token
// of a job. The pipeline refuses impersonations.
func (d *Summary) isSecondPerson(tx *op.Tx) bool {
	c := &tx.Caller
	if apikey.IsLeased(tx, c.Credential) {
		if token, _ := apikey.FindAny(tx, c.Credential); token.CreatedBy == d.DeployerID {
			return false
		}
	}
	return c.ID != d.DeployerID && c.Host != d.DeployerID && c.Kind != "agent"
}

// gateFor returns the gate that the caller decides about. name can be empty.
func (d *Summary) gateFor(v *op.View, t *TargetRow, name string) (string, error) {
	var fit []string
	known := name == ""
	for _, g := range t.Gates {
		if g.isStage() || g.skipped(d) || name != "" && g.Name != name {
			continue
		}
		known = true
		if g.qualifies(v, t.ScopeID, v.Caller.ID) {
			fit = append(fit, g.Name)
		}
	}
	switch {
	case !known:
		return "", fault.Invalid("/gate", "must be the name of an approval gate that applies to the deployment")
	case len(fit) == 0:
		return "", d.denied(ActionCheck, fault.PermissionDenied, "only the members that an approval gate names can approve; target.get shows the gates")
	case len(fit) > 1:
		return "", fault.Invalid("/gate", "is required, because you can approve several gates").With("allowed", fit)
	}
	return fit[0], nil
}
