package auth_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/testkit"
)

// An intruder must not be able to prevent the reset that locks them out.
func TestResetRevokesTheLargestKeys(t *testing.T) {
	t.Parallel()
	const address, password = "ann@example.com", "Correct-Horse-7"
	s, name := testkit.New(t), strings.Repeat("😀", 128)
	pending, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: address, Password: password})
	testkit.ExpectCode(t, "the registration", err, "")
	_, err = auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: pending.Token})
	testkit.ExpectCode(t, "its verification", err, "")
	var in auth.LoggedIn
	for range 100 {
		in, err = auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: address, Password: password, Device: name})
		testkit.ExpectCode(t, "a login", err, "")
	}
	intruder := s.As(in.AccessToken)
	made, err := org.Create.Call(t.Context(), intruder, org.CreateInput{})
	testkit.ExpectCode(t, "the organization", err, "")
	scopes := make([]string, 32)
	for i := range scopes {
		scopes[i] = fmt.Sprintf(`"%s.%c%c"`, strings.Repeat("x", 61), 'a'+i/16, 'a'+i%16)
	}
	scopes[0] = `"agent.create"`
	fields := fmt.Sprintf(`"name":%q,"scopes":[%s]`, name, strings.Join(scopes, ","))
	me, err := auth.Me.Call(t.Context(), intruder, auth.MeInput{})
	testkit.ExpectCode(t, "the profile", err, "")
	create := func(as op.Runner, n int, operation, input string) {
		_, err := as.Run(t.Context(), &op.Call{Op: op.Batch, Items: slices.Repeat([]op.Item{{Op: operation, Input: op.JSON(input)}}, n)})
		testkit.ExpectCode(t, operation, err, "")
	}
	key := fmt.Sprintf(`{"id":%q,"org_id":%q,%s}`, me.ID, made.Org.ID, fields)
	reply, err := intruder.Run(t.Context(), &op.Call{Op: apikey.Create.Name, Input: op.JSON(key)})
	testkit.ExpectCode(t, "the first key", err, "")
	var first apikey.CreateOutput
	testkit.ExpectCode(t, "its token", op.Unmarshal(reply.Output, &first), "")
	create(s.As(first.Token), 50, "agent.create", "{"+fields+"}") // each also stores the scopes of this key
	for range 27 {
		create(intruder, 37, apikey.Create.Name, key)
	}
	var rotations []op.Item
	testkit.ExpectCode(t, "the keys", s.Look(func(v state.View) error {
		apikey.EachLive(v, me.ID, 0, func(c *apikey.Credential) bool {
			rotations = append(rotations, op.Item{Op: apikey.Rotate.Name, Input: fmt.Appendf(nil, `{"id":%q,"overlap_seconds":60}`, c.ID)})
			return true
		})
		return nil
	}), "")
	for part := range slices.Chunk(rotations, 100) {
		_, err := intruder.Run(t.Context(), &op.Call{Op: op.Batch, Items: part})
		testkit.ExpectCode(t, "a rotation", err, "")
	}
	forgot, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: address})
	testkit.ExpectCode(t, "the request", err, "")
	out, err := auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: forgot.Token, Password: "Battery-Staple-8"})
	testkit.ExpectCode(t, "the reset", err, "")
	testkit.EqualText(t, []int64{out.Keys, out.Revoked}, []int{1050, 100})
}
