package role_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// Requests in order: by root, a cluster administrator, by lead, who has the permissions of
// some roles, and by others.
func TestRoles(t *testing.T) {
	s := testkit.New(t)
	as := map[string]op.Runner{"root": s.Admin()}
	for _, id := range []urn.ID{"lead", "ann", "ben"} {
		as[string(id)] = s.User(id)
	}
	for _, row := range []struct {
		name, as, op, input string
		want                fault.Code
		// missing are the permissions that the error names.
		missing []string
	}{
		{"no right to make one", "ann", "role.create", `{"name":"desk","permissions":["user.read"]}`, fault.PermissionDenied, []string{"role.write"}},
		{"a name of two words", "root", "role.create", `{"name":"the desk","permissions":["user.read"]}`, fault.ValidationFailed, nil},
		{"an unknown permission", "root", "role.create", `{"name":"desk","permissions":["everything"]}`, fault.ValidationFailed, nil},
		{"administration of the cluster", "root", "role.create", `{"name":"desk","permissions":["cluster.admin"]}`, fault.ValidationFailed, nil},
		{"a role that is built in", "root", "role.create", `{"name":"admin","permissions":["user.read"]}`, fault.AlreadyExists, nil},
		{"a role", "root", "role.create", `{"name":"leads","permissions":["role.write","user.read","user.write"]}`, "", nil},
		{"one that is taken", "root", "role.create", `{"name":"leads","permissions":[]}`, fault.AlreadyExists, nil},
		{"given", "root", "principal.give_role", `{"id":"lead","name":"leads"}`, "", nil},
		{"assign an unknown role", "root", "principal.give_role", `{"id":"lead","name":"leaders"}`, fault.NotFound, nil},
		{"assign the role user", "root", "principal.give_role", `{"id":"lead","name":"user"}`, fault.PreconditionFailed, nil},
		{"assign with an expiry in the past", "root", "principal.give_role", `{"id":"lead","name":"leads","expires_at":"2001-01-01T00:00:00Z"}`, fault.PastExpiration, nil},
		{"lead creates a role with her permissions", "lead", "role.create", `{"name":"desk","permissions":["user.read"]}`, "", nil},
		{"lead creates a role with more permissions", "lead", "role.create", `{"name":"trail","permissions":["audit.read","user.read"]}`, fault.PermissionDenied, []string{"audit.read"}},
		{"lead adds a permission that she does not have", "lead", "role.update", `{"name":"desk","permissions":["ops.read","user.read"]}`, fault.PermissionDenied, []string{"ops.read"}},
		{"lead assigns a role with her permissions", "lead", "principal.give_role", `{"id":"ann","name":"desk"}`, "", nil},
		{"lead assigns a role with more permissions", "lead", "principal.give_role", `{"id":"lead","name":"admin"}`, fault.PermissionDenied, []string{"cluster.admin"}},
		{"lead removes a role with more permissions", "lead", "principal.revoke_role", `{"id":"root","name":"auditor"}`, fault.PermissionDenied, []string{"audit.read"}},
		{"ann sees users", "ann", "principal.admin_list", `{}`, "", nil},
		{"ann sees no sessions", "ann", "session.list_of", `{"id":"ben"}`, fault.PermissionDenied, []string{"security.session.list"}},
		{"lead suspends a principal with fewer permissions", "lead", "principal.suspend", `{"id":"ben","reason":"spam"}`, "", nil},
		{"lead suspends a principal with more permissions", "lead", "principal.suspend", `{"id":"root"}`, fault.PermissionDenied, []string{"audit.read", "cluster.admin", "org.host", "tuples.write"}},
		{"the role changes", "root", "role.update", `{"name":"desk","permissions":["user.unlock"]}`, "", nil},
		{"for ann too", "ann", "principal.admin_list", `{}`, fault.PermissionDenied, []string{"user.read"}},
		{"and back", "root", "role.update", `{"name":"desk","permissions":["user.read"],"version":2}`, "", nil},
		{"with an older version", "root", "role.update", `{"name":"desk","permissions":[],"version":2}`, fault.VersionConflict, nil},
		{"ann sees users again", "ann", "principal.admin_get", `{"id":"ben"}`, "", nil},
		{"the role ends", "lead", "role.archive", `{"name":"desk","reason":"over"}`, "", nil},
		{"again", "lead", "role.archive", `{"name":"desk"}`, "", nil},
		{"for ann too", "ann", "principal.admin_get", `{"id":"ben"}`, fault.PermissionDenied, []string{"user.read"}},
		{"assign to a suspended principal", "root", "principal.give_role", `{"id":"ben","name":"auditor"}`, fault.PrincipalInactive, nil},
		{"assign an archived role", "root", "principal.give_role", `{"id":"lead","name":"desk"}`, fault.PreconditionFailed, nil},
		{"change an archived role", "root", "role.update", `{"name":"desk","permissions":[]}`, fault.PreconditionFailed, nil},
		{"its name stays taken", "root", "role.create", `{"name":"desk","permissions":[]}`, fault.AlreadyExists, nil},
		{"archive a built-in role", "root", "role.archive", `{"name":"auditor"}`, fault.PreconditionFailed, nil},
	} {
		_, err := as[row.as].Run(t.Context(), &op.Call{Op: row.op, Input: op.JSON(row.input)})
		f, _ := fault.Of(err)
		if (row.want == "") != (err == nil) || err != nil && f.Code != row.want {
			t.Errorf("%s: %v, want %q", row.name, err, row.want)
			continue
		}
		if f == nil {
			continue
		}
		i := slices.IndexFunc(f.Members, func(m fault.Member) bool { return m.Name == "missing_permissions" })
		var missing any = []string(nil)
		if i >= 0 {
			missing = f.Members[i].Value
		}
		if diff := cmp.Diff(any(row.missing), missing); diff != "" {
			t.Errorf("%s: missing permissions: %s", row.name, diff)
		}
	}
	s.Verify()
}

