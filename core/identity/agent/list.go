package agent

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ListInput selects a page of agents.
type ListInput struct {
	Name   string `json:"name,omitempty" op:"query,compared,max=128" doc:"only agents with this name, in any letter case"`
	Status string `json:"status,omitempty" op:"query,enum=active|suspended|expired|revoked" doc:"only agents with this status"`
	UserID urn.ID `json:"user_id,omitempty" op:"query,id=principal" doc:"only the agents of this principal"`
	All    bool   `json:"all,omitempty" op:"query" doc:"also the agents of other users that are confined to an organization that you own"`
	OrgID  urn.ID `json:"org_id,omitempty" op:"query,id=org,schema=2" doc:"only the agents that are confined to this organization; its owners see the agents of all users"`
	op.Paging
}

// List lists agents in the order of their creation.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Agent]]{
	Name: "list", Schema: 2, Summary: "List your agents, with their last use.", Route: "GET /v1/agents",
	Doc: "With the permission apikey.manage, you see the agents of all users.", Access: op.Anyone("list"),
	Result: op.NewPage([]Agent{example}, ""), Cursor: []string{urn.PrefixService},
}, func(v *op.View, in ListInput) (op.Page[Agent], error) {
	show := func(c *apikey.Credential) (Agent, bool) {
		a := Describe(v, c, v.At)
		if !in.matches(&a) || !v.InOrg(op.Credential(c.ID)) {
			return a, false
		}
		a.LastUsedAt = lastUse(*v, &a)
		return a, true
	}
	cursor := func(c *apikey.Credential) op.Cursor { return op.Cursor(c.PrincipalID) }

	user := in.UserID
	var orgs []urn.ID
	if !v.Caller.HoldsAny(managesAll...) {
		user = v.Caller.ID
		orgs = in.overseenOrgs(v)
	}

	if len(orgs) > 0 {
		showOverseen := func(c *apikey.Credential) (Agent, bool) {
			if c.UserID != user && !slices.Contains(orgs, c.OrgID) {
				return Agent{}, false
			}

			return show(c)
		}

		return op.PageBy(apikey.OfAgentsIn(v, user, orgs, urn.ID(in.Cursor)), in.Paging, showOverseen, cursor), nil
	}

	if user != "" {
		return op.PageBy(apikey.OfAgents(v, user, urn.ID(in.Cursor)), in.Paging, show, cursor), nil
	}

	return op.PageOf(identity.Walk(v, identity.KindAgent, "", urn.ID(in.Cursor)), in.Paging, func(p *identity.Principal) (Agent, bool) {
		if c, ok := apikey.OfAgent(v, p.ID); ok {
			return show(c)
		}
		return Agent{}, false
	}), nil
})

func (in *ListInput) matches(a *Agent) bool {
	if in.OrgID != "" && a.OrgID != in.OrgID {
		return false
	}

	return (in.Name == "" || strings.EqualFold(a.Name, in.Name)) && (in.Status == "" || a.Status == in.Status) && (in.UserID == "" || a.UserID == in.UserID)
}

// lastUse returns the time of an agent's newest audit entry. Each of its calls has one, so its use needs no write of its own.
func lastUse(v op.View, a *Agent) (at state.Time) {
	audit.Walk(&v, audit.Filter{ActorID: a.ID, Since: a.CreatedAt}, 0, true, func(e *chain.Entry) bool {
		at, _ = state.ParseTime(e.Timestamp) // the trail has written it
		return false
	})
	return at
}
