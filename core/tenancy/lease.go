package tenancy

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The audit actions for changes of Header.Hidden.
const (
	ActionLeaseLost     = "connector_lease_lost"
	ActionLeaseRegained = "connector_lease_regained"
)

// lease is the time until which the members of an incoming scope read its imports.
type lease struct {
	ScopeID urn.ID     `cbor:"1,keyasint"`
	Until   state.Time `cbor:"2,keyasint"`
}

// Results that depend on a lease are not cached, because it ends without a write.
var leases = state.NewTable(state.Spec[lease]{
	Space:      key.ScopeLease,
	Key:        func(l *lease) key.Key { return state.Key(key.ScopeLease, l.ScopeID) },
	References: func(l *lease, to func(key.Key)) { to(state.Key(key.Scope, l.ScopeID)) },
})

// SetLease sets the end of a scope's lease. It needs no audit entry.
func SetLease(tx *op.Tx, scope urn.ID, until state.Time) {
	leases.Put(tx.Tx, &lease{ScopeID: scope, Until: until})
}

// LeaseOf returns the end of a scope's lease, or 0 if it has none. Leases have no history, so v must
// not be a past revision.
func LeaseOf(v state.View, scope urn.ID) state.Time {
	return state.OrZero(leases.Get(v, state.Key(key.ScopeLease, scope))).Until
}

// HoldsLease reports whether the lease of an incoming scope lasts at a time. For an earlier revision, past must be set,
// and only Header.Hidden counts.
func (h *Header) HoldsLease(v state.View, at state.Time, past bool) bool {
	return !h.Hidden && (!h.Leased || past || at < LeaseOf(v, h.ID))
}

// SetHidden records that the lease of a scope was lost or regained.
func SetHidden(tx *op.Tx, scope urn.ID, hidden bool) {
	h, ok := Find(tx, scope)
	if !ok || h.Hidden == hidden {
		return
	}
	before, action := *h, ActionLeaseRegained
	h.Hidden = hidden
	if hidden {
		action = ActionLeaseLost
	}
	h.change(tx, action, before)
}
