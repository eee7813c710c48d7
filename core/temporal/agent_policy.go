package temporal

import (
	"cmp"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

// explainToAgent returns the error for a denied rollback of an object or its share, if the organization of that object
// would refuse the calling agent anyway. Otherwise the agent would ask for a right that cannot help it.
func (r *rollback) explainToAgent(t target, k *op.EntityState, d op.Decision) error {
	if r.tx.Caller.Agent == nil || !d.Visible {
		return nil
	}

	f := tenancy.AgentRefusal(r.tx, op.Object(cmp.Or(k.ObjectID, t.id)))
	if f == nil {
		return nil
	}

	return &op.AccessDenied{Fault: f, Action: "rollback", Target: t.opTarget(), Decision: d}
}
