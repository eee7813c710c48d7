package auth_test

import (
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// Accounts from earlier releases are found by any spelling of their address, and by no other
// address.
func TestLoginOfReleasedAccounts(t *testing.T) {
	s := testkit.Released(t)
	for _, c := range []struct {
		name, address, password string
		want                    fault.Code
	}{
		{"a domain in Unicode", "Ann@bücher.example", "Correct-Horse-7", ""},
		{"the same domain as A-labels", "ann@xn--bcher-kva.example", "Correct-Horse-7", ""},
		{"an address that was taken for another", "KIM@maİl.example", "Correct-Horse-7", ""},
		{"the address that it was taken for", "kim@mail.example", "Correct-Horse-7", fault.Unauthenticated},
		{"one of two accounts, by its own spelling", "jo@bücher.example", "Correct-Horse-8", ""},
		{"the other one, by its own", "jo@xn--bcher-kva.example", "Correct-Horse-9", ""},
		{"an address that is not verified yet", "new@xn--bcher-kva.example", "Correct-Horse-7", fault.Unverified},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: c.address, Password: c.password})
			testkit.ExpectCode(t, c.address, err, c.want)
		})
	}
	if asked, err := auth.Resend.Call(t.Context(), s.As(""), auth.ResendInput{Email: "new@xn--bcher-kva.example"}); err != nil {
		t.Error(err)
	} else if _, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: asked.Token}); err != nil {
		t.Errorf("verify a registration of before: %v", err)
	}
}

// An address that was blocked by an account from an earlier release can be registered by its
// owner, who also gets its invitations.
func TestAddressBlockedByReleasedAccount(t *testing.T) {
	s := testkit.Released(t)
	in := func(address string) string {
		t.Helper()
		out, err := auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: address, Password: signin.Password})
		if err != nil {
			t.Fatal(err)
		}
		return out.AccessToken
	}

	const address = "Kim@mail.example"
	asked, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: address, Password: signin.Password})
	if err != nil {
		t.Fatal(err)
	}

	if _, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: asked.Token}); err != nil {
		t.Fatal(err)
	}

	stranger, kim := s.As(in("kim@maİl.example")), s.As(in("kim@mail.example"))
	house, err := org.List.Call(t.Context(), s.Admin(), org.ListInput{})
	if err != nil {
		t.Fatal(err)
	}

	sent, err := invitation.Create.Call(t.Context(), s.For(s.Host("svc_01890a5d0c1e7000a0000000000000b1"), testkit.ReleasedUser), invitation.CreateInput{
		ID: house.Items[0].ID, Identifier: "kim@mail.example", Role: "admin", ExpiresAt: 1 << 51,
	})
	if err != nil {
		t.Fatal(err)
	}

	text := "kim@mail.example"
	_, err = invitation.Accept.Call(t.Context(), stranger, invitation.AcceptInput{ID: sent.ID, Text: &text})
	testkit.ExpectCode(t, "a stranger accepts", err, fault.IdentifierMismatch)
	_, err = invitation.Get.Call(t.Context(), stranger, invitation.Input{ID: sent.ID})
	testkit.ExpectCode(t, "a stranger reads", err, fault.NotFound)
	_, err = invitation.Accept.Call(t.Context(), kim, invitation.AcceptInput{ID: sent.ID, Text: &text})
	testkit.ExpectCode(t, "the owner accepts", err, "")
}

// New accounts cannot use addresses with invisible characters.
func TestInvisibleCharactersAreRejected(t *testing.T) {
	s := testkit.New(t)
	_, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: "ann\u200b@example.com", Password: signin.Password})
	testkit.ExpectCode(t, "a zero-width space", err, fault.ValidationFailed)
}

