package tenancy_test

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

func TestMembershipDecodesLikeUnmarshal(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		m := rapid.Make[tenancy.Membership]().Draw(t, "membership")
		usual := rapid.Bool().Draw(t, "usual")
		if usual {
			m.Own, m.MembershipMarks = "", tenancy.MembershipMarks{}
			for _, at := range []*state.Time{&m.GrantedAt, &m.ExpiresAt, &m.CreatedAt, &m.UpdatedAt, &m.Since, &m.TupleAt} {
				*at = max(*at, 0)
			}
		}
		var got, want tenancy.Membership
		row := state.MustMarshal(&m)
		if err := state.Unmarshal(row, &want); err != nil {
			t.Fatal(err)
		}
		if ok := got.DecodeRow(row); usual && !ok || ok && !reflect.DeepEqual(got, want) {
			t.Fatalf("%+v is decoded as %+v, %v", want, got, ok)
		}
	})
}
