package gateway_test

import (
	"context"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/testkit"
	"github.com/weir-store/weir/server/gateway"
)

// interruptedPasswords calls a function after each check, and refuses checks while it is busy.
type interruptedPasswords struct {
	auth.Passwords
	afterCheck func()
	busy       bool
}

func (p *interruptedPasswords) Matches(ctx context.Context, hash, password string) (ok, outdated bool, err error) {
	if p.busy {
		return false, false, fault.New(fault.RateLimited, "too many passwords are being checked")
	}
	defer p.afterCheck()
	return p.Passwords.Matches(ctx, hash, password)
}

func TestInterruptedGuessesAreCounted(t *testing.T) {
	const email, password = "ann@example.com", "Correct-Horse-7"
	for name, c := range map[string]struct{ pending, busy bool }{
		"the caller disconnects":                            {},
		"the caller disconnects before the second check":    {pending: true},
		"the hasher has no room for the check that follows": {pending: true, busy: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			passwords := &interruptedPasswords{afterCheck: func() {}}
			s.Configure(func(c *gateway.Config) {
				passwords.Passwords = op.Provided[auth.Passwords](c.Services)
				op.Provide[auth.Passwords](c.Services, passwords)
			})
			s.Call(s.Admin(), "user.create", `{"email":%q,"password":%q}`, email, password)
			if c.pending {
				s.Call(s.As(""), "auth.register", `{"email":%q,"password":"Battery-Staple-8"}`, email)
			}
			for range 5 {
				ctx, disconnect := context.WithCancel(t.Context())
				passwords.afterCheck = disconnect
				if c.busy {
					passwords.afterCheck = func() { passwords.busy = true }
				}
				_, err := auth.Login.Call(ctx, s.As(""), auth.LoginInput{Identifier: email, Password: "wrong"})
				testkit.ExpectCode(t, "a guess", err, fault.Unauthenticated)
				passwords.afterCheck, passwords.busy = func() {}, false
				disconnect()
			}
			_ = testkit.Fails(t, fault.AccountLocked, s.As(""), auth.Login.Call, auth.LoginInput{Identifier: email, Password: password})
		})
	}
}
