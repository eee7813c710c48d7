package apikey

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// agentsByUser lists the keys of all agents of a user.
var agentsByUser = state.IndexOn(key.Declare(key.Space{ID: 0xE240, Layer: "API keys", Name: "agent_user"}), func(c *Credential) []any {
	return state.If(c.UserID != "", string(c.UserID), c.ID)
})

// agentsByExpiry lists the keys of a user's agents that are not revoked. Its end contains the live ones.
var agentsByExpiry = state.IndexOn(key.Declare(key.Space{ID: 0xE241, Layer: "API keys", Name: "agent_expiry"}), func(c *Credential) []any {
	return state.If(c.UserID != "" && c.RevokedAt == 0, string(c.UserID), uint64(c.ExpiresAt), c.ID)
})

// OfAgent returns the key of an agent. The two have the same UUID.
func OfAgent(v state.View, agent urn.ID) (*Credential, bool) {
	if !urn.IsValid(agent, urn.PrefixService) {
		return nil, false
	}
	c, ok := Find(v, agent.WithPrefix(urn.PrefixKey))
	return c, ok && c.UserID != ""
}

// OfAgents returns the keys of a user's agents in the order of their creation, after an agent, which may be empty.
func OfAgents(v state.View, user, after urn.ID) iter.Seq[*Credential] {
	if after != "" {
		after = after.WithPrefix(urn.PrefixKey)
	}
	return agentsByUser.After(v, after, string(user))
}

// OfLiveAgents returns the keys of a user's agents that are neither revoked nor expired at t.
func OfLiveAgents(v state.View, user urn.ID, t state.Time) []*Credential {
	prefix := state.Key(agentsByExpiry.Space, string(user))
	all := agentsByExpiry.Scan(v, state.Range{Prefix: prefix, After: state.Key(agentsByExpiry.Space, string(user), uint64(t))})
	return slices.DeleteFunc(slices.Collect(state.ChargeLeftovers(v, all)), func(c *Credential) bool { return !c.live(t) })
}

// AgentKey describes the key of a new agent.
type AgentKey struct {
	Scopes    []keyscope.Scope
	ExpiresAt state.Time
	// OrgID must be the organization of the caller's key, if that has one.
	OrgID urn.ID
	// Digest is the hash of the secret. Without it, no token matches the key.
	Digest string
	// Client is Credential.Client.
	Client string
}

// AddOfAgent stores the key of a new agent of the caller, within the restrictions of the caller's credential.
func AddOfAgent(tx *op.Tx, agent *identity.Principal, k AgentKey) (*Credential, *fault.Fault) {
	r := RestrictionsOf(tx)
	c := &Credential{
		ID: agent.ID.WithPrefix(urn.PrefixKey), PrincipalID: agent.ID, UserID: agent.UserID, Name: agent.DisplayName,
		CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, ExpiresAt: limitExpiry(tx, agent.UserID, k.ExpiresAt),
		Scopes: sortScopes(k.Scopes), CreatorScopes: r.Scopes, Host: r.HostID, OrgID: k.OrgID, Client: k.Client,
		Indexed: feature.AgentPolicies.Enabled(tx),
	}
	if k.Digest != "" {
		var f *fault.Fault
		if c.Digest, f = parseDigest(k.Digest); f != nil {
			return nil, f
		}
	}
	credentials.Insert(tx.Tx, c)
	c.record(tx, op.Record{Action: "create", After: c})
	return c, nil
}

// asAgent returns the caller for a request of an agent, by its key or by one of its sessions.
func asAgent(v state.View, agent *identity.Principal, claim Claim, t state.Time) (op.Caller, *fault.Fault) {
	c, ok := OfAgent(v, agent.ID)
	if !ok || !c.live(t) || !c.hostAllowed(v, t) {
		return op.Caller{}, unauthenticated()
	}
	user, _ := identity.Find(v, agent.UserID) // active, since the agent is
	caller := op.Caller{
		ID: user.ID, Kind: user.Kind, Credential: claim.Credential, Rotation: claim.Rotation, Scopes: c.Scopes, OrgID: c.OrgID,
		Agent: &op.Agent{ID: agent.ID, EnvironmentID: agent.EnvironmentID, CreatorScopes: c.CreatorScopes},
	}
	if claim.Host != "" {
		return caller, actForFault(fault.PermissionDenied, "an agent acts only for its user; omit the header X-Act-As")
	}
	return caller, nil
}
