package agent

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The owners of an organization list and revoke the agents that are confined to it. Other agents of its members also
// work elsewhere, so the owners limit those only by the setting agents.

// overseenOrgs returns the organizations whose agents a list has beside the caller's own.
func (in *ListInput) overseenOrgs(v *op.View) []urn.ID {
	switch {
	case !feature.AgentPolicies.Enabled(v.Now):
		return nil
	case in.OrgID != "" && owned.OwnsOrg(v, in.OrgID):
		return []urn.ID{in.OrgID}
	case in.OrgID == "" && in.All:
		return owned.Orgs(v)
	}

	return nil
}

// oversees reports whether the caller owns the organization that an agent is confined to.
func oversees(v *op.View, agent urn.ID) (owns bool) {
	if !feature.AgentPolicies.Enabled(v.Now) {
		return false
	}

	state.ChargeIfVisible(v.Now, func() bool {
		c, ok := apikey.OfAgent(v.Now, agent)
		owns = ok && owned.OwnsOrg(v, c.OrgID)

		return owns
	})

	return owns
}
