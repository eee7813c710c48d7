package identity_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	annID   urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"
	benID   urn.ID = "usr_01890a5d0c1e7000a0000000000000a2"
	missing urn.ID = "usr_01890a5d0c1e7000a0000000000000ff"
)

func TestAdministrationNeedsItsPermission(t *testing.T) {
	t.Parallel()

	roles := []op.Permission{op.ReadRoles, op.WriteRoles}
	impersonations := []op.Permission{op.Impersonate, op.ReadAudit}
	guard.Permissions(t, map[string][]op.Permission{
		"principal.create": {op.WriteUsers}, "principal.suspend": {op.WriteUsers}, "principal.resume": {op.WriteUsers},
		"principal.archive": nil, "principal.permit": nil, "principal.forbid": nil,
		"principal.give_role": {op.WriteRoles}, "principal.revoke_role": {op.WriteRoles}, "principal.roles": roles,
		"principal.admin_get": {op.ReadUsers}, "principal.admin_list": {op.ReadUsers}, "user.create": {op.ActAsHost},

		"role.create": {op.WriteRoles}, "role.update": {op.WriteRoles}, "role.archive": {op.WriteRoles},
		"role.get": roles, "role.list": roles, "role.permissions": roles,

		"key.admin_list": {op.ManageKeys}, "key.admin_revoke": {op.ManageKeys},
		"session.list_of": {op.ListSessions}, "session.revoke_of": {op.RevokeSessions},

		"impersonation.start": {op.Impersonate}, "impersonation.stop": {op.Impersonate},
		"impersonation.revoke": {op.Impersonate}, "impersonation.get": impersonations, "impersonation.list": impersonations,

		"mail.list": {op.ReadUsers}, "mail.get": {op.ReadUsers}, "mail.suppressions": {op.ReadUsers},
		"mail.retry": {op.WriteUsers}, "mail.unsuppress": {op.WriteUsers}, "mail.enable": nil,
	})
}

func TestUnknownPrincipalsAreNotFound(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	for _, name := range []string{
		"principal.get", "principal.admin_get", "principal.roles", "principal.update", "principal.archive", "user.get",
	} {
		s.Refused(fault.NotFound, s.Admin(), name, `{"id":%q}`, missing)
	}

	s.Refused(fault.NotFound, s.Admin(), "principal.forbid", `{"id":%q,"permission":"audit.read"}`, missing)
	s.Refused(fault.NotFound, s.Admin(), "principal.give_role", `{"id":%q,"name":"auditor"}`, missing)
	s.Refused(fault.NotFound, s.Admin(), "principal.revoke_role", `{"id":%q,"name":"auditor"}`, missing)
}

func TestPermissionsAreHiddenFromOtherUsers(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, ben := guard.Holder(s, annID, op.ReadOps), s.User(benID)
	s.Call(s.Admin(), "principal.give_role", `{"id":%q,"name":"operator"}`, annID)
	s.Call(s.Admin(), "relationship.add", `{"parent_id":%q,"child_id":%q}`, annID, benID)

	for name, c := range map[string]struct {
		as    op.Runner
		shown bool
	}{
		"the user":       {ann, true},
		"user.read":      {guard.Holder(s, "support", op.ReadUsers), true},
		"a related user": {ben, false},
	} {
		got := testkit.Do(t, c.as, identity.Get.Call, identity.GetInput{ID: annID})
		listed := testkit.Do(t, c.as, identity.List.Call, identity.ListInput{IDs: string(annID)}).Items[0]

		for _, p := range []identity.Principal{got, listed} {
			if (p.Permissions != nil) != c.shown || (p.Assigned != nil) != c.shown {
				t.Errorf("%s reads the permissions %v and roles %v, want them shown: %t", name, p.Permissions, p.Assigned, c.shown)
			}
		}
	}
}

func TestListByIDsOmitsStrangers(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := s.User(annID)
	s.User(benID)

	in := identity.ListInput{IDs: string(annID + "," + benID), Paging: op.Paging{Limit: 1}}
	if page := testkit.Do(t, ann, identity.List.Call, in); len(page.Items) != 1 || page.HasMore {
		t.Errorf("listing herself and a stranger: got %+v, want only herself and no further page", page)
	}
}

func TestAdmissionShowsANarrowKeyNoProfile(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := guard.Holder(s, annID, op.ReadOps)
	s.Call(ann, "principal.update", `{"id":%q,"metadata":{"phone":"1"}}`, annID)
	keyWith := func(scope string) op.Runner {
		return s.As(s.Call(ann, "key.issue", `{"name":"app","scopes":[%q]}`, scope)["key"].(string))
	}

	admit := identity.MeInput{Admit: identity.AdmitObjects}
	got := testkit.Do(t, keyWith("object.read"), identity.Me.Call, admit)
	if got.Metadata != nil || got.Permissions != nil {
		t.Errorf("a key for objects reads %+v, want no metadata and no permissions", got)
	}

	s.Refused(fault.InsufficientScope, keyWith("key.list"), "principal.me", admit)
}

func TestUserWriteManagesOnlyPrincipalsWithFewerPermissions(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	clerk := guard.Holder(s, "clerk", op.WriteUsers)
	guard.Holder(s, annID, op.ReadAudit)

	s.Refused(fault.PermissionDenied, clerk, "principal.suspend", `{"id":%q}`, annID)

	s.Call(s.Admin(), "principal.suspend", `{"id":%q}`, annID)
	s.Refused(fault.PermissionDenied, clerk, "principal.resume", `{"id":%q}`, annID)
	s.Call(s.Admin(), "principal.resume", `{"id":%q}`, annID)
}

func TestKeyOfAnOrganizationManagesNoOtherOne(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := s.User(annID)
	first, second := signin.CreateOrg(t, ann), signin.CreateOrg(t, ann)
	team := s.Call(ann, "principal.create", `{"kind":"team","org_id":%q}`, second)["id"]
	key := s.As(s.Call(ann, "key.create", `{"id":%q,"name":"ci","org_id":%q}`, annID, first)["token"].(string))

	s.Refused(fault.NotFound, key, "principal.create", `{"kind":"team","org_id":%q}`, second)
	s.Refused(fault.InsufficientScope, key, "principal.suspend", `{"id":%q}`, team)

	// The header confines an administrator in the same way.
	admin := guard.Holder(s, benID, op.Administer)
	s.Call(s.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, first, benID)

	for name, in := range map[string]any{
		"principal.create":  identity.CreateInput{Kind: "team", OrgID: second},
		"principal.suspend": map[string]any{"id": team},
	} {
		_, err := testkit.Try(t, admin, op.Call{Op: name, Trace: op.Trace{OrgID: first}}, in)
		testkit.ExpectCode(t, name+" with the header of another organization", err, fault.NotFound)
	}

	s.Call(ann, "principal.suspend", `{"id":%q}`, team)
}
