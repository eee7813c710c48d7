package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = personal.Declare(Ops, headers, personal.Rows[Header]{
	Of:    func(s *personal.Subject, r *Header) bool { return s.In(r.ID) },
	End:   endPrivate,
	Clear: func(r *Header) { r.Name, r.Slug, r.Description, r.Metadata = personal.Name, "", "", nil },
})

// endPrivate archives an erased scope outside organizations, which ends the shares in it. An environment must end before its scope is
// cleared, since the scope follows its name.
func endPrivate(tx *op.Tx, h *Header) {
	if org, _ := OrgOf(tx, h.ID); org != "" || h.Archived {
		return
	}
	if subject, _ := state.ErasedWith(tx, h.ID); personal.IsKept(tx, subject, h.ID) { // it has other members after a restore
		return
	}
	if h.Kind == KindEnvironment {
		state.Wired[Wiring](tx).DiscardEnvironment(tx, h.ID.WithPrefix(urn.PrefixEnvironment))
		return
	}
	_ = h.Archive(tx) // it only refuses archived scopes and the scopes of connectors
}

// maxHeirs is the number of owners of an organization that PassToOrgOwners adds to one scope.
const maxHeirs = 20

// PassToOrgOwners makes the active owners of an organization the owners of a scope below it, if the membership of an archived
// principal was the last one with that role.
func (m *Membership) PassToOrgOwners(tx *op.Tx) error {
	org, inOrg := Find(tx, m.orgAbove())
	if !inOrg || m.Role != Owner {
		return nil
	}
	scope, _ := Find(tx, m.ScopeID)
	if scope.Archived || state.Any(Owners(tx, scope.ID), func(other *Membership) bool { return other.PrincipalID != m.PrincipalID && other.remains(tx) }) {
		return nil
	}
	for _, heir := range state.Take(state.Where(Owners(tx, org.ID), func(o *Membership) bool { return o.remains(tx) }), maxHeirs) {
		err := tx.Attempt(func() error { return scope.AddOwner(tx, heir.PrincipalID) })
		if _, refused := fault.Of(err); err != nil && !refused {
			return err
		}
	}
	return nil
}

// remains reports whether a membership is accepted and has not ended. A suspension does not end it.
func (m *Membership) remains(tx *op.Tx) bool {
	state.Charge(tx, 2*state.RecordWork)
	return m.IsAccepted(tx, tx.Time()) && m.Effective(tx, tx.Time()).Status != StatusRevoked
}
