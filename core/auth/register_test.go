package auth_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

var registration = auth.RegisterInput{Email: signin.Email, Password: signin.Password}

func setRegistration(s *testkit.Solo, r auth.Registration) {
	s.Configure(func(c *gateway.Config) { op.Provide(c.Services, r) })
}

// invited returns the registration of an address with an invitation to a new organization.
func invited(t *testing.T, s *testkit.Solo, address string) auth.RegisterInput {
	t.Helper()
	owner := s.User(testkit.OrgOwner)
	i := testkit.Do(t, owner, invitation.Create.Call, invitation.CreateInput{
		ID: signin.CreateOrg(t, owner), Identifier: address, Role: tenancy.Member, ExpiresAt: guard.In(s, time.Hour),
	})

	return auth.RegisterInput{Email: address, Password: signin.Password, Invitation: i.ID, Invited: i.Token}
}

func TestRegistrationModes(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	in := invited(t, s, signin.Email)

	setRegistration(s, auth.Registration{Mode: auth.RegistrationClosed})
	s.Refused(fault.PermissionDenied, s.As(""), "auth.register", registration)
	s.Refused(fault.PermissionDenied, s.As(""), "auth.register", in)

	setRegistration(s, auth.Registration{Mode: auth.RegistrationInvite})
	s.Refused(fault.PermissionDenied, s.As(""), "auth.register", registration)
	s.Call(s.As(""), "auth.register", in)
}

func TestMailedTokensAreNotInReplies(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	setRegistration(s, auth.Registration{Mode: auth.RegistrationOpen})

	other := params{"email": signin.NewEmail}
	for name, reply := range map[string]params{
		"register":     s.Call(s.As(""), "auth.register", params{"email": signin.NewEmail, "password": signin.Password}),
		"resend":       s.Call(s.As(""), "auth.resend", other),
		"forgot":       s.Call(s.As(""), "auth.forgot_password", params{"email": signin.Email}),
		"change_email": s.Call(ann, "auth.change_email", other),
	} {
		if len(reply) != 1 {
			t.Errorf("%s replies %v, want only a status", name, reply)
		}
	}
}

func TestRegistrationChecksItsInvitation(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	in := invited(t, s, signin.Email)
	wrongToken, wrongAddress := in, in
	wrongToken.Invited = "wrong"
	wrongAddress.Email = signin.NewEmail

	s.Refused(fault.PermissionDenied, s.As(""), "auth.register", wrongToken)
	s.Refused(fault.IdentifierMismatch, s.As(""), "auth.register", wrongAddress)
	guard.Refused(t, fault.PreconditionFailed, "already have an account", s.Admin(), "auth.register", in)
	testkit.EqualText(t, signin.Recipients(t, s, mail.Verify), []string{})

	s.Call(s.As(""), "auth.register", in)
}

func TestNewPasswordsFollowThePolicy(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	reset := changed(signin.ResetRequest(s, signin.Email), params{"password": "short"})

	s.Refused(fault.PasswordPolicy, s.As(""), "auth.register", params{"email": signin.NewEmail, "password": "short"})
	s.Refused(fault.PasswordPolicy, s.As(""), "auth.reset_password", reset)
	s.Refused(fault.PasswordPolicy, ann, "auth.change_password", auth.ChangeInput{Current: signin.Password, New: "short"})
	signin.Login(t, s)
}

func TestVerificationTokenMustBeCurrent(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	register := func() auth.VerifyInput {
		return auth.VerifyInput{Token: testkit.Do(t, s.As(""), auth.Register.Call, registration).Token}
	}

	replaced, expired := register(), register()
	s.Refused(fault.InvalidToken, s.As(""), "auth.verify", replaced)

	s.Clock.Advance(24 * time.Hour)
	s.Refused(fault.InvalidToken, s.As(""), "auth.verify", expired)
	s.Refused(fault.InvalidToken, s.As(""), "auth.verify", auth.VerifyInput{Token: "AAAA"})

	// A concurrent call uses the token first.
	current := register()
	guard.Meanwhile(s, func() { s.Call(s.As(""), "auth.verify", current) })
	s.Refused(fault.InvalidToken, s.As(""), "auth.verify", current)
	signin.Login(t, s)
}

