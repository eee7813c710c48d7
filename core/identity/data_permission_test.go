package identity_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func dataPermissionsOfRoot(t *testing.T, s *testkit.Solo) []op.Permission {
	t.Helper()
	held := testkit.Do(t, s.Admin(), identity.RolesOf.Call, identity.GetInput{ID: apikey.Root}).Permissions

	return slices.DeleteFunc(held, func(p op.Permission) bool { return p != op.ReadData && p != op.WriteData })
}

func TestAdministratorGrantsItselfDataPermissions(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, feature.AllData.Level()-1)
	s.Refused(fault.FeatureLevel, s.Admin(), "principal.permit", `{"id":"root","permission":"data.read"}`)

	s.Call(s.Admin(), "cluster.raise_level", `{"level":%d}`, feature.AllData.Level())
	if got := dataPermissionsOfRoot(t, s); len(got) > 0 {
		t.Errorf("after the upgrade, root has %v, want neither", got)
	}

	s.Call(s.Admin(), "principal.permit", `{"id":"root","permission":"data.read"}`)
	s.Call(s.Admin(), "role.create", `{"name":"migrator","permissions":["data.write"]}`)
	s.Call(s.Admin(), "principal.give_role", `{"id":"root","name":"migrator"}`)
	if got := dataPermissionsOfRoot(t, s); len(got) != 2 {
		t.Errorf("after the grants, root has %v, want both", got)
	}
}

func TestOnlyDevelopmentStartsWithDataPermissions(t *testing.T) {
	t.Parallel()
	if got := dataPermissionsOfRoot(t, testkit.New(t)); len(got) > 0 {
		t.Errorf("in production, root has %v, want neither", got)
	}

	s := testkit.Unfounded(t)
	s.BootstrapForDevelopment()
	if got := dataPermissionsOfRoot(t, s); len(got) != 2 {
		t.Errorf("in development, root has %v, want both", got)
	}
}

func TestDataPermissionsStayOutOfTheLogOfEarlierLevels(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, feature.AllData.Level()-1)
	user := s.User("usr_01890a5d0c1e7000a0000000000000b1")

	s.Refused(fault.FeatureLevel, s.Admin(), "principal.forbid", `{"id":"root","permission":"data.read"}`)
	s.Refused(fault.FeatureLevel, user, "principal.permit", `{"id":"root","permission":"data.write"}`)
	s.Refused(fault.FeatureLevel, user, "role.create", `{"name":"r","permissions":["ops.read","data.read"]}`)
}
