package tenancy

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The setting agents of an organization binds each agent, whether or not it is confined to that organization. Only
// feature.AgentPolicies can set it, so the functions here need no gate.

// The values of the setting. Header.Agents is empty for AgentsWrite.
const (
	AgentsWrite   = "write"
	AgentsPropose = "propose"
	AgentsRead    = "read"
)

var (
	agentsOnlyPropose = fault.Reason("agent-only-proposes",
		"the organization lets agents only propose changes of objects; make the change in a branch, "+
			"or ask the agent's user to make it or to create an agent with a branch")
	agentsOnlyRead = fault.Reason("agent-only-reads",
		"the organization lets agents only read; ask the agent's user to make the change")
)

// SetAgents changes the setting of an organization, unless value is empty.
func (h *Header) SetAgents(value string) {
	h.Agents = cmp.Or(value, h.Agents)
	if h.Agents == AgentsWrite {
		h.Agents = ""
	}
}

// agentRefusalIn returns the fault for an agent's change in an organization, which may be empty; nil if it is allowed.
func agentRefusalIn(v state.View, org urn.ID, inBranch bool) *fault.Fault {
	if org == "" {
		return nil
	}

	h, ok := Find(v, org)
	if !ok || h.Agents == "" {
		return nil
	}

	if h.Agents == AgentsRead {
		return fault.New(fault.PermissionDenied, "%s", agentsOnlyRead).With("agents", AgentsRead)
	}

	if inBranch {
		return nil
	}

	return fault.New(fault.PermissionDenied, "%s", agentsOnlyPropose).With("agents", AgentsPropose)
}

// AgentRefusalOf returns the fault for an agent's change of an object or a file; nil if its organization allows that.
func AgentRefusalOf(v state.View, h *objects.Header) *fault.Fault {
	return agentRefusalIn(v, h.OrgID, h.HomeID.IsBranch())
}

// AgentRefusal implements op.Wiring.AgentRefusal.
func AgentRefusal(v state.View, place op.Target) *fault.Fault {
	if place.Entity == op.EntityObject {
		return AgentRefusalOf(v, state.OrZero(objects.Find(v, place.ID)))
	}

	org, _ := OrgOf(v, place.ID)

	return agentRefusalIn(v, org, place.ID.IsBranch())
}

// CheckAgentPolicy refuses a change of an object or a file that its organization does not allow the calling agent. Both
// states count, since a promotion and its rollback cross the border of a branch.
func CheckAgentPolicy(tx *op.Tx, c *objects.Mutation) error {
	if tx.Caller.Agent == nil {
		return nil
	}

	f := AgentRefusalOf(tx, c.After)
	if f == nil && c.Before != nil && !c.After.IsDraft() { // a new draft has its original as the earlier state
		f = AgentRefusalOf(tx, c.Before)
	}

	if f == nil {
		return nil
	}

	denied := &op.AccessDenied{Fault: f, Action: "create", Target: op.Scope(c.After.OrgID)}
	denied.Decision.Visible = true
	if c.Before != nil {
		denied.Action = "update"
		denied.Target = op.Object(c.Before.ID)
	}

	return denied
}
