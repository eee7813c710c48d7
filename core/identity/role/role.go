// Package role manages named sets of cluster permissions. A change of a role applies to all
// principals that have it.
package role

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on roles.
var Ops = &op.Set{Noun: "role", Group: "Access", Short: "Manage named sets of cluster permissions", Doc: "A role is a named set of cluster " +
	"permissions. A change of a role applies immediately to all principals that have it."}

// Entity is the entity name of roles in audit entries.
const Entity = "role"

// The lifecycles of a role. An archived role gives no permissions.
const (
	Active   = "active"
	Archived = "archived"
)

// Role is a named set of permissions.
type Role struct {
	Name        string          `cbor:"1,keyasint" json:"name" doc:"name of the role"`
	Description string          `cbor:"2,keyasint,omitempty" json:"description" doc:"description of the role for people"`
	Permissions []op.Permission `cbor:"3,keyasint,omitempty" json:"permissions" doc:"cluster permissions of the role"`
	Lifecycle   string          `cbor:"4,keyasint" json:"lifecycle" doc:"active or archived; an archived role gives no permissions"`
	CreatedAt   state.Time      `cbor:"5,keyasint" json:"created_at,omitzero" doc:"time at which it was created"`
	CreatedBy   urn.ID          `cbor:"6,keyasint" json:"created_by,omitempty" doc:"the principal that created it"`
	Version     uint64          `cbor:"7,keyasint" json:"version" doc:"increases with each change"`
	EntryID     urn.ID          `cbor:"8,keyasint" json:"registry_entry_id,omitempty" doc:"its entry in the registry"`
	ModelKey    string          `cbor:"9,keyasint,omitempty" json:"model_key,omitempty" doc:"the key of the role in the model of an application; absent if it has none"`
	BuiltIn     bool            `cbor:"-" json:"built_in" doc:"whether the role exists in every cluster and cannot be changed"`
}

// TableColumns implements op.Listed.
func (Role) TableColumns() []string {
	return []string{"name", "lifecycle", "permissions", "description", "built_in"}
}

// ETagVersion returns the version in the ETag header of the response.
func (r Role) ETagVersion() uint64 { return r.Version }

// Every principal has the role User without an assignment. Admin is the only role with
// op.Administer, so a change of a role cannot remove the last administrator.
const (
	User  = "user"
	Admin = "admin"
)

// builtIn are the roles that exist in every cluster, sorted by name.
var builtIn = []Role{
	newBuiltIn(Admin, "Administers the cluster, its users and their permissions.", op.Administer),
	newBuiltIn("auditor", "Reads the audit trail and the list of users, without changing anything.", op.ReadAudit, op.ReadUsers),
	newBuiltIn("operator", "Operates the nodes, without access to stored data.", op.Operate, op.ReadOps, op.ReadStale),
	newBuiltIn("support", "Supports users and can read the list of users.", op.ReadUsers),
	newBuiltIn(User, "Every principal: access to its own objects, objects shared with it, and its API keys and sessions."),
}

func newBuiltIn(name, description string, permissions ...op.Permission) Role {
	return Role{Name: name, Description: description, Permissions: append([]op.Permission{}, permissions...), Lifecycle: Active, Version: 1, BuiltIn: true}
}

var roles = state.NewTable(state.Spec[Role]{
	Space:      key.Role,
	Cacheable:  state.AlwaysCacheable[Role],
	Parts:      func(r *Role) []any { return []any{r.Name} },
	References: func(r *Role, to func(key.Key)) { to(state.Key(key.Registry, r.EntryID)) },
})

// Find returns a role, including built-in ones.
func Find(v state.View, name string) (*Role, bool) {
	if i := slices.IndexFunc(builtIn, func(r Role) bool { return r.Name == name }); i >= 0 {
		r := builtIn[i]
		return &r, true
	}
	return roles.Get(v, state.Key(key.Role, name))
}

// AddPermissions adds the current permissions of a role to a sorted list.
func AddPermissions(v state.View, name string, to []op.Permission) []op.Permission {
	r, ok := Find(v, name)
	if !ok || r.Lifecycle != Active {
		return to
	}
	all := append(slices.Clone(to), r.Permissions...)
	return slicesx.SortUnique(all)
}

// withPermissions returns the role with an empty list instead of null.
func (r *Role) withPermissions() Role {
	s := *r
	if s.Permissions == nil {
		s.Permissions = []op.Permission{}
	}
	return s
}

var example = Role{
	Name: "helpdesk", Description: "First line", Permissions: []op.Permission{op.ReadUsers, op.UnlockUsers}, Lifecycle: Active,
	CreatedAt: sample.Time, CreatedBy: "root", Version: 1, EntryID: "reg_01890a5d0c1e7000a000000000000001",
}
