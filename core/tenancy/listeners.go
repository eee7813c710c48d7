package tenancy

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// EndListener is called after a command that ended a membership in an organization or replaced it
// with one for another role.
type EndListener func(tx *op.Tx, org, principal urn.ID) error

// endListeners are registered by packages that depend on this one. They run in declaration order,
// in the same log entry.
var endListeners []EndListener

// OnMembershipEnd registers a follower. Call it only to initialize package variables.
func OnMembershipEnd(f EndListener) EndListener {
	endListeners = append(endListeners, f)
	return f
}

// notifyEnd schedules the followers for the membership.
func (m *Membership) notifyEnd(tx *op.Tx) {
	org, principal := m.ScopeID, m.PrincipalID
	for _, f := range endListeners {
		tx.AfterHandler(func() error { return f(tx, org, principal) })
	}
}

// OrgListener is called after a command that suspended, reinstated or revoked an organization, with
// its state at the end of the handler.
type OrgListener func(tx *op.Tx, org *Header) error

var orgListeners []OrgListener

// OnOrgChange registers a listener. Call it only to initialize package variables.
func OnOrgChange(f OrgListener) OrgListener {
	orgListeners = append(orgListeners, f)
	return f
}

// notifyOrgChange schedules the listeners if h, which is about to be stored, changes the status of an
// organization.
func notifyOrgChange(tx *op.Tx, h *Header) {
	if h.Kind != KindOrg {
		return
	}
	id := h.ID
	if stored, ok := Find(tx, id); !ok || stored.Suspended == h.Suspended && stored.Archived == h.Archived {
		return
	}
	for _, f := range orgListeners {
		tx.AfterHandler(func() error {
			org, _ := Find(tx, id)
			return f(tx, org)
		})
	}
}

// WithdrawalListener is called when an object leaves the outgoing scope of a connector: its
// projection ends, or it is deleted.
type WithdrawalListener func(tx *op.Tx, outgoing urn.ID)

var withdrawalListeners []WithdrawalListener

// OnWithdrawal registers a listener. Call it only to initialize package variables.
func OnWithdrawal(f WithdrawalListener) WithdrawalListener {
	withdrawalListeners = append(withdrawalListeners, f)
	return f
}

func notifyWithdrawal(tx *op.Tx, outgoing urn.ID) {
	for _, f := range withdrawalListeners {
		f(tx, outgoing)
	}
}

// ShareListener is called when an object is shared into the outgoing scope of a connector. It can return a warning, as a fault.Reason.
type ShareListener func(tx *op.Tx, p *Projection) (warning string)

var shareListeners []ShareListener

// OnOutgoingShare registers a listener. Call it only to initialize package variables.
func OnOutgoingShare(f ShareListener) ShareListener {
	shareListeners = append(shareListeners, f)
	return f
}

// withWarnings returns the projection with the warnings of the listeners.
func (p Projection) withWarnings(tx *op.Tx) Projection {
	if !p.Outgoing {
		return p
	}
	var warnings []string
	for _, f := range shareListeners {
		if warning := f(tx, &p); warning != "" {
			warnings = append(warnings, warning)
			p.Warnings = &warnings
		}
	}
	return p
}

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
	var scopes []urn.ID
	rows := byOutgoing.Open(v, state.Range{Prefix: state.Key(key.ProjectionOutgoing, object)})
	defer rows.Close()
	for rows.Next() {
		scopes = append(scopes, state.TailID(urn.PrefixScope, rows.Key()))
	}
	return scopes
}

var _ = objects.OnDelete(func(tx *op.Tx, object urn.ID) {
	for _, scope := range OutgoingScopes(tx, object) {
		notifyWithdrawal(tx, scope)
	}
})
