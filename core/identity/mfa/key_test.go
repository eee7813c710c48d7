package mfa_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// A key whose signature counter decreased may have been copied. It is suspended with an alert
// in the audit trail, and login still requires a factor.
func TestCopiedKeysAreSuspended(t *testing.T) {
	s, key, codes := signin.WithKey(t, true)
	twin := *key
	in := signin.Login(t, s)
	_, err := signin.ShowKey(s, in.ChallengeID, key.Sign(in.Options.Challenge))
	testkit.ExpectCode(t, "the first of two", err, "")
	in = signin.Login(t, s)
	_, err = signin.ShowKey(s, in.ChallengeID, twin.Sign(in.Options.Challenge))
	signin.WantFlaw(t, "the other", err, fault.MFAInvalid, "copied")
	if in = signin.Login(t, s); fmt.Sprint(in.Methods) != "[recovery]" || in.Options != nil || in.AccessToken != "" {
		t.Errorf("a later login returned %+v", in)
	}

	_, err = signin.ByPasskey(s, signin.PasskeyChallenge(t, s), key)
	signin.WantFlaw(t, "without a password", err, fault.Unauthenticated, "unknown")
	typed := " " + strings.ToLower(strings.ReplaceAll(codes[0], "-", " "))
	out, err := auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: in.ChallengeID, Type: "recovery", Code: typed})
	testkit.ExpectCode(t, "a recovery code in lower case and without dashes", err, "")
	list, err := auth.ListFactors.Call(t.Context(), s.As(out.AccessToken), auth.FactorsInput{})
	testkit.ExpectCode(t, "list", err, "")
	if len(list.Methods) != 1 || list.Methods[0].Status != "suspended" || !list.Enabled {
		t.Errorf("listed: %+v", list)
	}

	trail, err := audit.Entries.Call(t.Context(), s.Admin(), audit.EntriesInput{Filter: audit.Filter{Action: "alert"}})
	testkit.ExpectCode(t, "the trail", err, "")
	if len(trail.Items) != 1 || trail.Items[0].TargetID != signin.Self(t, s, out.AccessToken) {
		t.Errorf("the alerts are %+v", trail.Items)
	}

	_, err = auth.Remove.Call(t.Context(), s.As(out.AccessToken), auth.RemoveInput{ID: list.Methods[0].ID})
	testkit.ExpectCode(t, "remove it", err, "")
	s.Verify()
}

// A login that was delayed while the key signed another one does not suspend the key.
func TestSlowLoginsSuspendNoKey(t *testing.T) {
	s, key, _ := signin.WithKey(t, false)
	slow, fast := signin.Login(t, s), signin.Login(t, s)
	_, err := signin.ShowKey(s, slow.ChallengeID, key.Sign(slow.Options.Challenge))
	testkit.ExpectCode(t, "the first", err, "")
	held, err := entry.Decode(s.Entries[len(s.Entries)-1])
	if err != nil {
		t.Fatal(err)
	}

	again := signin.Login(t, s)
	_, err = signin.ShowKey(s, fast.ChallengeID, key.Sign(fast.Options.Challenge))
	testkit.ExpectCode(t, "the second", err, "")
	// The first signature is sent again for another login.
	c := held.Commands[0]
	in := auth.ChallengeInput{}
	if err := op.Unmarshal(c.Items[0].Input, &in); err != nil {
		t.Fatal(err)
	}

	in.ID = again.ChallengeID
	c.Items[0].Input, _ = op.Marshal(in)
	out, refused := s.Judge(&c)
	if refused != nil {
		t.Fatal(refused)
	}

	testkit.ExpectCode(t, "what came late", op.Refuse(auth.VerifyFactor.Operation, out.Outputs[0]), fault.MFAInvalid)
	if in := signin.Login(t, s); in.Options == nil {
		t.Error("the key is suspended")
	}
}
