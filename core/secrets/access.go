package secrets

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// inOrg reports whether the secret is in the organization to which the call is restricted.
func (s *Row) inOrg(v *op.View) bool {
	return v.OrgID() == "" || v.OrgID() == orgOf(s)
}

// owned reports whether the caller owns the secret. As for objects, ownership in an organization counts for its members only.
func (s *Row) owned(v *op.View) bool {
	if s.OwnerID != v.Caller.ID || !s.inOrg(v) || s.RefusedByCaller(v) {
		return false
	}
	return s.OrgID == "" || v.Authorizer.Belongs(v.Now, s.OwnerID, s.OrgID, v.Time)
}

// Manageable reports whether the caller owns the secret, administers its scope, or owns the organization that its owner has left.
func (s *Row) Manageable(v *op.View) bool {
	return s.owned(v) || s.inOrg(v) && (owned.Administers(v, s.ScopeID) || owned.Inherits(v, s.OwnerID, s.OrgID))
}

// Visible reports whether the caller may see the metadata of the secret: as a manager, with the
// permission audit.read, or with a live reference. s must be the current row.
func (s *Row) Visible(v *op.View) bool {
	if !s.inOrg(v) {
		return false
	}
	if v.Caller.Holds(op.ReadAudit) || s.Manageable(v) {
		return true
	}
	_, live := newHolder(v).refTo(s)
	return live
}

// VisibleByAccepted is like Visible, but counts only the grants that the caller has accepted, and no permission.
func VisibleByAccepted(v *op.View, s *Row) bool {
	if !s.inOrg(v) {
		return false
	}
	if s.owned(v) && s.Accepted(v.Now) || s.ScopeID != "" && access.Chosen(v, op.Admin, op.Scope(s.ScopeID)) {
		return true
	}
	h := newHolder(v)
	h.acceptedOnly = true
	_, live := h.refTo(s)
	return live
}

// findVisible returns the current row of a secret that the caller may see.
func findVisible(v *op.View, action string, id urn.ID) (*Row, error) {
	if s, ok := Find(v.Now, id); ok && s.Visible(v) {
		return s, nil
	}
	return nil, system.MissingTarget(v, action, Target(id))
}

// FindManaged returns the current row of a secret if the caller manages it or has one of the permissions.
func FindManaged(v *op.View, action string, id urn.ID, or ...op.Permission) (*Row, error) {
	if s, ok := Find(v.Now, id); ok && s.Manageable(v) {
		return s, nil
	} else if ok && s.inOrg(v) && v.Caller.HoldsAny(or...) {
		return s, session.StepUpPermitted(v, &op.Decision{ByPermission: true})
	}
	if _, err := findVisible(v, action, id); err != nil {
		return nil, err
	}
	return nil, denied(action, id, "this requires ownership of the secret, or the admin level on its scope; ask its owner")
}

// FindOpen is like FindManaged, but also fails for an archived secret.
func FindOpen(v *op.View, action string, id urn.ID, or ...op.Permission) (*Row, error) {
	s, err := FindManaged(v, action, id, or...)
	if err == nil && s.Archived {
		return nil, archivedFault()
	}
	return s, err
}

func archivedFault() *fault.Fault {
	return fault.New(fault.InvalidTransition, "the secret is archived; create a new one, or roll back the archiving")
}

// ManagerFaults returns the codes of FindOpen, followed by more.
func ManagerFaults(more ...fault.Code) []fault.Code {
	return append([]fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidTransition}, more...)
}

func denied(action string, id urn.ID, detail string) *op.AccessDenied {
	return &op.AccessDenied{Fault: fault.New(fault.PermissionDenied, "%s", detail), Action: action, Target: Target(id), Decision: op.Decision{Visible: true}}
}

// checkPrincipal returns a fault unless a member of the input names a principal that can own or read a secret of an organization,
// or of none.
func checkPrincipal(tx *op.Tx, member string, id, org urn.ID) *fault.Fault {
	unknown := fault.Invalid("/"+member, "must be an active principal")
	if p, ok := identity.Find(tx, id); !ok || p.CheckReceiver() != nil || !p.IsActive(tx) {
		return unknown
	}
	return identity.CheckGrantee(tx.View(), id, org, unknown)
}
