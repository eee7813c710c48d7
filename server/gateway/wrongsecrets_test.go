package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// from sends calls from an address.
type from struct {
	*testkit.Solo
	address string
}

func (f from) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Address = f.address
	return f.Gateway.Run(ctx, &c)
}

// A network that sends many wrong passwords is slowed down and then rejected, even with a
// right one. Other networks and known devices are not affected.
func TestWrongPasswordsOfANetwork(t *testing.T) {
	const email, password = "ann@example.com", "Correct-Horse-7"
	s := testkit.New(t)
	asked, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: email, Password: password})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: asked.Token}); err != nil {
		t.Fatal(err)
	}
	at := func(ctx context.Context, address string, in auth.LoginInput) (auth.LoggedIn, error) {
		return auth.Login.Call(ctx, from{s, address}, in)
	}
	right := auth.LoginInput{Identifier: email, Password: password}
	const bad, good = "192.0.2.1:9", "192.0.2.2:9"
	home, err := at(t.Context(), bad, right)
	if err != nil {
		t.Fatal(err)
	}
	guess := func(i int) error {
		_, err := at(t.Context(), bad, auth.LoginInput{Identifier: fmt.Sprint(i, email), Password: "wrong"})
		return err
	}
	for i := range 50 {
		if err := guess(i); !fault.Is(err, fault.Unauthenticated) {
			t.Fatalf("guess %d: %v", i, err)
		}
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := at(canceled, bad, right); !errors.Is(err, context.Canceled) {
		t.Errorf("not slowed down: %v", err)
	}
	s.ChargeWrongPasswords(bad, 50)
	_, err = at(t.Context(), bad, right)
	if f, ok := fault.Of(err); !ok || f.Code != fault.RateLimited || f.Members[0].Value != int64(9) || f.Retryable() {
		t.Errorf("not rejected: %v", err)
	}
	if _, err := at(t.Context(), good, right); err != nil {
		t.Errorf("from another network: %v", err)
	}
	right.Remembered = home.DeviceToken
	if _, err := at(t.Context(), bad, right); err != nil {
		t.Errorf("from a known device: %v", err)
	}
	right.Remembered = ""
	s.Clock.Advance(time.Hour)
	if _, err := at(t.Context(), bad, right); err != nil {
		t.Errorf("an hour later: %v", err)
	}
}
