package tenancy

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A stay is the time during which a principal is a member of an organization without
// interruption. It consists of one or more rows, each replacing the one before; only the last
// one is active or suspended. A principal who leaves and returns starts a new stay.

// Current returns the membership of a principal in an organization that is active or suspended
// at a time, in its effective state. There is at most one.
func Current(v state.View, org *Header, principal urn.ID, at state.Time) (*Membership, bool) {
	for _, m := range Held(v, org.ID, principal) {
		if s := m.EffectiveIn(v, org, at); s.Status != StatusRevoked {
			return &s, true
		}
	}
	return nil, false
}

// Stay returns the active membership of a principal in an organization. It returns false if
// there is none, or if the membership or the organization is suspended. Memberships in scopes
// below the organization are in effect only if they were granted during the stay, so that they
// are not restored when a member returns.
func Stay(v state.View, org *Header, principal urn.ID, at state.Time) (in *Membership, ok bool) {
	if !org.Shares() {
		return nil, false
	}
	in, ok = Current(v, org, principal, at)
	return in, ok && in.Status == StatusActive
}

// Precedes reports whether a membership was granted before a stay began. If both have the same
// time, it compares the IDs, which always increase.
func (m *Membership) Precedes(in *Membership) bool {
	if m.GrantedAt != in.Since {
		return m.GrantedAt < in.Since
	}
	granted, _ := m.TupleID.Bytes()
	began, _ := in.Root.Bytes()
	return bytes.Compare(granted[:], began[:]) < 0
}

// statusBelowOrg returns the effective status of an active membership in a scope below an
// organization. It is revoked if the member has left the organization since, even if they
// returned, and suspended while the member or the organization is.
func (m *Membership) statusBelowOrg(v state.View, at state.Time) string {
	if len(m.Above) == 0 {
		return m.Status
	}
	root, ok := Find(v, m.Above[len(m.Above)-1])
	if !ok || root.Kind != KindOrg {
		return m.Status
	}
	status := m.statusInStay(v, root, at)
	if status == StatusActive && root.Suspended {
		return StatusSuspended
	}
	return status
}

// InStay reports whether a live membership below an organization is in effect there: its
// member belongs to the organization, and has since the membership was granted.
func (m *Membership) InStay(v state.View, org *Header, at state.Time) bool {
	return org.Shares() && m.statusInStay(v, org, at) == StatusActive
}

// staysKey is the question for the active memberships of a principal and its groups in a version of an organization.
type staysKey struct {
	principal, org urn.ID
	version        uint64
	at             state.Time
}

// statusInStay returns the status of the stay during which a membership below an organization was
// granted. A stay by a group begins when both the group and its member belong.
func (m *Membership) statusInStay(v state.View, org *Header, at state.Time) string {
	status := StatusRevoked
	if in, ok := Current(v, org, m.PrincipalID, at); ok && !m.Precedes(in) {
		status = in.Status
	}
	if status == StatusActive {
		return status
	}
	stays := state.OncePerCommand(v, staysKey{m.PrincipalID, org.ID, org.Version, at}, func(v state.View) []Holding {
		s := SubjectOf(v, m.PrincipalID)
		return s.active(v, org, at)
	})
	state.Charge(v, len(stays)*state.StepWork)
	for _, in := range stays {
		if in.Group.ID != "" && !m.Precedes(in.Membership) && m.GrantedAt >= in.Group.Since {
			return StatusActive
		}
	}
	return status
}

// Effective returns a membership as in effect at a time: it is revoked if it has expired, or if
// its scope or its member has ended.
func (m *Membership) Effective(v state.View, at state.Time) Membership {
	scope, ok := Find(v, m.ScopeID)
	if !ok {
		return *m
	}
	return m.EffectiveIn(v, scope, at)
}

// ending describes why a row ended that was not rewritten.
type ending struct {
	at     state.Time
	reason string
	by     urn.ID
}

