package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOwnersOverseeOnlyTheObjectsOfGuests(t *testing.T) {
	t.Parallel()
	s := tenants.Open(t, testkit.New(t))
	s.Play(`
		host org.add_member {"id":"$org","usr_id":"$zoe","role":"guest"}
		zoe@org object.create {"type":"note","data":{}} of_guest=id
		zoe object.create {"type":"note","data":{}} private=id
		otto@org object.create {"type":"note","data":{}} of_member=id`)

	expect := func(caller, in, object string, want bool) {
		t.Helper()
		tenants.Inspect(t, s, caller, func(v *op.View) {
			v.Trace.OrgID = urn.ID(s.Names[in])
			if got := tenancy.OverseesObject(v, urn.ID(s.Names[object])); got != want {
				t.Errorf("%s in %q oversees the object %s: got %t, want %t", caller, in, object, got, want)
			}
		})
	}

	expect("una", "", "of_guest", true)
	expect("una", "", "of_member", false)
	expect("una", "", "private", false)
	expect("una", "rival", "of_guest", false)
	expect("ada", "", "of_guest", false)

	s.Play(`host org.suspend {"id":"$org"}`)
	expect("una", "", "of_guest", false)
}
