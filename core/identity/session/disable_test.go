package session_test

import (
	"reflect"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// To close an account, a user has to name new owners of the scopes that have no other owner, as for
// archiving a principal. Before feature level 7, nothing checks that.
func TestDisableSoleOwner(t *testing.T) {
	const bob urn.ID = "usr_01890a5d0c1e7000a0000000000000b1"
	type made struct {
		*testkit.Solo
		ann, org urn.ID
		as       op.Runner
	}

	for _, row := range []struct {
		name  string
		level uint64
		in    func(x *made) session.DisableInput
		want  fault.Code
		owner urn.ID
	}{
		{"an earlier level", 6, func(*made) session.DisableInput { return session.DisableInput{} }, "", ""},
		{"no successor", 7, func(*made) session.DisableInput { return session.DisableInput{} }, fault.SoleOwner, ""},
		{"one for all", 7, func(*made) session.DisableInput { return session.DisableInput{TransferTo: bob} }, "", bob},
		{"one for the organization only", 7, func(x *made) session.DisableInput {
			return session.DisableInput{Successors: []identity.Successor{{OrgID: x.org, UsrID: bob}}}
		}, fault.PreconditionFailed, ""},
		{"oneself", 7, func(x *made) session.DisableInput { return session.DisableInput{TransferTo: x.ann} }, fault.PrincipalInactive, ""},
		{"an unknown user", 7, func(*made) session.DisableInput { return session.DisableInput{TransferTo: "nobody"} }, fault.NotFound, ""},
		{"a frozen organization", 7, func(x *made) session.DisableInput {
			_, err := org.Freeze.Call(t.Context(), x.as, org.Input{ID: x.org})
			testkit.ExpectCode(t, "freeze", err, "")
			return session.DisableInput{TransferTo: bob}
		}, fault.ScopeFrozen, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := testkit.At(t, row.level)
			signin.Register(t, s)
			s.User(bob)
			x := &made{Solo: s, ann: signin.UserID(t, s), as: s.As(signin.Login(t, s).AccessToken)}
			x.org = signin.CreateOrg(t, x.as)
			scope, err := tenancy.Create.Call(t.Context(), x.as, tenancy.CreateInput{Name: "friends"})
			testkit.ExpectCode(t, "a scope", err, "")
			_, err = session.Disable.Call(t.Context(), x.as, row.in(x))
			testkit.ExpectCode(t, "disable", err, row.want)
			if f, ok := fault.Of(err); ok && row.want == fault.SoleOwner {
				if want := (fault.Member{Name: "org_ids", Value: []string{string(x.org)}}); !reflect.DeepEqual(f.Members[0], want) {
					t.Errorf("the members are %v", f.Members)
				}
			}

			if _, err := auth.Me.Call(t.Context(), x.as, auth.MeInput{}); (err == nil) != (row.want != "") {
				t.Errorf("afterwards, the session answers %v", err)
			}

			for _, id := range []urn.ID{x.org, scope.ID} {
				out, err := tenancy.IsMember.Call(t.Context(), s.Admin(), tenancy.StandingInput{ID: id, PrincipalID: bob})
				testkit.ExpectCode(t, "look", err, "")
				if out.IsMember != (row.owner == bob) {
					t.Errorf("%s: the successor is a member: %v", id, out.IsMember)
				}
			}
		})
	}
}
