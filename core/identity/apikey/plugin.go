package apikey

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// A plugin has no key. The node that runs it makes a Claim with the ID of the plugin as the credential, which no token can prove.
// Claim.Rotation shows on whose request the call is made.
const (
	// ByProgram is a call of the plugin's program, which needs a grant.
	ByProgram = iota
	// BySubstitution is the read of a secret that the node puts into an HTTP request.
	BySubstitution
)

// asPlugin returns the caller for a request of a plugin.
func asPlugin(v state.View, claim Claim) (op.Caller, *fault.Fault) {
	p, ok := identity.Find(v, claim.Principal)
	if !ok || p.PluginID != claim.Credential || !p.IsActive(v) || claim.Host != "" {
		return op.Caller{}, unauthenticated()
	}
	scopes, active := state.Wired[Wiring](v).PluginScopes(v, p.PluginID)
	if !active {
		return op.Caller{}, unauthenticated()
	}
	caller := op.Caller{ID: p.ID, Kind: p.Kind, Credential: claim.Credential, Rotation: claim.Rotation, OrgID: p.OrgID}
	if claim.Rotation == BySubstitution {
		caller.Scopes = []keyscope.Scope{"secret.resolve"}
	} else {
		caller.PluginID, caller.Scopes = p.PluginID, slices.Concat(scopes, []keyscope.Scope{"no.operation"}) // an empty list would permit all
	}
	return caller, nil
}
