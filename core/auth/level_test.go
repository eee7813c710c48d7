package auth_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// During an upgrade, some nodes only support feature level 3. Requests must neither stop them
// nor lead to a different state.
func TestLoginDuringUpgrade(t *testing.T) {
	s := testkit.At(t, 3)
	_, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: signin.Email, Password: "Battery-Staple-8"})
	testkit.ExpectCode(t, "register", err, "")
	_, err = auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: signin.Email, Password: signin.Password})
	testkit.ExpectCode(t, "register again", err, "")
	_, _, token := signin.LastMessage(t, s)
	out, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: token})
	testkit.ExpectCode(t, "verify", err, "")
	if out.Choose {
		t.Error("the last password does not count, as it does on older nodes")
	}

	in := signin.Login(t, s)
	key, err := apikey.Issue.Call(t.Context(), s.As(in.AccessToken), apikey.IssueInput{Name: "backup", Scopes: []keyscope.Scope{"auth.me"}})
	testkit.ExpectCode(t, "make a key", err, "")
	_, err = auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: signin.Email})
	testkit.ExpectCode(t, "forgot", err, "")
	_, _, token = signin.LastMessage(t, s)
	_, err = auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: signin.Password, KeepKeys: true})
	testkit.ExpectCode(t, "say what older nodes do not know", err, fault.FeatureLevel)
	_, err = auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: signin.Password})
	testkit.ExpectCode(t, "reset", err, "")
	testkit.ExpectCode(t, "the key, which older nodes let live", signin.Me(s, *key.Token), "")

	seed := signin.Protect(t, s)
	s.Clock.Advance(30 * time.Second)
	first := signin.Login(t, s)
	_, err = auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: first.ChallengeID, Type: "totp", Code: signin.AppCode(t, seed, s.Clock.Now()), Last: in.DeviceToken})
	testkit.ExpectCode(t, "a second factor", err, "")
	// The stored result of a command must be the same on all nodes.
	name := "Root"
	root, err := auth.UpdateMe.Call(t.Context(), s.Admin(), auth.UpdateMeInput{DisplayName: &name})
	testkit.ExpectCode(t, "change a name", err, "")
	if !slices.Equal(root.Roles, []string{"user", "admin", "auditor", "host"}) {
		t.Errorf("root is %v", root.Roles)
	}
	_, err = identity.Suspend.Call(t.Context(), s.Admin(), identity.LifecycleInput{ID: "root", Reason: "to see what happens"})
	testkit.ExpectCode(t, "a reason", err, fault.FeatureLevel)

	for _, data := range s.Entries {
		e, err := entry.Decode(data)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range e.Commands {
			for _, i := range c.Items {
				if i.Schema > 1 && i.Op != apikey.Found.Name && i.Op != identity.Create.Name {
					t.Errorf("%s has schema %d, which stops older nodes", i.Op, i.Schema)
				}
			}
		}
	}
	s.Verify()
}

// A new node that applies a restore from older nodes keeps the messages that those kept.
func TestRestoreByOlderNodes(t *testing.T) {
	s := testkit.At(t, 4)
	host := s.User("usr_01890a5d0c1e7000a0000000000000b0")
	accept(t, s, host, signin.CreateOrg(t, host), "dan@example.com")
	_, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: "dan@example.com"})
	testkit.ExpectCode(t, "forgot", err, "")
	_, _, token := signin.LastMessage(t, s)
	s.System(auth.RevokeAll.Operation, auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: strings.Repeat("0", 64)})
	_, err = auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: signin.Password})
	testkit.ExpectCode(t, "reset token", err, "")
}
