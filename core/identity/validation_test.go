package identity_test

import (
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func TestReservedKindsAndIDs(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	for _, kind := range []string{identity.KindConnector, identity.KindPlugin} {
		guard.Refused(t, fault.ValidationFailed, "/kind", s.Admin(), "principal.create", `{"kind":%q}`, kind)
	}
	guard.Refused(t, fault.InvalidIDType, "reserved prefix", s.Admin(), "principal.create", `{"id":"out_x","kind":"team"}`)

	s.User("alice")
	guard.Refused(t, fault.AlreadyExists, "with this ID", s.Admin(), "principal.create", `{"id":"alice","kind":"team"}`)
}

func TestPrincipalNeedsItsNameInTheRegistry(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	script.Change(func(tx *op.Tx) {
		name := urn.URN{Kind: "principal", Namespace: "identity", Name: "user:alice", Version: 1}
		_, f := registry.Register(tx, name, op.EntityPrincipal, apikey.Root)
		testkit.ExpectCode(t, "register the name", f.ErrorOrNil(), "")
		tx.Record(op.Record{Action: "update", Entity: "operation", TargetID: "script.run"})
	})

	s.Refused(fault.AlreadyExists, s.Admin(), "principal.create", `{"id":"alice","kind":"user"}`)
	s.Refused(fault.NotFound, s.Admin(), "principal.get", `{"id":"alice"}`)
}

func TestArchivedPrincipalIsNotItsOwnSuccessor(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	successors := []identity.Successor{{OrgID: signin.CreateOrg(t, s.User(annID)), UsrID: annID}}

	for pointer, in := range map[string]identity.ArchiveInput{
		"/objects_to":          {ID: annID, ObjectsTo: annID},
		"/successors/0/usr_id": {ID: annID, Successors: successors},
	} {
		guard.Refused(t, fault.ValidationFailed, pointer, s.Admin(), "principal.archive", in)
	}
}

func TestArchivedPrincipalCannotBeChanged(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.User(annID)
	s.Call(s.Admin(), "principal.archive", `{"id":%q}`, annID)

	s.Refused(fault.PrincipalInactive, s.Admin(), "principal.update", `{"id":%q,"display_name":"Ann"}`, annID)
}

func TestLifecycleChangeOfAnotherVersion(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.User(annID)

	_, err := testkit.Try(t, s.Admin(), op.Call{Op: "principal.suspend", IfMatch: 2}, `{"id":%q}`, annID)
	testkit.ExpectCode(t, "suspending version 2 of 1", err, fault.VersionConflict)

	testkit.Call(t, s.Admin(), op.Call{Op: "principal.suspend", IfMatch: 1}, `{"id":%q}`, annID)
}

func TestMetadataIsLimited(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	large := strings.Repeat("x", 10<<10)
	s.Call(s.Admin(), "principal.create", `{"id":"alice","kind":"user","metadata":{"a":%q}}`, large)

	s.Refused(fault.PayloadTooLarge, s.Admin(), "principal.update", `{"id":"alice","metadata":{"b":%q}}`, large)
}

func TestRolesOfAPrincipalAreLimited(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.User(annID)

	for i := range 32 {
		s.Call(s.Admin(), "role.create", `{"name":"r%d","permissions":[]}`, i)
		s.Call(s.Admin(), "principal.give_role", `{"id":%q,"name":"r%d"}`, annID, i)
	}

	s.Refused(fault.LimitExceeded, s.Admin(), "principal.give_role", `{"id":%q,"name":"support"}`, annID)
}

func TestLastAdministratorGetsNoExpiry(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := s.User(annID)
	s.Call(s.Admin(), "principal.give_role", `{"id":%q,"name":"admin"}`, annID)
	s.Call(ann, "principal.forbid", `{"id":"root","permission":"cluster.admin"}`)

	in := identity.GiveRoleInput{ID: annID, Name: role.Admin, ExpiresAt: guard.In(s, time.Hour)}
	guard.Refused(t, fault.PreconditionFailed, "last", ann, "principal.give_role", in)
}

func TestPermissionNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, op.InstallPlugins.Since()-1)
	s.User(annID)
	s.Call(s.Admin(), "role.create", `{"name":"desk","permissions":[]}`)

	s.Refused(fault.FeatureLevel, s.Admin(), "principal.permit", `{"id":%q,"permission":"plugin.install"}`, annID)
	s.Refused(fault.FeatureLevel, s.Admin(), "role.create", `{"name":"new","permissions":["plugin.install"]}`)
	s.Refused(fault.FeatureLevel, s.Admin(), "role.update", `{"name":"desk","permissions":["plugin.install"]}`)
}

func TestAccountCreationReportsOutages(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	guard.ReportsOutages(t, s, s.Root, "user.create", account.CreateInput{Email: signin.Email, Password: signin.Password})
}

// The node prepares no credentials for a caller without the permission, which the caller may get before the log applies
// the call.
func TestAccountIsNotCreatedWithoutItsCredentials(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := s.User(annID)
	guard.Meanwhile(s, func() { s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":"org.host"}`, annID) })

	guard.Refused(t, fault.PermissionDenied, "repeat it", ann, "user.create", `{"email":%q}`, signin.Email)
	s.Call(ann, "user.create", `{"email":%q}`, signin.Email)
}

func TestAccountHasAtMostOnePassword(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)

	both := account.CreateInput{Email: signin.Email, Password: signin.Password, PasswordHash: signin.FormerHash}
	guard.Refused(t, fault.ValidationFailed, "/password_hash", s.Admin(), "user.create", both)

	user := testkit.Do(t, s.Admin(), account.Create.Call, account.CreateInput{Email: signin.Email}).ID
	script.View(func(v *op.View) {
		if hasPassword, _ := auth.LoginMethods(v, user); hasPassword {
			t.Error("an account that was created without a password has one, want none")
		}
	})
}
