package role_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestUnknownRolesAreNotFound(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	for _, name := range []string{"role.get", "role.update", "role.archive"} {
		s.Refused(fault.NotFound, s.Admin(), name, `{"name":"desk"}`)
	}
}

func TestInvalidRoles(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.Call(s.Admin(), "role.create", `{"name":"desk","permissions":[]}`)

	guard.Refused(t, fault.ValidationFailed, "/name", s.Admin(), "role.create", `{"name":"1st","permissions":[]}`)
	guard.Refused(t, fault.ValidationFailed, "/permissions", s.Admin(), "role.update",
		`{"name":"desk","permissions":["cluster.admin"]}`)
	guard.Refused(t, fault.PreconditionFailed, "built-in", s.Admin(), "role.update", `{"name":"support","permissions":[]}`)
}

func TestRoleNeedsItsNameInTheRegistry(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	script.Change(func(tx *op.Tx) {
		name := urn.URN{Kind: role.Entity, Namespace: "identity", Name: "desk", Version: 1}
		_, f := registry.Register(tx, name, op.EntityPrincipal, "root")
		testkit.ExpectCode(t, "register the name", f.ErrorOrNil(), "")
		tx.Record(op.Record{Action: "update", Entity: "operation", TargetID: "script.run"})
	})

	s.Refused(fault.AlreadyExists, s.Admin(), "role.create", `{"name":"desk","permissions":[]}`)
}

func TestRolesAreLimited(t *testing.T) {
	t.Parallel()
	s := stage.New(t)
	root := s.Principal("root", op.Administer)

	for i := range 1000 {
		testkit.Do(t, root, role.Create.Call, role.CreateInput{Name: fmt.Sprint("r", i), Permissions: []op.Permission{}})
	}

	testkit.Refused(t, fault.LimitExceeded, root, "role.create", `{"name":"more","permissions":[]}`)
}

func TestTemporaryAdministratorRestoresNoRole(t *testing.T) {
	t.Parallel()

	for name, input := range map[string]string{
		"role.archive": `{"name":"desk"}`,
		"role.update":  `{"name":"desk","permissions":[]}`,
	} {
		s := testkit.New(t)
		s.Call(s.Admin(), "role.create", `{"name":"desk","permissions":["user.read"]}`)
		back := guard.Back(role.Entity, "desk", s.Published())
		s.Call(s.Admin(), name, input)

		s.Refused(fault.RollbackDenied, guard.TemporaryAdmin(s), "rollback.create", back)
		s.Refused(fault.RollbackDenied, guard.Holder(s, "lead", op.WriteRoles, op.ReadUsers), "rollback.create", back)
		s.Call(s.Admin(), "rollback.create", back)
	}
}

func TestRollbackOfAnUnchangedRoleIsSkipped(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.Call(s.Admin(), "role.create", `{"name":"desk","permissions":[]}`)
	back := guard.Back(role.Entity, "desk", s.Published())
	s.Call(s.Admin(), "role.update", `{"name":"desk","permissions":["user.read"]}`)
	s.Call(s.Admin(), "role.update", `{"name":"desk","permissions":[]}`)

	guard.Unchanged(t, s.Admin(), back)
}
