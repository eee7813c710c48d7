package agent

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ListInput selects a page of agents.
type ListInput struct {
	Name   string `json:"name,omitempty" op:"query,compared,max=128" doc:"only agents with this name"`
	Status string `json:"status,omitempty" op:"query,enum=active|suspended|expired|revoked" doc:"only agents with this status"`
	All    bool   `json:"all,omitempty" op:"query" doc:"list the agents of all users; requires the permission apikey.manage"`
	op.Paging
}

// List lists agents in the order of their creation.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Agent]]{
	Name: "list", Summary: "List your agents, with their last use.", Route: "GET /v1/agents",
	Access: op.Anyone("list").InHandler("every active principal; with all, holders of apikey.manage", fault.PermissionDenied),
	Result: op.NewPage([]Agent{example}, ""), Cursor: []string{urn.PrefixService},
}, func(v *op.View, in ListInput) (op.Page[Agent], error) {
	show := func(c *apikey.Credential) (Agent, bool) {
		a := describe(v, c, v.At)
		if in.Name != "" && a.Name != in.Name || in.Status != "" && a.Status != in.Status || !v.InOrg(op.Credential(c.ID)) {
			return a, false
		}
		a.LastUsedAt = lastUse(*v, &a)
		return a, true
	}
	if !in.All {
		keys := apikey.OfAgents(v, v.Caller.ID, urn.ID(in.Cursor))
		return op.PageBy(keys, in.Paging, show, func(c *apikey.Credential) op.Cursor { return op.Cursor(c.PrincipalID) }), nil
	}
	if err := v.RequirePermission("list", op.Target{Entity: op.EntityCredential}, managesAll...); err != nil {
		return op.Page[Agent]{}, err
	}
	return op.PageOf(identity.Walk(v, identity.KindAgent, "", urn.ID(in.Cursor)), in.Paging, func(p *identity.Principal) (Agent, bool) {
		if c, ok := apikey.OfAgent(v, p.ID); ok {
			return show(c)
		}
		return Agent{}, false
	}), nil
})

// lastUse returns the time of an agent's newest audit entry. Each of its calls has one, so its use needs no write of its own.
func lastUse(v op.View, a *Agent) (at state.Time) {
	audit.Walk(&v, audit.Filter{ActorID: a.ID, Since: a.CreatedAt}, 0, true, func(e *chain.Entry) bool {
		at, _ = state.ParseTime(e.Timestamp) // the trail has written it
		return false
	})
	return at
}
