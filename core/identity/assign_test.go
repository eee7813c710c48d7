package identity_test

import (
	"context"
	"testing"
	"time"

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
