package apikey

import (
	"iter"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

var agentOrgSpace = key.Declare(key.Space{ID: 0xE242, Layer: "API keys", Name: "agent_org"})

// agentsByOrg lists the keys of the agents that are confined to an organization.
var agentsByOrg = state.IndexOn(agentOrgSpace, func(c *Credential) []any {
	return state.If(c.Indexed && c.OrgID != "", c.OrgID, c.ID)
})

// OfAgentsIn returns the keys of the agents of a user and of some organizations in the order of their creation, after
// an agent, which may be empty. It also returns all agents from before feature.AgentPolicies, which the index lacks.
// These come first and never become more, and the caller must filter them.
func OfAgentsIn(v state.View, user urn.ID, orgs []urn.ID, after urn.ID) iter.Seq[*Credential] {
	return func(yield func(*Credential) bool) {
		last := after
		for p := range identity.Walk(v, identity.KindAgent, "", after) {
			c, ok := OfAgent(v, p.ID)
			if !ok {
				continue
			}

			if c.Indexed {
				break
			}

			last = p.ID
			if !yield(c) {
				return
			}
		}

		if last != "" {
			last = last.WithPrefix(urn.PrefixKey)
		}

		sections := slicesx.Map(orgs, func(org urn.ID) state.Section[Credential] { return agentsByOrg.Section(org) })
		state.Merge(v, last, append(sections, agentsByUser.Section(string(user)))...)(yield)
	}
}
