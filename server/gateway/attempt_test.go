package gateway_test

import (
	"context"
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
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

// withPasswords returns a store with the users ann and ben, which calls afterCheck after each check of a password.
func withPasswords(t *testing.T, afterCheck func()) *testkit.Solo {
	s := testkit.New(t)
	s.Configure(func(c *gateway.Config) {
		c.Log = cancelableLog{c.Log}
		op.Provide[auth.Passwords](c.Services, &interruptedPasswords{Passwords: op.Provided[auth.Passwords](c.Services), afterCheck: afterCheck})
	})
	for _, login := range []auth.LoginInput{annLogin, benLogin} {
		s.Call(s.Admin(), "user.create", `{"email":%q,"password":%q}`, login.Identifier, login.Password)
	}
	return s
}

var (
	annLogin = auth.LoginInput{Identifier: "ann@example.com", Password: "Correct-Horse-7"}
	benLogin = auth.LoginInput{Identifier: "ben@example.com", Password: "Battery-Staple-8"}
	annGuess = auth.LoginInput{Identifier: annLogin.Identifier, Password: "wrong"}
)

// startLogins starts n logins at once. The function that it returns waits for them, and counts their codes; "" is a success.
func startLogins(ctx context.Context, s *testkit.Solo, n int, in auth.LoginInput) (wait func() map[fault.Code]int) {
	results := make(chan fault.Code)
	for range n {
		go func() {
			_, err := auth.Login.Call(ctx, s.As(""), in)
			if err == nil {
				results <- ""
				return
			}
			results <- fault.InternalOf(err).Code
		}()
	}
	return func() map[fault.Code]int {
		codes := map[fault.Code]int{}
		for range n {
			codes[<-results]++
		}
		return codes
	}
}

// cancelableLog fails a read round whose context has ended, as Raft does.
type cancelableLog struct{ gateway.Log }

func (l cancelableLog) Confirm(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return l.Log.Confirm(ctx)
}

func TestGuessesAfterTheDeadlineAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withPasswords(t, func() { <-time.After(2 * time.Second) })
		for range 5 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, err := auth.Login.Call(ctx, s.As(""), annGuess)
			cancel()
			if err == nil {
				t.Fatal("a wrong password was accepted")
			}
		}
		<-time.After(time.Second) // for the entry with the last count
		_ = testkit.Fails(t, fault.AccountLocked, s.As(""), auth.Login.Call, annLogin)
	})
}

func TestBurstOfGuessesEndsAtTheLock(t *testing.T) {
	for name, in := range map[string]auth.LoginInput{"an account": annGuess, "an unknown address": {Identifier: "cem@example.com", Password: "wrong"}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var checks atomic.Int32
				release := make(chan struct{})
				s := withPasswords(t, func() {
					if checks.Add(1) == 1 {
						<-release
					}
				})
				wait := startLogins(t.Context(), s, 30, in)
				synctest.Wait()
				if n := checks.Load(); n != 1 {
					t.Errorf("%d guesses are checked at once", n)
				}
				if _, err := auth.Login.Call(t.Context(), s.As(""), benLogin); err != nil {
					t.Errorf("another user: %v", err)
				}
				close(release)
				if codes := wait(); !maps.Equal(codes, map[fault.Code]int{fault.Unauthenticated: 5, fault.AccountLocked: 25}) || checks.Load() != 5+1 {
					t.Errorf("%v after %d checks", codes, checks.Load())
				}
			})
		})
	}
}

func TestCorrectLoginsOfOneUserRunInParallel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const logins = 10
		var checks atomic.Int32
		first, others := make(chan struct{}), make(chan struct{})
		s := withPasswords(t, func() {
			if checks.Add(1) == 1 {
				<-first
				return
			}
			<-others
		})
		wait := startLogins(t.Context(), s, logins, annLogin)
		synctest.Wait()
		close(first)
		<-time.After(time.Second) // for the entry of the first login
		if n := checks.Load(); n != logins {
			t.Errorf("%d of %d logins are checked after the first success", n, logins)
		}
		close(others)
		if codes := wait(); codes[""] != logins {
			t.Error(codes)
		}
	})
}

// An unauthorized call is never counted, so a check would let its caller guess without a limit, and keep the turn of the login.
func TestUnauthorizedCallerGetsNoCheck(t *testing.T) {
	var checks atomic.Int32
	s := withPasswords(t, func() { checks.Add(1) })
	session := testkit.Do(t, s.As(""), auth.Login.Call, annLogin)
	ann := s.Call(s.As(session.AccessToken), "principal.me", `{}`)["id"]
	narrow := s.As(s.Call(s.Admin(), "key.create", `{"id":%q,"name":"flags","scopes":["flag.evaluate"]}`, ann)["token"].(string))
	checks.Store(0)
	for _, password := range []string{annLogin.Password, "wrong"} {
		_ = testkit.Fails(t, fault.InsufficientScope, narrow, auth.Change.Call, auth.ChangeInput{Current: password, New: "weak"})
		_ = testkit.Fails(t, fault.InsufficientScope, narrow, auth.Login.Call, auth.LoginInput{Identifier: annLogin.Identifier, Password: password})
	}
	if n := checks.Load(); n != 0 {
		t.Errorf("%d passwords were checked", n)
	}
}

func TestGuessesWithAUsedIdempotencyKeyAreCounted(t *testing.T) {
	s := withPasswords(t, func() {})
	ben := s.As(testkit.Do(t, s.As(""), auth.Login.Call, benLogin).AccessToken)
	call := op.Call{Op: auth.Login.Name, IdempotencyKey: strings.Repeat("k", 32)}
	first := testkit.Call(t, ben, call, benLogin)
	for range 5 {
		_, err := testkit.Try(t, ben, call, annGuess)
		testkit.ExpectCode(t, "a guess", err, fault.Unauthenticated)
	}
	_ = testkit.Fails(t, fault.AccountLocked, s.As(""), auth.Login.Call, annLogin)
	if repeat := testkit.Call(t, ben, call, benLogin); repeat["access_token"] != first["access_token"] {
		t.Error("a repeat has started another session")
	}
}

// Registering again compares two passwords, but is not a guess.
func TestRegistrationAfterTheDeadlineIsNotCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withPasswords(t, func() { <-time.After(2 * time.Second) })
		testkit.Do(t, s.As(""), auth.Register.Call, auth.RegisterInput{Email: "cem@example.com", Password: annLogin.Password})
		before := s.Length()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := auth.Register.Call(ctx, s.As(""), auth.RegisterInput{Email: "cem@example.com", Password: benLogin.Password}); err == nil {
			t.Fatal("the registration has outlasted its deadline")
		}
		<-time.After(time.Second) // for an entry with a count
		if n := s.Length() - before; n != 0 {
			t.Errorf("the log has %d more entries", n)
		}
	})
}