// A password that an earlier release hashed as typed still works, and is hashed in composed
// form once used.
func TestPasswordsOfReleasedAccounts(t *testing.T) {
	s := testkit.Released(t)
	for _, c := range []struct {
		typed string
		want  fault.Code
	}{
		{"Caf\u00e9-Horse-7", fault.Unauthenticated},
		{"Cafe\u0301-Horse-7", ""},
		{"Caf\u00e9-Horse-7", ""},
		{"Cafe\u0301-Horse-7", ""},
	} {
		_, err := auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: "eve@example.com", Password: c.typed})
		testkit.ExpectCode(t, c.typed, err, c.want)
	}
}

// Invitations can be accepted with any spelling, including those from earlier releases. A host
// must send the exact identifier.
func TestInvitationsInAnotherSpelling(t *testing.T) {
	s := testkit.Released(t)
	ctx, host := t.Context(), s.Host("svc_01890a5d0c1e7000a0000000000000b1")
	owner := s.For(host, testkit.ReleasedUser)
	houses, err := org.List.Call(ctx, s.Admin(), org.ListInput{})
	if err != nil {
		t.Fatal(err)
	}

	house := houses.Items[0].ID
	register := func(in auth.RegisterInput) (urn.ID, op.Runner) {
		t.Helper()
		in.Password = signin.Password
		asked, err := auth.Register.Call(ctx, s.As(""), in)
		if err != nil {
			t.Fatalf("register %s: %v", in.Email, err)
		}

		if _, err := auth.Verify.Call(ctx, s.As(""), auth.VerifyInput{Token: asked.Token}); err != nil {
			t.Fatalf("verify %s: %v", in.Email, err)
		}

		out, err := auth.Login.Call(ctx, s.As(""), auth.LoginInput{Identifier: in.Email, Password: signin.Password})
		if err != nil {
			t.Fatalf("log in as %s: %v", in.Email, err)
		}

		user, err := auth.Me.Call(ctx, s.As(out.AccessToken), auth.MeInput{})
		if err != nil {
			t.Fatal(err)
		}

		return user.ID, s.As(out.AccessToken)
	}

	pending := func() (found map[string]urn.ID) {
		t.Helper()
		page, err := invitation.List.Call(ctx, owner, invitation.ListInput{ID: house, Status: invitation.StatusPending})
		if err != nil {
			t.Fatal(err)
		}
		found = map[string]urn.ID{}
		for _, i := range page.Items {
			found[string(*i.Identifier)] = i.ID
		}
		return found
	}

	for sent, address := range map[string]string{"Jane.Doe@corp.example": "jane.doe@corp.example", "zoe@bücher.example": "Zoe@xn--bcher-kva.example"} {
		user, as := register(auth.RegisterInput{Email: address})
		id := pending()[sent]
		_, err := invitation.Accept.Call(ctx, s.For(host, user), invitation.AcceptInput{ID: id, Text: &address})
		testkit.ExpectCode(t, "a host accepts in another spelling", err, fault.IdentifierMismatch)
		_, err = invitation.Accept.Call(ctx, as, invitation.AcceptInput{ID: id, Text: &address})
		testkit.ExpectCode(t, address+" accepts", err, "")
	}

	invite := func(text string) invitation.CreateOutput {
		t.Helper()
		out, err := invitation.Create.Call(ctx, owner, invitation.CreateInput{ID: house, Identifier: text, Role: "viewer", ExpiresAt: 1 << 51})
		if err != nil {
			t.Fatal(err)
		}
		return out
	}

	invite("Max@bücher.example")
	next := invite("max@BÜCHER.example")
	if left := pending(); len(left) != 1 || left["max@BÜCHER.example"] != next.ID {
		t.Errorf("pending are %v, want the last one", left)
	}

	user, _ := register(auth.RegisterInput{Email: "max@xn--bcher-kva.example", Invitation: next.ID, Invited: next.Token})
	if got, err := invitation.Get.Call(ctx, owner, invitation.Input{ID: next.ID}); err != nil || got.InvitedUserID == nil || *got.InvitedUserID != user {
		t.Errorf("registered by the invitation: %+v %v", got, err)
	}
}
