package tenancy

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// FailsLoginPolicy reports whether a user can log in without the second factor that an organization requires.
	FailsLoginPolicy func(v state.View, org, user urn.ID, at state.Time) bool
	// MembershipEnded is called after a command that ended a membership in an organization, or replaced it with one for another role.
	MembershipEnded func(tx *op.Tx, org, principal urn.ID) error
	// OrgChanged is called after a command that suspended, reinstated or revoked an organization, with its state at the end of the handler.
	OrgChanged func(tx *op.Tx, org *Header) error
	// DiscardEnvironment discards the environment of a scope whose last owner has declined it.
	DiscardEnvironment func(tx *op.Tx, environment urn.ID)
	// CheckShare is the check of Project and of rollbacks.
	CheckShare ShareCheck
	// OutgoingWarning is called when an object is shared into the outgoing scope of a connector. It returns a fault.Reason, or an empty text.
	OutgoingWarning func(tx *op.Tx, p *Projection) string
	// Withdrawn is called when an object leaves the outgoing scope of a connector: its projection ends, or it is deleted.
	Withdrawn func(tx *op.Tx, outgoing urn.ID)
	// Reshared is called when an object whose projection had ended is shared into that outgoing scope again.
	Reshared func(tx *op.Tx, outgoing, object urn.ID)
	// PublishedByData reports whether a grant gives an object to a public scope, or it inherits access from a
	// published object. HasGranted reports whether a grant may give any object to a scope.
	PublishedByData func(v state.View, h *objects.Header) bool
	HasGranted      func(v state.View, scope urn.ID) bool
	// GrantedScopes returns the scopes to which grants give an object.
	GrantedScopes func(v state.View, h *objects.Header) []urn.ID
}

// notifyEnd schedules Wiring.MembershipEnded.
func (m *Membership) notifyEnd(tx *op.Tx) {
	org, principal := m.ScopeID, m.PrincipalID
	tx.AfterHandler(func() error { return state.Wired[Wiring](tx).MembershipEnded(tx, org, principal) })
}

// notifyOrgChange schedules Wiring.OrgChanged if h, which is about to be stored, changes the status of an
// organization.
func notifyOrgChange(tx *op.Tx, h *Header) {
	if h.Kind != KindOrg {
		return
	}
	id := h.ID
	if stored, ok := Find(tx, id); !ok || stored.Suspended == h.Suspended && stored.Archived == h.Archived {
		return
	}
	tx.AfterHandler(func() error {
		org, _ := Find(tx, id)
		return state.Wired[Wiring](tx).OrgChanged(tx, org)
	})
}

// reply returns the projection with the public access of its scope, and with the result of Wiring.OutgoingWarning.
func (p Projection) reply(tx *op.Tx, scope *Header) Projection {
	p.Public = scope.Public()
	if !p.Outgoing {
		return p
	}
	if warning := state.Wired[Wiring](tx).OutgoingWarning(tx, &p); warning != "" {
		p.Warnings = &[]string{warning}
	}
	return p
}
