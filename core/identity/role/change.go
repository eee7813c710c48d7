package role

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/modelkey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// maxRoles is the maximum number of roles in a cluster, including archived ones.
const maxRoles = 1000

// CreateInput describes a new role.
type CreateInput struct {
	Name        string          `json:"name" op:"required,min=1,max=64" doc:"name of the role: a-z 0-9 _ -, starting with a letter"`
	Description string          `json:"description,omitempty" op:"max=1024" doc:"description of the role for people"`
	Permissions []op.Permission `json:"permissions" op:"required,max=64,enum=permission" doc:"cluster permissions of the role; you must have them yourself; cluster.admin is only available through the role admin"`
	ModelKey    string          `json:"model_key,omitempty" op:"max=400,schema=2,since=13" doc:"a key that assigns the role to the model of an application, such as crm/helpdesk; only for cluster administrators"`
}

// Create creates a role. It has no effect until it is assigned.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Role]{
	Name:    "create",
	Since:   feature.Roles,
	Schema:  2,
	Summary: "Create a role: a named set of cluster permissions.",
	Route:   "POST /v1/admin/roles",
	Status:  201,
	Access:  op.Holding("create", op.WriteRoles, op.Administer),
	Faults:  []fault.Code{fault.AlreadyExists, fault.FeatureLevel, fault.LimitExceeded},
	Example: CreateInput{Name: example.Name, Description: example.Description, Permissions: example.Permissions},
	Result:  example,
	Undo:    op.Reversible("role.archive"),
	Validate: func(in *CreateInput) *fault.Fault {
		if in.Name[0] < 'a' || strings.Trim(in.Name, "abcdefghijklmnopqrstuvwxyz0123456789_-") != "" {
			return fault.InvalidField("/name", "bad-name", "can contain only a-z, 0-9, _ and -, and must start with a letter")
		}
		return check(in.Permissions)
	},
}, func(tx *op.Tx, in CreateInput) (Role, error) {
	if _, taken := Find(tx, in.Name); taken {
		return Role{}, fault.New(fault.AlreadyExists, "a role with this name exists or existed; choose another name, or restore the "+
			"archived role by a rollback")
	}

	target := op.Target{Entity: Entity, ID: urn.ID(in.Name)}
	if err := tx.RequireGrantable("create", target, in.Permissions...); err != nil {
		return Role{}, err
	}
	if err := modelkey.CheckChange(tx, "create", target, "", in.ModelKey); err != nil {
		return Role{}, err
	}
	if f := CheckSupported(tx, in.Permissions...); f != nil {
		return Role{}, f
	}

	n := len(state.Take(roles.Under(tx), maxRoles))
	state.Charge(tx, n*state.RecordWork/2)
	if n == maxRoles {
		return Role{}, fault.New(fault.LimitExceeded, "the limit of %d roles is reached; change an existing role", maxRoles)
	}
	e, f := registry.Register(tx, urn.URN{Kind: Entity, Namespace: "identity", Name: in.Name, Version: 1}, Entity, urn.ID(in.Name))
	if f != nil {
		return Role{}, f
	}

	r := &Role{
		Name: in.Name, Description: in.Description, Permissions: ordered(in.Permissions), Lifecycle: Active,
		CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, Version: 1, EntryID: e.ID, ModelKey: in.ModelKey,
	}
	roles.Insert(tx.Tx, r)
	tx.Record(op.Record{Action: "create", Entity: Entity, TargetID: target.ID, After: r})
	return r.withPermissions(), nil
})

// check returns a fault for permissions that only a built-in role can have.
func check(permissions []op.Permission) *fault.Fault {
	if !slices.Contains(permissions, op.Administer) {
		return nil
	}
	return fault.InvalidField("/permissions", "reserved", "cluster.admin is only available through the role admin; assign that role instead")
}

// CheckSupported returns a fault for permissions that some nodes may not support yet.
func CheckSupported(tx *op.Tx, permissions ...op.Permission) *fault.Fault {
	for _, p := range permissions {
		if f := system.CheckLevel(tx, "the permission "+string(p), p.Since()); f != nil {
			return f
		}
	}
	return nil
}

func ordered(permissions []op.Permission) []op.Permission {
	return slices.Compact(slices.Sorted(slices.Values(permissions)))
}

// UpdateInput contains the changes of a role. Absent fields stay unchanged.
type UpdateInput struct {
	Name        string          `json:"name" op:"path,min=1,max=64,completes=cluster_role" doc:"the role"`
	Description *string         `json:"description,omitempty" op:"max=1024" doc:"description of the role for people"`
	Permissions []op.Permission `json:"permissions,omitzero" op:"max=64,enum=permission" doc:"the new set of cluster permissions; you must have those that you add or remove"`
	Version     uint64          `json:"version,omitempty" doc:"the version that you read; the request fails if there is a newer one"`

	ModelKey op.Patch[string] `json:"model_key,omitzero" op:"max=400,schema=2,since=13" doc:"a key that assigns the role to the model of an application; null or an empty text removes it. Only cluster administrators can change it"`
}

