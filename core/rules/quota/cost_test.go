package quota_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// Ended memberships and revoked keys are not read when a new one is counted.
func TestQuotasCountWhatIsLive(t *testing.T) {
	engine := &testkit.Walks{Engine: memdb.New()}
	s := testkit.Over(t, engine)
	const boss = urn.ID("usr_01890a5d0c1e7000a000000000000001")
	owner := s.User(boss)
	made, err := org.Create.Call(t.Context(), owner, org.CreateInput{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := quota.Set.Call(t.Context(), s.Admin(), quota.SetInput{ID: made.Org.ID, Members: new(int64(9)), Keys: new(int64(9))}); err != nil {
		t.Fatal(err)
	}
	steps := func(call func() error) int {
		t.Helper()
		before := engine.Steps
		if err := call(); err != nil {
			t.Fatal(err)
		}
		return engine.Steps - before
	}
	turn := func(i int) (cost int) {
		id := urn.ID(fmt.Sprintf("usr_01890a5d0c1e7000a0000000000001%02x", i))
		s.User(id)
		var m org.Membership
		var k apikey.CreateOutput
		cost = steps(func() (err error) {
			m, err = org.AddMember.Call(t.Context(), owner, org.AddMemberInput{ID: made.Org.ID, UsrID: id, Role: tenancy.Member})
			return err
		}) + steps(func() (err error) {
			k, err = apikey.Create.Call(t.Context(), owner, apikey.CreateInput{PrincipalID: boss, Name: "program"})
			return err
		})
		if _, err := org.Remove.Call(t.Context(), owner, org.MembershipInput{ID: m.ID}); err != nil {
			t.Fatal(err)
		}
		if _, err := apikey.Revoke.Call(t.Context(), owner, apikey.RevokeInput{ID: k.Key.ID}); err != nil {
			t.Fatal(err)
		}
		return cost
	}
	first, last := turn(0), 0
	for i := range 30 {
		last = turn(i + 1)
	}
	if last > first+3 {
		t.Errorf("the first took %d steps, and after 30 that ended it took %d", first, last)
	}
}
