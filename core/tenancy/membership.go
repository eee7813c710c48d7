package tenancy

import (
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Entity names in the audit trail, in addition to op.EntityScope.
const (
	EntityMembership = "membership"
	EntityProjection = "projection"
)

// TargetMembership returns a membership as the target of an operation.
func TargetMembership(id urn.ID) op.Target { return op.Target{Entity: EntityMembership, ID: id} }

// Role is the role of a member in a scope.
type Role string

// Roles, highest first.
const (
	Owner  Role = "owner"
	Admin  Role = "admin"
	Editor Role = "editor"
	Member Role = "member"
	Viewer Role = "viewer"
	Guest  Role = "guest"
)

// roleRights is a row of rights.
type roleRights struct {
	role        Role
	scope, most op.Level
	rank        int
}

// rights defines for each role the level on the scope itself, the highest level on objects
// shared into it, and the rank among the members of an organization. A guest can see the scope
// but none of its contents.
var rights = []roleRights{
	{Owner, op.Own, op.Admin, 4},
	{Admin, op.Admin, op.Admin, 3},
	{Editor, op.Write, op.Write, 2},
	{Member, op.Read, op.Read, 2},
	{Viewer, op.Read, op.Read, 1},
	{Guest, op.Read, op.None, 1},
}

// rights returns the row of a role. An unknown role has the zero value, which grants nothing.
func (r Role) rights() roleRights {
	if i := r.order(); i < len(rights) {
		return rights[i]
	}
	return roleRights{}
}

// Rank orders the roles of an organization. A member cannot remove a member of higher rank, or
// assign a role of higher rank. Members and editors have the same rank, and so do viewers and
// guests.
func (r Role) Rank() int { return r.rights().rank }

// OnScope returns the level that the role grants on the scope itself.
func (r Role) OnScope() op.Level { return r.rights().scope }

// Cap returns the highest level that the role grants on objects shared into the scope.
func (r Role) Cap() op.Level { return r.rights().most }

// MarshalText implements encoding.TextMarshaler.
func (r Role) MarshalText() ([]byte, error) { return []byte(r), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Role) UnmarshalText(b []byte) error {
	names := make([]string, 0, len(rights))
	for _, x := range rights {
		if string(b) == string(x.role) {
			*r = x.role
			return nil
		}
		names = append(names, string(x.role))
	}
	return fault.New(fault.InvalidRole, "must be one of %s", strings.Join(names, ", "))
}

// Values of Membership.EndReason.
const (
	EndLeft    = "self_leave"
	EndRemoved = "admin_remove"
	EndExpired = "expired"
	// EndRoleChange ends a membership that was replaced by one with another role.
	EndRoleChange = "role_change"
	// EndOrgRevoked and EndPrincipalRevoked follow from the end of the organization or the
	// principal. They are not stored.
	EndOrgRevoked       = "org_revoked"
	EndPrincipalRevoked = "principal_revoked"
	// EndRolledBack ends a membership that a rollback removed.
	EndRolledBack = "rollback"
)

// Membership gives a principal a role in a scope. A plain scope has one row per principal and
// role, which is reused. An organization has at most one active or suspended row per principal
// and never reuses one.
type Membership struct {
	ID          urn.ID `cbor:"1,keyasint" json:"id" doc:"ID of the membership"`
	ScopeID     urn.ID `cbor:"2,keyasint" json:"scope_id" doc:"ID of the scope"`
	PrincipalID urn.ID `cbor:"3,keyasint" json:"principal_id" doc:"ID of the member"`
	Role        Role   `cbor:"4,keyasint" json:"role" doc:"owner, admin, editor, member, viewer or guest"`
	Status      string `cbor:"5,keyasint" json:"status" doc:"active, suspended or revoked, as in effect at the time of the reply"`
	// Replaces is the previous row of a member whose role changed, in organizations.
	Replaces  urn.ID     `cbor:"6,keyasint,omitempty" json:"replaces,omitempty" doc:"ID of the membership that this one replaced"`
	GrantedBy urn.ID     `cbor:"7,keyasint" json:"granted_by" doc:"who last granted it"`
	GrantedAt state.Time `cbor:"8,keyasint" json:"granted_at" doc:"when it was last granted"`
	RemovedBy urn.ID     `cbor:"9,keyasint,omitempty" json:"removed_by,omitempty" doc:"who removed the member; absent if the member left"`
	EndReason string     `cbor:"10,keyasint,omitempty" json:"end_reason,omitempty" doc:"self_leave, admin_remove, role_change, org_revoked, principal_revoked, expired or rollback"`
	ExpiresAt state.Time `cbor:"11,keyasint,omitempty" json:"expires_at,omitzero" doc:"when the membership expires; never for owners"`
	CreatedAt state.Time `cbor:"12,keyasint" json:"created_at" doc:"when it was first granted"`
	UpdatedAt state.Time `cbor:"13,keyasint" json:"updated_at" doc:"when it was last changed"`
	Version   uint64     `cbor:"14,keyasint" json:"version" doc:"incremented with each change"`
	// Above lists the scopes above the scope, which never change. Access decisions use it to
	// skip memberships without reading more rows.
	Above []urn.ID `cbor:"15,keyasint,omitempty" json:"-"`
	// Root is the first row of the stay that the row belongs to, and Since the time at which
	// the stay began; see Stay. Both are set in organizations only.
	Root  urn.ID     `cbor:"16,keyasint,omitempty" json:"-"`
	Since state.Time `cbor:"17,keyasint,omitempty" json:"-"`
	// TupleID identifies the relationship (member, role, scope) that an active membership
	// stands for, and TupleAt is the time of its creation.
	TupleID urn.ID     `cbor:"18,keyasint,omitempty" json:"-"`
	TupleAt state.Time `cbor:"19,keyasint,omitempty" json:"-"`
	// Own is the assigned role of a member whose claims grant a higher one.
	Own Role `cbor:"20,keyasint,omitempty" json:"own_role,omitempty" doc:"the assigned role, if the claims of the organization's identity provider grant a higher one"`
	// Extends is set for groups that were added at feature level 7 or later.
	Extends bool `cbor:"21,keyasint,omitempty" json:"extends,omitempty" doc:"whether the member is a group whose members have the same access"`
	// OfferedBy is consent.Grant.OfferedBy.
	OfferedBy urn.ID `cbor:"22,keyasint,omitempty" json:"offered_by,omitempty" doc:"the principal that offered the membership; absent once it is accepted"`
	MembershipMarks
	// Accepted and GroupID are set in replies only.
	Accepted *bool  `cbor:"-" json:"accepted,omitempty" doc:"false for an offer, which gives access and nothing else; absent below feature level 11"`
	GroupID  urn.ID `cbor:"-" json:"group_id,omitempty" doc:"ID of the group by which the principal is a member; absent for a membership of its own"`
}

// TableColumns implements op.Listed.
func (Membership) TableColumns() []string {
	return []string{"principal_id", "display_name?", "role!", "status", "accepted?", "scope_id", "group_id?", "id", "expires_at?", "end_reason?", "created_at"}
}

// MembershipMarks contains further members of a Membership.
type MembershipMarks struct {
	// LeftSuspended is set if a suspended member left, and remains a member by groups. The suspension then continues.
	LeftSuspended bool `cbor:"23,keyasint,omitempty" json:"-"`
	// EndOrder is the order of the state.Moment at which a stay ended, from feature level 11 on.
	EndOrder uint64 `cbor:"24,keyasint,omitempty" json:"-"`
	// InEnvironment is set if the scope belongs to an environment.
	InEnvironment  bool   `cbor:"25,keyasint,omitempty" json:"-"`
	GrantedByActor urn.ID `cbor:"26,keyasint,omitempty" json:"granted_by_actor,omitempty" doc:"the agent or impersonator that acted for granted_by, if any"`
	RemovedByActor urn.ID `cbor:"27,keyasint,omitempty" json:"removed_by_actor,omitempty" doc:"the agent or impersonator that acted for removed_by, if any"`
	// DisplayName is set in replies only.
	DisplayName string `cbor:"-" json:"display_name,omitempty" doc:"display name of the member; only in scope.members with names"`
}

// Reaches reports whether the membership is in the given scope or in one below it.
func (m *Membership) Reaches(scope urn.ID) bool {
	return m.ScopeID == scope || slices.Contains(m.Above, scope)
}

// Live reports whether the row is active and has not expired. It does not check the scope and
// the principal; see Effective.
func (m *Membership) Live(at state.Time) bool { return m.Status == StatusActive && !m.expired(at) }

func (m *Membership) expired(at state.Time) bool { return m.ExpiresAt != 0 && at >= m.ExpiresAt }

// Memberships are ordered by principal and scope, so that one scan returns everything for a
// decision about a principal.
var memberships = state.NewTable(state.Spec[Membership]{
	Space:     key.Membership,
	Watched:   true,
	Cacheable: func(m *Membership) bool { return m.ExpiresAt == 0 },
	Key: func(m *Membership) key.Key {
		return state.Key(key.Membership, string(m.PrincipalID), m.ScopeID, m.ID)
	},
	References: func(m *Membership, to func(key.Key)) {
		to(state.Key(key.Principal, string(m.PrincipalID)))
		to(state.Key(key.Scope, m.ScopeID))
		for _, above := range m.Above {
			to(state.Key(key.Scope, above))
		}
	},
	Indexes: []*state.Index[Membership]{byScope, byOwner, byMembership, byPrincipal, byExpiry, byTuple, byTupleSubject, byTupleObject, byOffer, byOrgOffer, byEnvironment},
})

// byMembership finds a membership by ID.
var byMembership = state.IndexOn(key.MembershipID, func(m *Membership) []any { return []any{m.ID} })

// byPrincipal lists the accepted memberships of a principal in organizations, including ended ones, in
// order of creation.
var byPrincipal = state.IndexOn(key.MembershipPrincipal, func(m *Membership) []any {
	return state.If(m.Root != "" && m.OfferedBy == "", string(m.PrincipalID), m.ID)
})

// byExpiry lists the memberships that have yet to expire, ordered by time.
var byExpiry = state.IndexOn(key.MembershipExpiry, func(m *Membership) []any {
	return state.If(m.ExpiresAt != 0 && m.Status != StatusRevoked, m.ExpiresAt, m.ID)
})

// FindMembership returns a membership by ID.
func FindMembership(v state.View, id urn.ID) (*Membership, bool) {
	return state.First(byMembership.Under(v, id))
}

var byScope = state.IndexOn(key.MembershipScope, func(m *Membership) []any { return []any{m.ScopeID, m.ID} })

// byOwner lists the active owners of a scope, so that the last one is found without a scan of
// all members.
var byOwner = state.IndexOn(key.MembershipOwner, func(m *Membership) []any {
	return state.If(m.Role == Owner && m.Status == StatusActive, m.ScopeID, m.ID)
})

// Of returns all memberships of a principal, including ended ones, ordered by scope.
func Of(v state.View, principal urn.ID) *state.Rows[Membership] {
	return memberships.Open(v, state.Range{Prefix: state.Key(key.Membership, string(principal))})
}

// OfAfter is Of after one membership in a scope. Without them it starts at the beginning.
func OfAfter(v state.View, principal, scope, membership urn.ID) iter.Seq[*Membership] {
	r := state.Range{Prefix: state.Key(key.Membership, string(principal))}
	if membership != "" {
		r.After = state.Key(key.Membership, string(principal), scope, membership)
	}
	return memberships.Scan(v, r)
}

// Held returns the memberships of a principal in one scope. For an organization, it returns
// only the newest one, because all others have ended.
func Held(v state.View, scope, principal urn.ID) []*Membership {
	held := heldRows(v, scope, principal)
	state.Charge(v, (1+len(held))*state.RecordWork)
	return held
}

// heldRows is Held without the charge.
func heldRows(v state.View, scope, principal urn.ID) []*Membership {
	var held []*Membership
	r := state.Range{Prefix: inScope(scope, principal)}
	// The row cache keeps only forward scans that reach their end.
	memberships.Open(v, r).Each(func(m *Membership) bool {
		held = append(held, m)
		r.Reverse = m.Root != "" && len(held) == maxEnded
		return !r.Reverse
	})
	if len(held) == 0 || held[0].Root == "" {
		return held
	}
	if r.Reverse {
		held[len(held)-1], _ = state.First(memberships.Scan(v, r))
	}
	return held[len(held)-1:]
}

// History returns all memberships of a principal in one scope, including ended ones, oldest
// first, after a given one.
func History(v state.View, scope, principal, after urn.ID) *state.Rows[Membership] {
	return memberships.Open(v, state.After(after, key.Membership, string(principal), scope))
}

func inScope(scope, principal urn.ID) key.Key {
	return state.Key(key.Membership, string(principal), scope)
}

// EffectiveIn is Effective for callers that already have the scope.
func (m *Membership) EffectiveIn(v state.View, scope *Header, at state.Time) Membership {
	s := *m
	switch {
	case m.Status == StatusRevoked:
		s.UpdatedAt = m.endedAt(v, scope, at)
	case scope.Kind == KindOrg:
		s.endBy(m.endIn(v, scope, at))
	case scope.Archived:
		s.Status = StatusRevoked
	case m.expired(at):
		s.endBy(ending{m.ExpiresAt, EndExpired, ""})
	case !identity.IsActive(v, m.PrincipalID):
		s.Status = StatusSuspended
	default:
		s.Status = m.statusBelowOrg(v, at)
	}
	return s
}

// endedAt returns when an ended membership ended, which can be earlier than when that was
// stored.
func (m *Membership) endedAt(v state.View, scope *Header, at state.Time) state.Time {
	switch m.EndReason {
	case EndExpired:
		return m.ExpiresAt
	case EndOrgRevoked, EndPrincipalRevoked:
		return m.endIn(v, scope, at).at
	}
	return m.UpdatedAt
}

// setGranted records that the caller grants an ended membership again.
func (m *Membership) setGranted(tx *op.Tx) {
	m.GrantedBy, m.GrantedByActor, m.GrantedAt, m.TupleID = tx.Caller.ID, tx.Delegate(), tx.Time(), ""
}

// setEnded records the end of a membership. by is the caller, or empty if the member leaves or gets another role.
func (m *Membership) setEnded(tx *op.Tx, reason string, by urn.ID) {
	m.Status, m.EndReason, m.RemovedBy, m.RemovedByActor = StatusRevoked, reason, by, delegateOf(tx, by)
}

// delegateOf returns the agent or impersonator that acts for a principal, if that is the caller.
func delegateOf(tx *op.Tx, principal urn.ID) urn.ID {
	if principal != tx.Caller.ID {
		return ""
	}
	return tx.Delegate()
}

// put stores the next version of a membership.
func (m *Membership) put(tx *op.Tx) {
	m.Version++
	m.UpdatedAt = max(tx.Time(), m.CreatedAt)
	switch {
	case m.Status != StatusActive:
		m.TupleID, m.TupleAt = "", 0
	case m.TupleID == "":
		m.TupleID, m.TupleAt = tx.NewID(urn.PrefixTuple), m.UpdatedAt
	}
	m.markEnd(tx)
	guardPlugin(tx, m)
	memberships.Put(tx.Tx, m)
	if m.Root != "" && m.Status == StatusRevoked {
		m.notifyEnd(tx)
	}
}

// save stores a membership and adds an audit record.
func (m *Membership) save(tx *op.Tx, action string, before *Membership, more ...fault.Member) {
	m.put(tx)
	tx.Record(op.Record{
		Action: action, Entity: EntityMembership, TargetID: m.ID, ScopeID: m.ScopeID, Before: optional.Any(before), After: m,
		Metadata: append([]fault.Member{{Name: "principal_id", Value: string(m.PrincipalID)}, {Name: "role", Value: string(m.Role)}}, more...),
	})
}

// grant creates a membership.
func grant(tx *op.Tx, scope, principal urn.ID, role Role, expires state.Time) *Membership {
	m := &Membership{
		ID: tx.NewID(urn.PrefixMembership), ScopeID: scope, PrincipalID: principal, Role: role, Status: StatusActive,
		GrantedBy: tx.Caller.ID, GrantedAt: tx.Time(), ExpiresAt: expires, CreatedAt: tx.Time(), Above: above(tx, scope),
		Extends: extends(tx, role, principal), MembershipMarks: MembershipMarks{InEnvironment: IsEnvironment(tx, scope), GrantedByActor: tx.Delegate()},
	}
	m.OfferedBy = giverOf(tx, m)
	m.save(tx, "membership_change", nil)
	return m
}

// above returns the scopes above a scope, nearest first.
func above(v state.View, id urn.ID) []urn.ID {
	var found []urn.ID
	for h := range Lineage(v, id) {
		if h.ParentID != "" {
			found = append(found, h.ParentID)
		}
	}
	return found
}

var exampleMember = Membership{
	ID: "mem_01890a5d0c1e7000a000000000000005", ScopeID: sample.Scope, PrincipalID: "bob", Role: Viewer, Status: StatusActive,
	GrantedBy: exampleOwner, GrantedAt: sample.Time, CreatedAt: sample.Time, UpdatedAt: sample.Time, Version: 1,
}
