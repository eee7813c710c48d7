package identity

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// KindAgent is the kind of agents. Principals of this kind without a UserID are ordinary ones.
const KindAgent = "agent"

// IsAgent reports whether the principal acts with the rights of a user.
func (p *Principal) IsAgent() bool { return p.UserID != "" }

// UserOf returns the user of an agent, and the ID itself for all other principals.
func UserOf(v state.View, id urn.ID) urn.ID {
	if p, ok := Find(v, id); ok && p.IsAgent() {
		return p.UserID
	}
	return id
}

// WithoutPermissions returns a copy of the principal that has no cluster permissions.
func (p *Principal) WithoutPermissions() *Principal {
	plain := *p
	plain.Permissions, plain.Assigned = nil, nil
	return &plain
}
