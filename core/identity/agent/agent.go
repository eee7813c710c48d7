// Package agent lets a principal delegate a part of its rights to a program. An agent is a principal with one API key: its calls are
// judged with the rights of its user, and the audit trail names both.
package agent

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on agents.
var Ops = &op.Set{Noun: "agent", Group: "Access", Short: "AI agents that act with your rights", InOrgs: true, Credentials: true, Doc: "An agent " +
	"acts with a part of its user's rights. The audit trail names both, and a rollback undoes its changes."}

// Agent is the representation of an agent in responses.
type Agent struct {
	ID            urn.ID           `json:"id" doc:"ID of the agent's principal, which is the actor_id of its audit entries"`
	Name          string           `json:"name" doc:"display name"`
	UserID        urn.ID           `json:"user_id" doc:"the principal whose rights it uses"`
	Status        string           `json:"status" doc:"active, expired, revoked, or suspended (while its user, or the host that created it, is not active)"`
	Scopes        []keyscope.Scope `json:"scopes" doc:"its permission scopes"`
	CreatorScopes []keyscope.Scope `json:"creator_scopes,omitempty" doc:"the permission scopes of the key that created it, which apply too"`
	EnvironmentID urn.ID           `json:"environment_id,omitempty" doc:"the environment that it is confined to"`
	OrgID         urn.ID           `json:"org_id,omitempty" doc:"the organization that it is confined to"`
	KeyID         urn.ID           `json:"key_id" doc:"ID of its API key"`
	CreatedAt     state.Time       `json:"created_at" doc:"time at which it was created"`
	ExpiresAt     state.Time       `json:"expires_at" doc:"time at which it expires"`
	RevokedAt     state.Time       `json:"revoked_at,omitzero" doc:"time at which it was revoked"`
	LastUsedAt    state.Time       `json:"last_used_at,omitzero" doc:"time of its newest audit entry; absent if it has none"`
}

// Columns implements op.Tabular.
func (Agent) Columns() []string {
	return []string{"id", "name", "user_id", "status", "org_id?", "scopes", "last_used_at", "expires_at"}
}

// Describe returns the agent of a key, without its last use.
func Describe(v state.View, c *apikey.Credential, at state.Time) Agent {
	p, _ := identity.Find(v, c.PrincipalID) // exists as long as its key
	return Agent{
		ID: p.ID, Name: c.Name, UserID: c.UserID, Status: c.Status(v, at), Scopes: c.Scopes, CreatorScopes: c.CreatorScopes,
		EnvironmentID: p.EnvironmentID, OrgID: c.OrgID, KeyID: c.ID, CreatedAt: c.CreatedAt, ExpiresAt: c.ExpiresAt, RevokedAt: c.RevokedAt,
	}
}

// IsLive reports whether an agent can make calls at a time.
func IsLive(v state.View, id urn.ID, at state.Time) bool {
	c, ok := apikey.OfAgent(v, id)
	return ok && c.Status(v, at) == apikey.StatusActive
}

// End revokes an agent, unless it is revoked already.
func End(tx *op.Tx, id urn.ID) {
	if c, ok := apikey.OfAgent(tx, id); ok && c.RevokedAt == 0 {
		c.Revoke(tx)
	}
}

// DiscardUnusedBranch discards the branch of an agent that has never acted, unless others have used it.
func DiscardUnusedBranch(tx *op.Tx, id urn.ID) {
	if p, ok := identity.Find(tx, id); ok && p.EnvironmentID.IsBranch() {
		state.Wired[Wiring](tx.View()).DiscardUnusedBranch(tx, p.EnvironmentID)
	}
}

// managesAll lists the permissions that allow to list and revoke the agents of all users.
var managesAll = []op.Permission{op.ManageKeys, op.Administer}

// RevokeInput selects an agent.
type RevokeInput struct {
	ID urn.ID `json:"id" op:"path,id=principal" doc:"the agent"`
}

// Revoke ends an agent. Revoking it again has no effect.
var Revoke = op.NewCommand(Ops, op.Spec[RevokeInput, op.Nothing]{
	Name: "revoke", Since: feature.Agents, Summary: "Revoke an agent. All nodes reject it immediately.",
	Route: "DELETE /v1/agents/{id}",
	Doc:   "Its changes remain, and can still be rolled back.",
	Access: op.Or(op.Holding("revoke", managesAll...),
		"the agent's user, and the owners of the organization that it is confined to", decideRevoke),
	Faults:  []fault.Code{fault.NotFound},
	Example: RevokeInput{ID: example.ID},
	Undo:    op.Final(fault.Reason("agent-revoked", "a revoked agent cannot be restored; create a new one")),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in RevokeInput) (op.Nothing, error) {
	if _, ok := apikey.OfAgent(tx, in.ID); !ok {
		return op.Nothing{}, op.NotFound()
	}
	End(tx, in.ID)
	return op.Nothing{}, nil
})

// decideRevoke allows the user regardless of rules, and the owners of the agent's organization. It hides the agent from
// other callers without a permission.
func decideRevoke(v *op.View, in RevokeInput) *op.Decision {
	c, ok := apikey.OfAgent(v.Now, in.ID)
	own := ok && c.UserID == v.Caller.ID && v.InOrg(op.Credential(c.ID))
	if own || oversees(v, in.ID) {
		return &op.Decision{Allowed: true, Visible: true}
	}

	if v.Caller.HoldsAny(managesAll...) {
		return nil
	}

	return &op.Decision{}
}

var example = Agent{
	ID: "svc_01890a5d0c1e7000a0000000000000a6", Name: "assistant", UserID: "alice", Status: apikey.StatusActive, Scopes: DefaultScopes,
	KeyID: "pat_01890a5d0c1e7000a0000000000000a6", CreatedAt: sample.Time, ExpiresAt: sample.Time + lifetime,
}
