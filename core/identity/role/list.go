package role

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// GetInput selects a role.
type GetInput struct {
	Name string `json:"name" op:"path,min=1,max=64,completes=cluster_role" doc:"the role"`
}

// Get returns a role.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Role]{
	Name:    "get",
	Summary: "Show a role and its permissions.",
	Route:   "GET /v1/admin/roles/{name}",
	Access:  op.Holding("read", op.ReadRoles, op.WriteRoles, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{Name: example.Name},
	Result:  example,
}, func(v *op.View, in GetInput) (Role, error) {
	r, ok := Find(v, in.Name)
	if !ok {
		return Role{}, op.NotFound()
	}
	return r.withPermissions(), nil
})

// ListInput selects a page of roles.
type ListInput struct {
	Include string `json:"include,omitempty" op:"query,enum=archived" doc:"archived: also list archived roles"`
	op.Paging
}

// List lists the roles by name, including built-in ones.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Role]]{
	Name:    "list",
	Summary: "List the roles.",
	Route:   "GET /v1/admin/roles",
	Access:  op.Holding("list", op.ReadRoles, op.WriteRoles, op.Administer),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage([]Role{example}, ""),
}, func(v *op.View, in ListInput) (op.Page[Role], error) {
	all := slices.Clone(builtIn)
	for r := range roles.Under(v) {
		if r.Lifecycle == Active || in.Include != "" {
			all = append(all, r.withPermissions())
		}
	}
	slices.SortFunc(all, func(a, b Role) int { return strings.Compare(a.Name, b.Name) })
	return page(all, in.Paging, func(r Role) string { return r.Name }), nil
})

// PermissionsInput selects a page of permissions.
type PermissionsInput struct{ op.Paging }

// Permissions lists all cluster permissions. They are defined by the operations that
// require them.
var Permissions = op.NewQuery(Ops, op.Spec[PermissionsInput, op.Page[op.PermissionInfo]]{
	Name:    "permissions",
	Summary: "List the cluster permissions that principals and roles can have.",
	Route:   "GET /v1/admin/permissions",
	Access:  op.Holding("list", op.ReadRoles, op.WriteRoles, op.Administer),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage(op.PermissionInfos()[:1], ""),
}, func(_ *op.View, in PermissionsInput) (op.Page[op.PermissionInfo], error) {
	return page(op.PermissionInfos(), in.Paging, func(p op.PermissionInfo) string { return string(p.Name) }), nil
})

// page returns a page of a short list that is sorted by name.
func page[T any](all []T, p op.Paging, name func(T) string) op.Page[T] {
	all = slices.DeleteFunc(all, func(x T) bool { return p.Cursor != "" && name(x) <= p.Cursor })
	return op.PageBy(slices.Values(all), p, op.Same, func(x T) op.Cursor { return op.Cursor(name(x)) })
}
