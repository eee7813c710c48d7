package testkit

import (
	"context"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/urn"
)

// Register creates a self-registered user, and returns its ID and an API key.
func (s *Solo) Register(email string) (urn.ID, string) {
	s.tb.Helper()
	const password = "Correct-Horse-7"
	ctx := context.Background()
	check := func(err error) {
		s.tb.Helper()
		if err != nil {
			s.tb.Fatalf("register %s: %v", email, err)
		}
	}
	asked, err := auth.Register.Call(ctx, s.As(""), auth.RegisterInput{Email: email, Password: password})
	check(err)
	_, err = auth.Verify.Call(ctx, s.As(""), auth.VerifyInput{Token: asked.Token})
	check(err)
	session, err := auth.Login.Call(ctx, s.As(""), auth.LoginInput{Identifier: email, Password: password})
	check(err)
	user, err := auth.Me.Call(ctx, s.As(session.AccessToken), auth.MeInput{})
	check(err)
	key, err := apikey.Create.Call(ctx, s.Admin(), apikey.CreateInput{PrincipalID: user.ID, Name: "test"})
	check(err)
	return user.ID, key.Token
}