// endIn returns the earliest event that ended an active or suspended row in an organization.
func (m *Membership) endIn(v state.View, org *Header, at state.Time) ending {
	ends := make([]ending, 0, 3)
	if org.Archived {
		ends = append(ends, ending{org.EndedAt, EndOrgRevoked, org.EndedBy})
	}
	if m.expired(at) {
		ends = append(ends, ending{m.ExpiresAt, EndExpired, ""})
	}
	if p, ok := identity.Find(v, m.PrincipalID); ok {
		if archived, ok := p.ArchivedSince(m.GrantedAt); ok {
			ends = append(ends, ending{archived, EndPrincipalRevoked, ""})
		}
	}
	if len(ends) == 0 {
		return ending{}
	}
	return slices.MinFunc(ends, func(a, b ending) int { return int(a.at - b.at) })
}

// endBy sets the fields of an ended row.
func (m *Membership) endBy(e ending) {
	if e.reason == "" {
		return
	}
	m.Status, m.EndReason, m.RemovedBy, m.UpdatedAt = StatusRevoked, e.reason, e.by, e.at
	m.TupleID, m.TupleAt = "", 0
	m.Version++
}

// HasOtherOwner reports whether the scope has an active owner other than the given one.
func HasOtherOwner(v state.View, scope *Header, but urn.ID, at state.Time) bool {
	return state.Any(Owners(v, scope.ID), func(m *Membership) bool { return m.isOtherOwner(v, scope, but, at) })
}

// isOtherOwner reports whether an owner's membership and its principal are active, and that is not the given one.
func (m *Membership) isOtherOwner(v state.View, scope *Header, but urn.ID, at state.Time) bool {
	state.Charge(v, 2*state.RecordWork)
	if m.PrincipalID == but {
		return false
	}

	return m.EffectiveIn(v, scope, at).Status == StatusActive && identity.IsActive(v, m.PrincipalID)
}

// CustomIDHint returns the end of an error message for a principal that organizations reject because
// of its ID, and "" for all others.
func CustomIDHint(v state.View, principal urn.ID) string {
	if urn.IsValid(principal) || !feature.OrgObjects.Enabled(v) {
		return ""
	}
	return "; principals with a custom ID cannot be in organizations, so create one without an ID"
}

// Join adds a principal to an organization and starts a stay. by is the principal who added the
// member, empty for the creator. The caller must call CheckOpen first.
// The membership is accepted, so the principal must have asked for it.
func Join(tx *op.Tx, org *Header, principal urn.ID, role Role, by urn.ID, expires state.Time) (*Membership, *fault.Fault) {
	return join(tx, org, principal, role, by, expires, "")
}

// offerStay is Join for a principal that the caller adds without asking.
func offerStay(tx *op.Tx, org *Header, principal urn.ID, role Role, expires state.Time) (*Membership, *fault.Fault) {
	return join(tx, org, principal, role, tx.Caller.ID, expires, consent.OfferedBy(tx, principal, org.ID))
}

func join(tx *op.Tx, org *Header, principal urn.ID, role Role, by urn.ID, expires state.Time, offeredBy urn.ID) (*Membership, *fault.Fault) {
	if f := checkPrincipal(tx, org, principal); f != nil {
		return nil, f
	}
	if !urn.IsValid(principal, urn.PrefixUser, urn.PrefixService) {
		detail := "only users and service accounts can be members of organizations" + CustomIDHint(tx, principal)
		return nil, fault.New(fault.InvalidIDType, "%s", detail).At(fault.Item{Pointer: "/principal_id", Code: string(fault.InvalidIDType), Detail: detail})
	}
	if f := checkGroupRole(tx, role, principal); f != nil {
		return nil, f
	}
	if f := checkOwnable(role, principal); f != nil {
		return nil, f
	}
	with := Membership{Role: role, ExpiresAt: expires, Extends: extendsInOrg(tx, role, principal), OfferedBy: offeredBy}
	if m, ok := Current(tx, org, principal, tx.Time()); ok {
		if m.Status == StatusActive && m.Role == role && with.Extends && !m.Extends {
			return m.replace(tx, actionMembership, with), nil // the group was added before feature level 7
		}
		if m.Status == StatusActive && m.Role == Guest && identity.OrgOf(tx, principal) != "" {
			return m.replace(tx, actionMembership, with), nil // teams and service accounts start as guests
		}
		return nil, fault.New(fault.DuplicateMembership, "the principal is already a member of the organization; change or reinstate that membership").
			With("membership_id", string(m.ID)).With("status", m.Status)
	}
	return org.startStay(tx, principal, by, with), nil
}