// A temporary permission cannot be extended by delegating it: neither to the caller nor to
// a role that the caller keeps.
func TestTemporaryPermissionsCannotBeDelegated(t *testing.T) {
	s := testkit.New(t)
	lead := s.User("lead")
	soon := s.Clock.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	for i, row := range []struct {
		as        op.Runner
		op, input string
		want      fault.Code
	}{
		{s.Admin(), "role.create", `{"name":"leads","permissions":["role.write","user.read"]}`, ""},
		{s.Admin(), "role.create", `{"name":"duty","permissions":["ops.manage"]}`, ""},
		{s.Admin(), "role.create", `{"name":"trail","permissions":["audit.read"]}`, ""},
		{s.Admin(), "principal.give_role", `{"id":"lead","name":"leads"}`, ""},
		{s.Admin(), "principal.give_role", `{"id":"lead","name":"duty","expires_at":"` + soon + `"}`, ""},
		{lead, "principal.give_role", `{"id":"lead","name":"duty"}`, fault.PermissionDenied},
		{lead, "role.update", `{"name":"leads","permissions":["ops.manage","role.write","user.read"]}`, fault.PermissionDenied},
		{lead, "role.create", `{"name":"mine","permissions":["ops.manage"]}`, fault.PermissionDenied},
		{lead, "role.create", `{"name":"mine","permissions":["user.read"]}`, ""},
		{lead, "principal.give_role", `{"id":"lead","name":"mine"}`, ""},
		// The caller also cannot change principals that have more permissions.
		{lead, "role.archive", `{"name":"trail"}`, fault.PermissionDenied},
		{lead, "role.update", `{"name":"trail","permissions":[]}`, fault.PermissionDenied},
	} {
		_, err := row.as.Run(t.Context(), &op.Call{Op: row.op, Input: op.JSON(row.input)})
		if (err == nil) != (row.want == "") || err != nil && !fault.Is(err, row.want) {
			t.Errorf("step %d, %s: %v, want %q", i, row.op, err, row.want)
		}
	}
}
