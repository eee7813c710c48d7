package invitation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

// Get returns an invitation.
var Get = op.NewQuery(Ops, op.Spec[Input, Invitation]{
	Name:    "get",
	Summary: "Show an invitation.",
	Doc:     "For owners and administrators of the organization, the sender, the user with the verified identifier that it was sent to, hosts and cluster administrators.",
	Route:   "GET /v1/invitations/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: Input{ID: exampleID},
	Result:  exampleIn(StatusPending),
}, func(v *op.View, in Input) (Invitation, error) {
	r, o, ok := find(v, in.ID)
	if !ok || !v.InOrg(op.Scope(o.ID)) {
		return Invitation{}, system.MissingTarget(v, "read", op.Target{Entity: Entity, ID: in.ID})
	}
	if !r.isVisible(v) {
		return Invitation{}, hidden("read", r.ID)
	}
	v.AuditContentRead(op.Record{Action: "read", Entity: Entity, TargetID: r.ID, ScopeID: r.OrgID})
	return r.shown(v, o, v.At), nil
})
