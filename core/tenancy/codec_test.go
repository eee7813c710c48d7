package tenancy_test

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/op"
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

func TestProjectionDecodesLikeUnmarshal(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		x := rapid.Make[tenancy.Projection]().Draw(t, "projection")
		x.Level %= op.Own + 1
		x.ProjectedAt = max(x.ProjectedAt, 0)
		x.RevokedAt = max(x.RevokedAt, 0)

		row := state.MustMarshal(&x)
		damaged := rapid.Bool().Draw(t, "damaged")
		if damaged {
			row[rapid.IntRange(0, len(row)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		}

		var got, want tenancy.Projection
		err := state.Unmarshal(row, &want)
		ok := got.DecodeRow(row)
		if !ok && !damaged {
			t.Fatalf("DecodeRow rejects the ordinary row %x", row)
		}

		clear(row) // the result must not refer to it
		if ok && (err != nil || !reflect.DeepEqual(got, want)) {
			t.Fatalf("DecodeRow returned %+v, want %+v with the error %v", got, want, err)
		}
	})
}
