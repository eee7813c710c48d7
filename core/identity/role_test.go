package identity_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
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

// A holder of the role admin counts as an administrator unless the role expires.
func TestTheLastAdministratorStays(t *testing.T) {
	s := testkit.New(t)
	ann := s.User("ann")
	give := func(expires state.Time) error {
		_, err := identity.GiveRole.Call(t.Context(), s.Admin(), identity.GiveRoleInput{ID: "ann", Name: role.Admin, ExpiresAt: expires})
		return err
	}
	resign := func() error {
		_, err := identity.Forbid.Call(t.Context(), s.Admin(), identity.ForbidInput{ID: "root", Permission: op.Administer})
		return err
	}
	revoke := func(id urn.ID) error {
		_, err := identity.RevokeRole.Call(t.Context(), ann, identity.RevokeRoleInput{ID: id, Name: role.Admin})
		return err
	}
	soon := state.Time(s.Clock.Now().Add(time.Hour).UnixMicro())
	for i, step := range []struct {
		err  error
		want fault.Code
	}{
		{give(soon), ""},
		{resign(), fault.PreconditionFailed},
		{give(0), ""},
		{resign(), ""},
		{give(soon), fault.PermissionDenied}, // root is no longer an administrator
		{revoke("ann"), fault.PreconditionFailed},
	} {
		if (step.want == "") != (step.err == nil) || step.err != nil && !fault.Is(step.err, step.want) {
			t.Errorf("step %d: %v, want %q", i, step.err, step.want)
		}
	}
}

// A temporary role ends at its expiry, even for decisions that were made before.
func TestRolesEndWithTheirTime(t *testing.T) {
	s := testkit.New(t)
	ann := s.User("ann")
	in := identity.GiveRoleInput{ID: "ann", Name: "support", ExpiresAt: state.Time(s.Clock.Now().Add(time.Hour).UnixMicro())}
	if _, err := identity.GiveRole.Call(t.Context(), s.Admin(), in); err != nil {
		t.Fatal(err)
	}
	get := func() error {
		_, err := identity.Get.Call(context.Background(), ann, identity.GetInput{ID: "root"})
		return err
	}
	for range 4 {
		if err := get(); err != nil {
			t.Fatal(err)
		}
	}
	s.Clock.Advance(2 * time.Hour)
	if err := get(); !fault.Is(err, fault.NotFound) {
		t.Errorf("after its end the role still shows others: %v", err)
	}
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

// A temporary administrator cannot make others permanent administrators, or keep access in
// another way.
func TestTemporaryAdministratorKeepsNothing(t *testing.T) {
	s := testkit.New(t)
	guest := s.User("guest")
	for _, id := range []urn.ID{"ann", "bob", "eve"} {
		s.User(id)
	}
	if _, err := identity.Permit.Call(t.Context(), s.Admin(), identity.PermitInput{ID: "eve", Permission: op.Administer}); err != nil {
		t.Fatal(err)
	}
	then := s.Clock.Now().UTC().Format(time.RFC3339Nano)
	s.Clock.Advance(time.Second)
	soon := s.Clock.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	made, err := objects.Create.Call(t.Context(), s.User("dan"), objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	if err != nil {
		t.Fatal(err)
	}
	const provider = `{"name":"acme","issuer":"https://login.example.com","client_id":"weir","redirect_uris":["https://weir.example.com/back"],"authoritative_for":["example.com"]}`
	for i, row := range []struct {
		as        op.Runner
		op, input string
		want      fault.Code
	}{
		{s.Admin(), "principal.suspend", `{"id":"eve"}`, ""},
		{s.Admin(), "principal.give_role", `{"id":"guest","name":"admin","expires_at":"` + soon + `"}`, ""},
		{guest, "principal.give_role", `{"id":"guest","name":"admin"}`, fault.PermissionDenied},
		{guest, "principal.give_role", `{"id":"ann","name":"support"}`, fault.PermissionDenied},
		{guest, "principal.permit", `{"id":"guest","permission":"cluster.admin"}`, fault.PermissionDenied},
		{guest, "principal.permit", `{"id":"ann","permission":"audit.read"}`, fault.PermissionDenied},
		{guest, "role.create", `{"name":"mine","permissions":["user.write"]}`, fault.PermissionDenied},
		{guest, "principal.resume", `{"id":"eve"}`, fault.PermissionDenied},
		{guest, "oidc.set", provider, fault.PermissionDenied},
		{guest, "cluster.join_token", `{"node_id":"n9"}`, fault.PermissionDenied},
		{guest, "object.transfer", `{"id":"` + string(made.ID) + `","owner_id":"guest"}`, fault.PermissionDenied},
		{guest, "principal.archive", `{"id":"ann","transfer_to":"guest"}`, fault.PermissionDenied},
		// The permissions of the role itself can still be used.
		{guest, "principal.create", `{"kind":"user"}`, ""},
		{guest, "principal.suspend", `{"id":"bob"}`, ""},
		{guest, "principal.resume", `{"id":"bob"}`, ""},
		{s.Admin(), "oidc.set", provider, ""},
		{s.Admin(), "principal.forbid", `{"id":"eve","permission":"cluster.admin"}`, ""},
		{guest, "rollback.create", `{"target":"eve","entity":"principal","at":"` + then + `"}`, fault.RollbackDenied},
	} {
		_, err := row.as.Run(t.Context(), &op.Call{Op: row.op, Input: op.JSON(row.input)})
		if (err == nil) != (row.want == "") || err != nil && !fault.Is(err, row.want) {
			t.Errorf("step %d, %s: %v, want %q", i, row.op, err, row.want)
		}
	}
	s.Verify()
}

// Callers that cannot see roles cannot infer them from the results of a filter.
func TestRoleFilterRequiresPermission(t *testing.T) {
	s := testkit.New(t)
	s.User("ann")
	bob := s.User("bob")
	if _, err := identity.GiveRole.Call(t.Context(), s.Admin(), identity.GiveRoleInput{ID: "ann", Name: "support"}); err != nil {
		t.Fatal(err)
	}
	if _, err := relation.Add.Call(t.Context(), s.Admin(), relation.AddInput{ParentID: "ann", ChildID: "bob", Label: relation.MemberOf}); err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		as   op.Runner
		in   identity.ListInput
		want int
	}{{s.Admin(), identity.ListInput{Role: "support"}, 1}, {bob, identity.ListInput{Query: "ann"}, 1}, {bob, identity.ListInput{Role: "support"}, 0}} {
		out, err := identity.List.Call(t.Context(), row.as, row.in)
		if err != nil || len(out.Items) != row.want {
			t.Errorf("%+v: %d, want %d (%v)", row.in, len(out.Items), row.want, err)
		}
	}
}