func TestMessagesToAnAddressAreLimited(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	signin.SignUp(s, signin.NewEmail)

	for range 11 {
		s.Call(s.As(""), "auth.register", registration)
		signin.ResetRequest(s, signin.NewEmail)
	}

	testkit.EqualText(t, len(signin.Recipients(t, s, mail.Verify)), 1+10)
	testkit.EqualText(t, len(signin.Recipients(t, s, mail.Reset)), 10)
}

func TestPreparationsReportOutages(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	signin.ImportUser(t, s)

	// The first login also replaces the imported hash.
	login := auth.LoginInput{Identifier: signin.Email, Password: signin.FormerPassword}
	guard.ReportsOutages(t, s, "", "auth.login", login)

	ann := testkit.Do(t, s.As(""), auth.Login.Call, login).AccessToken
	reset := testkit.Do(t, s.As(""), auth.Forgot.Call, auth.ForgotInput{Email: signin.Email}).Token
	other := auth.RegisterInput{Email: signin.NewEmail, Password: signin.Password}
	guard.ReportsOutages(t, s, "", "auth.register", other)
	s.Call(s.As(""), "auth.register", other)

	other.Password = signin.NewPassword
	guard.ReportsOutages(t, s, "", "auth.register", other)
	guard.ReportsOutages(t, s, "", "auth.resend", auth.ResendInput{Email: signin.NewEmail})
	guard.ReportsOutages(t, s, "", "auth.forgot_password", auth.ForgotInput{Email: signin.Email})
	guard.ReportsOutages(t, s, "", "auth.reset_password", auth.ResetInput{Token: reset, Password: signin.Password})
	guard.ReportsOutages(t, s, ann, "auth.change_email", auth.ChangeEmailInput{Email: signin.NewEmail})
	guard.ReportsOutages(t, s, ann, "auth.change_password", auth.ChangeInput{
		Current: login.Password, New: signin.Password,
	})
	guard.ReportsOutages(t, s, s.Root, "user.update", auth.UpdateUserInput{
		ID: signin.Self(t, s, ann), Email: new("other@example.org"), Password: new(signin.Password),
	})
}

func TestRepeatedRegistrationKeepsItsPassword(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.Call(s.As(""), "auth.register", registration)

	signin.Register(t, s)
	signin.Login(t, s)
}

func TestVerificationJoinsNoFrozenOrganization(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	token := testkit.Do(t, s.As(""), auth.Register.Call, invited(t, s, signin.Email)).Token
	id := testkit.Do(t, s.Admin(), org.List.Call, org.ListInput{}).Items[0].ID
	s.Call(s.Admin(), "org.freeze", `{"id":%q}`, id)

	s.Call(s.As(""), "auth.verify", auth.VerifyInput{Token: token})

	testkit.EqualText(t, s.Call(signin.SignIn(s, signin.Email, signin.Password), "auth.me", `{}`)["tenants"], []any{})
}

func TestVerificationFailsIfTheInvitationCannotGrantItsTuples(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	owner := s.User(testkit.OrgOwner)
	s.User("dan")
	note := s.Call(owner, "object.create", `{"type":"note","data":{}}`)["id"]
	sent := s.Call(owner, "invitation.create", params{
		"id": signin.CreateOrg(t, owner), "identifier": signin.Email, "role": "member", "expires_at": guard.In(s, time.Hour),
		"pre_tuples": []params{{"relation": "viewer", "object_type": "obj", "object_id": note}},
	})

	in := registration
	in.Invitation = urn.ID(sent["id"].(string))
	in.Invited = sent["token"].(string)
	verify := auth.VerifyInput{Token: testkit.Do(t, s.As(""), auth.Register.Call, in).Token}
	s.Call(owner, "object.transfer", `{"id":%q,"owner_id":"dan"}`, note)

	guard.Refused(t, fault.PermissionDenied, "can no longer grant", s.As(""), "auth.verify", verify)
}