// startStay stores the first membership of a stay. with contains the role, the expiry, whether it
// extends, and OfferedBy.
func (h *Header) startStay(tx *op.Tx, principal, by urn.ID, with Membership) *Membership {
	m := &Membership{
		ID: tx.NewID(urn.PrefixMembership), ScopeID: h.ID, PrincipalID: principal, Role: with.Role, Status: StatusActive,
		GrantedBy: by, GrantedAt: tx.Time(), ExpiresAt: with.ExpiresAt, CreatedAt: tx.Time(), Since: tx.Time(), Extends: with.Extends,
		OfferedBy: with.OfferedBy,
	}
	m.Root, m.GrantedByActor = m.ID, delegateOf(tx, by)
	m.save(tx, actionMembership, nil)
	return m
}

// End ends a membership permanently.
func (m *Membership) End(tx *op.Tx, reason string, by urn.ID) {
	m.end(tx, actionMembership, reason, by)
}

func (m *Membership) end(tx *op.Tx, action, reason string, by urn.ID) {
	before := *m
	m.setEnded(tx, reason, by)
	m.save(tx, action, &before, fault.Member{Name: "end_reason", Value: reason})
}

// ReplaceRole replaces a membership with one that has another role. The expiry stays the same,
// except that owners have none.
func (m *Membership) ReplaceRole(tx *op.Tx, role Role) *Membership {
	expires := m.ExpiresAt
	if role == Owner {
		expires = 0
	}
	return m.replaceRole(tx, actionMembership, role, expires)
}

// replaceRole replaces a membership with one that has an assigned role.
func (m *Membership) replaceRole(tx *op.Tx, action string, role Role, expires state.Time) *Membership {
	with := Membership{Role: role, ExpiresAt: expires, Extends: m.Extends}
	if identity.OrgOf(tx, m.PrincipalID) != "" {
		with.Extends = extendsInOrg(tx, role, m.PrincipalID)
	}
	return m.replace(tx, action, with)
}

// replace replaces a membership with the next one of the stay. with contains its roles, its expiry
// and whether it extends. The new row has a strictly later creation time.
func (m *Membership) replace(tx *op.Tx, action string, with Membership) *Membership {
	next := &Membership{
		ID: tx.NewID(urn.PrefixMembership), ScopeID: m.ScopeID, PrincipalID: m.PrincipalID, Role: with.Role, Status: StatusActive,
		Replaces: m.ID, GrantedBy: m.GrantedBy, GrantedAt: tx.Time(), ExpiresAt: with.ExpiresAt, CreatedAt: max(tx.Time(), m.CreatedAt+1),
		Root: m.Root, Since: m.Since, Own: with.Own, Extends: with.Extends, OfferedBy: m.OfferedBy,
		MembershipMarks: MembershipMarks{GrantedByActor: m.GrantedByActor},
	}
	if m.OfferedBy != "" && with.Role == Owner && m.Role != Owner {
		next.OfferedBy = tx.Caller.ID // a declined organization goes back to the giver
	}
	m.end(tx, action, EndRoleChange, "")
	next.save(tx, action, nil)
	return next
}
