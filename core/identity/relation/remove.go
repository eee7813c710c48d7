package relation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// RemoveInput selects a relationship.
type RemoveInput struct {
	ID urn.ID `json:"id" op:"path,id=rel" doc:"the relationship"`
}

// Remove removes a relationship; its row is kept. Removing it again has no effect.
var Remove = op.NewCommand(Ops, op.Spec[RemoveInput, op.Nothing]{
	Name:    "remove",
	Summary: "Remove a relationship.",
	Route:   "DELETE /v1/relationships/{id}",
	Access: op.Or(op.May("revoke", op.Admin, func(in RemoveInput) op.Target { return Target(in.ID) }).OrHolding(op.Administer),
		"the child, whatever the rules; and "+teamManagers, decideRemoval),
	Faults:  []fault.Code{fault.NotFound},
	Example: RemoveInput{ID: example.ID},
	Undo:    op.Reversible("relationship.add"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in RemoveInput) (op.Nothing, error) {
	r, ok := Find(tx, in.ID)
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	if r.Lifecycle != identity.Archived {
		r.remove(tx)
	}
	return op.Nothing{}, nil
})

// decideRemoval lets the child of a relationship leave, and keys of an organization change its teams.
func decideRemoval(v *op.View, in RemoveInput) *op.Decision {
	r, ok := Find(v.Now, in.ID)
	switch {
	case !ok || !feature.Leaving.Enabled(v.Now):
		return nil
	case r.ChildID == v.Caller.ID && v.InOrg(Target(r.ID)):
		return &op.Decision{Allowed: true, Visible: true, Level: op.Own}
	}
	return allowedInOrg(v, "revoke", r.OrgID, Target(r.ID))
}