// Update changes a role. The change applies to all principals with the role at the same
// revision.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Role]{
	Name:      "update",
	Since:     feature.Roles,
	Schema:    2,
	Summary:   "Change the permissions of a role, with immediate effect for all principals that have it.",
	Route:     "PATCH /v1/admin/roles/{name}",
	Access:    op.Holding("update", op.WriteRoles, op.Administer),
	Faults:    []fault.Code{fault.NotFound, fault.VersionConflict, fault.PreconditionFailed, fault.FeatureLevel, fault.StepUpRequired},
	Example:   UpdateInput{Name: example.Name, Permissions: example.Permissions},
	Result:    example,
	Undo:      op.Reversible("role.update"),
	Versioned: true,
	Validate:  func(in *UpdateInput) *fault.Fault { return check(in.Permissions) },
}, func(tx *op.Tx, in UpdateInput) (Role, error) {
	r, f := changeable(tx, in.Name)
	if f != nil {
		return Role{}, f
	}
	if f := tx.CheckVersion(r.Version, in.Version); f != nil {
		return Role{}, f
	}

	before := *r
	r.Description = optional.Or(in.Description, r.Description)
	if in.Permissions != nil {
		r.Permissions = ordered(in.Permissions)
	}
	target, added := op.Target{Entity: Entity, ID: urn.ID(r.Name)}, difference(r.Permissions, before.Permissions)
	if err := tx.RequireGrantable("update", target, added...); err != nil {
		return Role{}, err
	}
	if err := tx.RequireAll("update", target, difference(before.Permissions, r.Permissions)...); err != nil {
		return Role{}, err
	}

	r.ModelKey = in.ModelKey.Or(r.ModelKey)
	if err := modelkey.CheckChange(tx, "update", target, before.ModelKey, r.ModelKey); err != nil {
		return Role{}, err
	}

	if f := CheckSupported(tx, added...); f != nil {
		return Role{}, f
	}
	if r.content() != before.content() {
		r.change(tx, "update", before)
	}
	return r.withPermissions(), nil
})

// difference returns the permissions that are not among others.
func difference(some, others []op.Permission) []op.Permission {
	return slices.DeleteFunc(slices.Clone(some), func(p op.Permission) bool { return slices.Contains(others, p) })
}

// changeable returns a role that is neither built in nor archived.
func changeable(tx *op.Tx, name string) (*Role, *fault.Fault) {
	r, ok := Find(tx, name)
	switch {
	case !ok:
		return nil, op.NotFound()
	case r.BuiltIn:
		return nil, fault.New(fault.PreconditionFailed, "built-in roles cannot be changed; create a role of your own")
	case r.Lifecycle == Archived:
		return nil, fault.New(fault.PreconditionFailed, "the role is archived; restore it by a rollback first")
	}
	return r, nil
}

// change stores a changed role and records the change.
func (r *Role) change(tx *op.Tx, action string, before Role) {
	r.write(tx)
	tx.Record(op.Record{Action: action, Entity: Entity, TargetID: urn.ID(r.Name), Before: &before, After: r})
}

func (r *Role) write(tx *op.Tx) {
	r.Version++
	roles.Put(tx.Tx, r)
}

// ArchiveInput selects the role to archive.
type ArchiveInput struct {
	Name   string `json:"name" op:"path,min=1,max=64,completes=cluster_role" doc:"the role"`
	Reason string `json:"reason,omitempty" op:"query,max=1024" doc:"reason for the change, recorded in the audit trail"`
}

// Archive archives a role. Archiving it again has no effect.
var Archive = op.NewCommand(Ops, op.Spec[ArchiveInput, op.Nothing]{
	Name:    "archive",
	Since:   feature.Roles,
	Summary: "Archive a role. Principals that have it lose its permissions immediately.",
	Route:   "DELETE /v1/admin/roles/{name}",
	Access:  op.Holding("lifecycle_change", op.WriteRoles, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed},
	Example: ArchiveInput{Name: example.Name, Reason: "The helpdesk was closed"},
	Undo:    op.Reversible("roll back the audit entry of the archiving"),
	Relief:  true,
}, func(tx *op.Tx, in ArchiveInput) (op.Nothing, error) {
	if r, ok := Find(tx, in.Name); ok && r.Lifecycle == Archived {
		return op.Nothing{}, nil
	}
	r, f := changeable(tx, in.Name)
	if f != nil {
		return op.Nothing{}, f
	}
	if err := tx.RequireAll("lifecycle_change", op.Target{Entity: Entity, ID: urn.ID(r.Name)}, r.Permissions...); err != nil {
		return op.Nothing{}, err
	}
	before := *r
	r.Lifecycle = Archived
	tx.SetReason(in.Reason)
	r.change(tx, "lifecycle_change", before)
	return op.Nothing{}, nil
})
