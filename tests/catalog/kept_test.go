package catalog_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// TestKeptDecisionsEnd reads an object until the access decision is cached, and then removes
// its cause or advances the clock.
func TestKeptDecisionsEnd(t *testing.T) {
	const ann, ben urn.ID = "usr_01890a5d0c1e7000a000000000000004", "usr_01890a5d0c1e7000a000000000000005"
	for _, row := range []struct {
		name    string
		expires bool
		end     func(s *testkit.Solo, owner op.Runner, scope, object urn.ID) error
		want    fault.Code
	}{
		{"membership expires", true, func(s *testkit.Solo, _ op.Runner, _, _ urn.ID) error {
			s.Clock.Advance(2 * time.Hour)
			return nil
		}, fault.NotFound},
		{"membership is taken", false, func(_ *testkit.Solo, owner op.Runner, scope, _ urn.ID) error {
			_, err := tenancy.Remove.Call(t.Context(), owner, tenancy.RemoveInput{ID: scope, PrincipalID: ben})
			return err
		}, fault.NotFound},
		{"share is taken", false, func(_ *testkit.Solo, owner op.Runner, scope, object urn.ID) error {
			_, err := tenancy.Unproject.Call(t.Context(), owner, tenancy.UnprojectInput{ID: scope, ObjectID: object})
			return err
		}, fault.NotFound},
		{"object is deleted", false, func(_ *testkit.Solo, owner op.Runner, _, object urn.ID) error {
			_, err := objects.Delete.Call(t.Context(), owner, objects.DeleteInput{ID: object})
			return err
		}, fault.NotFound},
		{"principal is suspended", false, func(s *testkit.Solo, _ op.Runner, _, _ urn.ID) error {
			_, err := identity.Suspend.Call(t.Context(), s.Admin(), identity.LifecycleInput{ID: ben})
			return err
		}, fault.APIKeyInvalid},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := testkit.New(t)
			owner, member := s.User(ann), s.User(ben)
			scope, err := tenancy.Create.Call(t.Context(), owner, tenancy.CreateInput{Name: "s"})
			if err != nil {
				t.Fatal(err)
			}
			in := tenancy.AddInput{ID: scope.ID, PrincipalID: ben, Role: tenancy.Editor}
			if row.expires {
				in.ExpiresAt = state.Time(s.Clock.Now().Add(time.Hour).UnixMicro())
			}
			if _, err := tenancy.Add.Call(t.Context(), owner, in); err != nil {
				t.Fatal(err)
			}
			object, err := objects.Create.Call(t.Context(), owner, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := tenancy.Project.Call(t.Context(), owner, tenancy.ProjectInput{ID: scope.ID, ObjectID: object.ID, Level: "write"}); err != nil {
				t.Fatal(err)
			}
			for range 4 {
				if _, err := objects.Get.Call(t.Context(), member, objects.GetInput{ID: object.ID}); err != nil {
					t.Fatal(err)
				}
			}
			if err := row.end(s, owner, scope.ID, object.ID); err != nil {
				t.Fatal(err)
			}
			for range 3 {
				if _, err := objects.Get.Call(t.Context(), member, objects.GetInput{ID: object.ID}); !fault.Is(err, row.want) {
					t.Errorf("got %v, want %s", err, row.want)
				}
			}
		})
	}
}
