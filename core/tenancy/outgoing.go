package tenancy

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// byOutgoing lists the active projections of an object into outgoing scopes, so that a deletion does
// not read its other projections.
var byOutgoing = &state.Index[Projection]{
	Space: key.ProjectionOutgoing,
	Keys: func(p *Projection, add func(key.Key)) {
		if p.Outgoing && p.Live() {
			add(state.Key(key.ProjectionOutgoing, p.ObjectID, p.ScopeID))
		}
	},
}

// OutgoingScopes returns the outgoing scopes that an object is shared into.
func OutgoingScopes(v state.View, object urn.ID) []urn.ID {
	rows := byOutgoing.Open(v, state.Range{Prefix: state.Key(key.ProjectionOutgoing, object)})
	return slices.Collect(rows.IDs(urn.PrefixScope))
}

// Withdraw reports a deleted object to the connectors that send it.
func Withdraw(tx *op.Tx, object urn.ID) {
	for _, scope := range OutgoingScopes(tx, object) {
		state.Wired[Wiring](tx).Withdrawn(tx, scope)
	}
}
