// Package identity manages principals, the users and services that act in the system, with
// their lifecycle and their cluster permissions.
package identity

import (
	"math"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on principals.
var Ops = &op.Set{Noun: "principal", Group: "Identity", Short: "Manage users, services, teams and agents", Doc: "A principal is a user, service, " +
	"team or agent that can act and have permissions."}

// The lifecycles of a principal. Only an active principal can act and has access;
// everything else is derived from this field.
const (
	Active    = "active"
	Suspended = "suspended"
	Archived  = "archived"
)

// KindUser is the kind whose ids have the prefix usr.
const KindUser = "user"

// Principal is a user, service, team or agent. ID, Kind and OrgID never change.
type Principal struct {
	ID          urn.ID          `cbor:"1,keyasint" json:"id" doc:"ID of the principal"`
	Kind        string          `cbor:"2,keyasint" json:"kind" doc:"kind of the principal in your application, such as user, service, team or agent"`
	DisplayName string          `cbor:"3,keyasint,omitempty" json:"display_name" doc:"display name"`
	Lifecycle   string          `cbor:"4,keyasint" json:"lifecycle" doc:"active, suspended or archived"`
	CreatedAt   state.Time      `cbor:"5,keyasint" json:"created_at" doc:"time at which it was created"`
	CreatedBy   urn.ID          `cbor:"6,keyasint" json:"created_by" doc:"the principal that created it"`
	Version     uint64          `cbor:"7,keyasint" json:"version" doc:"increases with each change"`
	EntryID     urn.ID          `cbor:"8,keyasint" json:"registry_entry_id" doc:"its entry in the registry"`
	Permissions []op.Permission `cbor:"9,keyasint,omitempty" json:"permissions,omitempty" doc:"cluster permissions that were given directly"`
	Metadata    op.JSON         `cbor:"10,keyasint,omitempty" json:"metadata,omitempty" doc:"metadata of your application"`
	// Archivals are the times at which it was archived, including those that were undone.
	// Memberships in organizations that ended at such a time are not restored.
	Archivals []state.Time `cbor:"11,keyasint,omitempty" json:"-"`
	// Assigned is sorted by role, without duplicates.
	Assigned []Assignment `cbor:"12,keyasint,omitempty" json:"assigned_roles,omitempty" doc:"the assigned roles"`
	// ConnectorID is empty for principals of the kind connector from before the kind was reserved.
	ConnectorID urn.ID `cbor:"13,keyasint,omitempty" json:"connector_id,omitempty" doc:"the connector that this principal represents; absent for all others"`
	OrgID       urn.ID `cbor:"14,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization that this team or service account belongs to; absent for all others"`
	// UserID and EnvironmentID are set only by agent.create.
	UserID        urn.ID `cbor:"15,keyasint,omitempty" json:"user_id,omitempty" doc:"the principal with whose rights this agent acts; absent for all others"`
	EnvironmentID urn.ID `cbor:"16,keyasint,omitempty" json:"environment_id,omitempty" doc:"the environment that this agent is confined to; absent for all others"`
	PluginID      urn.ID `cbor:"17,keyasint,omitempty" json:"plugin_id,omitempty" doc:"the plugin that this principal represents; absent for all others"`
}

// TableColumns implements op.Listed.
func (Principal) TableColumns() []string {
	return []string{"id", "display_name!", "kind", "lifecycle", "org_id?", "user_id?", "created_at"}
}

// Example is the principal in the API documentation.
var Example = Principal{ID: "alice", Kind: KindUser, DisplayName: "Alice", Lifecycle: Active, CreatedAt: sample.Time, CreatedBy: "root", Version: 1, EntryID: "reg_01890a5d0c1e7000a000000000000001"}

// ETagVersion returns the version in the ETag header of the response.
func (p Principal) ETagVersion() uint64 { return p.Version }

var principals = state.NewTable(state.Spec[Principal]{
	Space:   key.Principal,
	Watched: true,
	Cacheable: func(p *Principal) bool { // a connector asks about each object once, which would flush the cache
		return !p.IsConnector() && !slices.ContainsFunc(p.Assigned, func(a Assignment) bool { return a.ExpiresAt != 0 })
	},
	Key:        func(p *Principal) key.Key { return state.Key(key.Principal, string(p.ID)) },
	References: func(p *Principal, to func(key.Key)) { to(state.Key(key.Registry, p.EntryID)) },
	Indexes:    []*state.Index[Principal]{byKind, byLifecycle, byPermission, byOrg, liveByOrg},
})

var byKind = state.IndexOn(key.PrincipalKind, func(p *Principal) []any { return []any{p.Kind, string(p.ID)} })

// byLifecycle contains only principals that are not active. Nearly all principals are
// active, so a scan of the table finds them as fast.
var byLifecycle = state.IndexOn(key.PrincipalLifecycle, func(p *Principal) []any { return state.If(p.Lifecycle != Active, p.Lifecycle, string(p.ID)) })

// byPermission indexes the principals with a cluster permission. For op.Administer it
// includes permanent holders of the role admin, so that the last administrator can be
// detected.
var byPermission = &state.Index[Principal]{
	Space: key.PrincipalPermission,
	Keys: func(p *Principal, add func(key.Key)) {
		for _, held := range p.Permissions {
			add(state.Key(key.PrincipalPermission, string(held), string(p.ID)))
		}
		if p.hasPermanentAdminRole() && !slices.Contains(p.Permissions, op.Administer) {
			add(state.Key(key.PrincipalPermission, string(op.Administer), string(p.ID)))
		}
	},
}

// Find returns a principal.
func Find(v state.View, id urn.ID) (*Principal, bool) {
	return principals.Get(v, state.Key(key.Principal, string(id)))
}

// Peek is Find for a principal that is only read. It must not be modified.
func Peek(v state.View, id urn.ID) (*Principal, bool) {
	return principals.Peek(v, state.Key(key.Principal, string(id)))
}

// IsActive reports whether a principal exists and is active.
func IsActive(v state.View, id urn.ID) bool {
	p, ok := Peek(v, id)
	return ok && p.IsActive(v)
}

// IsActive reports whether the principal is active, and so is the organization that it belongs to, or the user of an agent.
func (p *Principal) IsActive(v state.View) bool {
	return p.Lifecycle == Active && (p.OrgID == "" || Orgs(v).IsActive(v, p.OrgID)) && (!p.IsAgent() || IsActive(v, p.UserID))
}

// ArchivedSince returns the first time at or after from at which the principal was
// archived, whether or not it was restored later. It returns false if there is none.
func (p *Principal) ArchivedSince(from state.Time) (state.Time, bool) {
	return slicesx.Find(p.Archivals, func(at state.Time) bool { return at >= from })
}

// PermissionsAt returns the cluster permissions of the principal at a time, including the permissions
// of its roles, sorted.
func (p *Principal) PermissionsAt(v state.View, at state.Time) []op.Permission {
	held := p.Permissions
	for _, a := range p.Assigned {
		if a.live(at) {
			held = role.AddPermissions(v, a.Role, held)
		}
	}
	return held
}

// TemporaryPermissions returns the permissions at a time that the principal has only
// through roles that expire.
func (p *Principal) TemporaryPermissions(v state.View, at state.Time) []op.Permission {
	if !slices.ContainsFunc(p.Assigned, func(a Assignment) bool { return a.ExpiresAt != 0 }) {
		return nil
	}
	lasting := p.PermissionsAt(v, math.MaxInt64)
	return slices.DeleteFunc(slices.Clone(p.PermissionsAt(v, at)), func(held op.Permission) bool { return slices.Contains(lasting, held) })
}

// Holds reports whether the principal has one of the cluster permissions at a time.
func (p *Principal) Holds(v state.View, at state.Time, some ...op.Permission) bool {
	held := p.PermissionsAt(v, at)
	return slices.ContainsFunc(some, func(wanted op.Permission) bool { return slices.Contains(held, wanted) })
}

// Add creates a principal with its registry entry and records it. If the id is empty, one
// is generated.
func Add(tx *op.Tx, p Principal) (*Principal, *fault.Fault) { return add(tx, p, tx.Caller.ID) }

func add(tx *op.Tx, p Principal, creator urn.ID) (*Principal, *fault.Fault) {
	if p.ID == "" {
		p.ID = tx.NewID(prefixOf(p.Kind))
	}
	if p.ID == op.System {
		return nil, fault.New(fault.AlreadyExists, "the ID system is reserved for the cluster; choose another")
	}
	if _, taken := Find(tx, p.ID); taken {
		return nil, fault.New(fault.AlreadyExists, "a principal with this ID exists; choose another ID, or omit it to generate one")
	}
	p.Lifecycle, p.CreatedAt, p.CreatedBy, p.Version = Active, tx.Time(), creator, 1
	return &p, insert(tx, &p)
}

// AddRegistered is Add for a user that has registered itself. From feature level 11 on, the credential of another user in that call
// does not make it the creator, which would lift the limits for self-registered users.
func AddRegistered(tx *op.Tx, name string) (*Principal, *fault.Fault) {
	p := Principal{ID: tx.NewID(urn.PrefixUser), Kind: KindUser, DisplayName: name}
	var creator urn.ID
	if !feature.TenantLimits.Enabled(tx) || tx.Caller.HoldsAny(op.Administer, op.ActAsHost) {
		creator = tx.Caller.ID
	}
	return add(tx, p, creator)
}

func prefixOf(kind string) string {
	if kind == KindUser {
		return urn.PrefixUser
	}
	return urn.PrefixService
}
