package access

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// agentRefusal returns the fault for an agent's request to change or share an object whose organization does not allow
// that; otherwise nil. The write path checks it again (tenancy.CheckAgentPolicy). The decision refuses an upload before
// its bytes, and lets access.check agree.
func agentRefusal(v state.View, r *op.Request) *fault.Fault {
	if r.Agent == "" || !changesObject(r) {
		return nil
	}

	return tenancy.AgentRefusal(v, r.Target)
}
