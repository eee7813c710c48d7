package auth_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/demand"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// The strictest policy applies; an organization's policy only to its members.
func TestStrictestPolicyApplies(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	ann := signin.UserID(t, s)
	in := func(d time.Duration) state.Time { return state.Time(s.Clock.Now().Add(d).UnixMicro()) }
	require := func(r demand.RequireInput) {
		t.Helper()
		if _, err := demand.Require.Call(t.Context(), s.Admin(), r); err != nil {
			t.Fatal(err)
		}
	}

	wants := func(what, result string, from state.Time) auth.LoggedIn {
		t.Helper()
		out := signin.Login(t, s)
		if out.Result != result || out.RequiredFrom != from {
			t.Errorf("%s: %+v", what, out)
		}
		return out
	}

	c, err := org.Create.Call(t.Context(), s.As(signin.Login(t, s).AccessToken), org.CreateInput{Name: new("Acme")})
	if err != nil {
		t.Fatal(err)
	}

	wants("no policy", "", 0)
	late, soon := in(3*time.Hour), in(time.Hour)
	require(demand.RequireInput{Required: new(true), GraceUntil: late})
	wants("everybody is asked", "", late)
	require(demand.RequireInput{OrgID: c.Org.ID, Required: new(true), GraceUntil: soon})
	wants("members are asked sooner", "", soon)
	require(demand.RequireInput{PrincipalID: ann, Required: new(false)})
	wants("one is not asked, but as the others are", "", soon)
	s.Clock.Advance(time.Hour)
	wants("the time is over", "mfa_enrollment_required", 0)
	require(demand.RequireInput{OrgID: c.Org.ID, Required: new(false)})
	wants("members are exempt", "", late)
	require(demand.RequireInput{PrincipalID: ann, Required: new(true)})
	wants("one is asked at once", "mfa_enrollment_required", 0)
	s.Verify()
}

// A session for adding a factor permits nothing else, until the factor is confirmed.
func TestEnrollmentSession(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	if _, err := identity.Permit.Call(t.Context(), s.Admin(), identity.PermitInput{ID: signin.UserID(t, s), Permission: op.Administer}); err != nil {
		t.Fatal(err)
	}

	if _, err := demand.Require.Call(t.Context(), s.Admin(), demand.RequireInput{Required: new(true)}); err != nil {
		t.Fatal(err)
	}

	as := s.As(signin.Login(t, s).AccessToken)
	_, err := demand.Require.Call(t.Context(), as, demand.RequireInput{Required: new(false)})
	testkit.ExpectCode(t, "to take the demand back", err, fault.InsufficientScope)
	_, err = tenancy.Create.Call(t.Context(), as, tenancy.CreateInput{Name: "x"})
	testkit.ExpectCode(t, "to do anything else", err, fault.InsufficientScope)
	shown, err := auth.ListFactors.Call(t.Context(), as, auth.FactorsInput{})
	testkit.ExpectCode(t, "to see", err, "")
	if !shown.Required {
		t.Errorf("shown %+v", shown)
	}

	made, err := auth.Enroll.Call(t.Context(), as, auth.EnrollInput{})
	if err != nil {
		t.Fatal(err)
	}

	_, err = auth.Confirm.Call(t.Context(), as, auth.ConfirmInput{ID: made.ID, Code: signin.AppCode(t, made.Secret, s.Clock.Now())})
	testkit.ExpectCode(t, "to add it", err, "")
	_, err = tenancy.Create.Call(t.Context(), as, tenancy.CreateInput{Name: "x"})
	testkit.ExpectCode(t, "to go on", err, "")
	if out := signin.Login(t, s); out.Result != "mfa_required" || out.AccessToken != "" {
		t.Errorf("the next time: %+v", out)
	}
}

// A null value is rejected before the log, because it would stop every node there.
func TestPolicyRejectsNull(t *testing.T) {
	s := testkit.New(t)
	for o, input := range map[*op.Operation]string{
		demand.Require.Operation:   `{"required":null}`,
		demand.RequireOf.Operation: `{"org_id":"org_01890a5d0c1e7000a000000000000050","required":null}`,
		ratelimit.Set.Operation:    `{"name":"x","window_seconds":60,"limit":null}`,
	} {
		_, err := s.Admin().Run(t.Context(), &op.Call{Op: o.Name, Operation: o, Input: op.JSON(input)})
		testkit.ExpectCode(t, o.Name, err, fault.ValidationFailed)
	}
}
