package gateway_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// setLimit sets a limit in units per minute.
func setLimit(t *testing.T, s *testkit.Solo, in ratelimit.SetInput, units int64) {
	t.Helper()
	in.Units = &units
	if _, err := ratelimit.Set.Call(t.Context(), s.As(s.Root), in); err != nil {
		t.Fatal(err)
	}
}

// A limit counts the calls of one principal or network together.
func TestLimits(t *testing.T) {
	s := testkit.New(t)
	alice, bob := s.Token("alice"), s.Token("bob")
	other, err := apikey.Create.Call(t.Context(), s.As(alice), apikey.CreateInput{PrincipalID: "alice", Name: "other"})
	if err != nil {
		t.Fatal(err)
	}
	unknown := urn.Token{KeyID: "pat_01890a5d0c1e7000a000000000000099", Secret: "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}.Reveal()
	const home, away = "192.0.2.1:9", "192.0.2.2:9"
	me := op.Call{Op: "principal.me", Token: alice, Address: home}
	with := func(change func(c *op.Call)) op.Call { c := me; change(&c); return c }
	for _, row := range []struct {
		name  string
		limit ratelimit.SetInput
		// spends exceeds the limit; then next is accepted if free is true.
		spends, next op.Call
		free         bool
	}{
		{"a key", ratelimit.SetInput{}, me, with(func(c *op.Call) { c.Address = away }), false},
		{"another key of the same principal", ratelimit.SetInput{}, me, with(func(c *op.Call) { c.Token = other.Token }), true},
		{"all keys of a principal with a limit", ratelimit.SetInput{PrincipalID: "alice"}, me, with(func(c *op.Call) { c.Token = other.Token }), false},
		{"another principal", ratelimit.SetInput{PrincipalID: "alice"}, me, with(func(c *op.Call) { c.Token = bob }), true},
		{"another operation", ratelimit.SetInput{Operation: "principal.me"}, me, with(func(c *op.Call) { c.Op = "object.count" }), true},
		{"another class", ratelimit.SetInput{Class: op.ClassRead}, me, with(func(c *op.Call) { c.Op, c.Input = "object.create", op.JSON(`{"type":"note","data":{}}`) }), true},
		{"invalid keys", ratelimit.SetInput{Class: op.ClassAuth}, with(func(c *op.Call) { c.Token = unknown }), with(func(c *op.Call) { c.Token = unknown + "A" }), false},
		{"invalid keys from another network", ratelimit.SetInput{Class: op.ClassAuth}, with(func(c *op.Call) { c.Token = unknown }), with(func(c *op.Call) { c.Token, c.Address = unknown, away }), true},
		{"invalid keys do not affect a valid one", ratelimit.SetInput{}, with(func(c *op.Call) { c.Token = unknown }), me, true},
		{"revocations", ratelimit.SetInput{}, me, with(func(c *op.Call) {
			c.Op, c.Input = "key.revoke", op.JSON(`{"id":"pat_01890a5d0c1e7000a000000000000099"}`)
		}), true},
		{"a deletion in a branch", ratelimit.SetInput{}, me, with(func(c *op.Call) {
			c.Op, c.Input = "object.delete", op.JSON(`{"id":"obj_01890a5d0c1e7000a000000000000099"}`)
			c.Trace.EnvironmentID = urn.ID("env_01890a5d0c1e7000a000000000000099").AsBranch()
		}), false},
		{"a free call", ratelimit.SetInput{}, me, with(func(c *op.Call) { c.Free = true }), true},
		{"an invalid key in a free call", ratelimit.SetInput{}, with(func(c *op.Call) { c.Token = unknown }), with(func(c *op.Call) { c.Token, c.Free = unknown, true }), false},
		{"a call of the node itself", ratelimit.SetInput{}, me, with(func(c *op.Call) { c.Address = "" }), true},
	} {
		t.Run(row.name, func(t *testing.T) {
			row.limit.Name = "test"
			setLimit(t, s, row.limit, 2)
			s.Clock.Advance(time.Hour)
			revision := s.Engine.Published()
			for i := range 4 {
				call := row.spends
				_, err := s.Run(t.Context(), &call)
				if over := fault.Is(err, fault.RateLimited); over != (i >= 2) {
					t.Fatalf("call %d: %v", i, err)
				}
				if len(call.Budgets) != 1 || call.Budgets[0].Left != max(int64(1-i), 0) {
					t.Errorf("call %d: got the budgets %v", i, call.Budgets)
				}
			}
			if s.Engine.Published() != revision {
				t.Error("a limit wrote to the log")
			}
			next := row.next
			if _, err := s.Run(t.Context(), &next); fault.Is(err, fault.RateLimited) == row.free {
				t.Errorf("the next call: %v", err)
			}
		})
	}
}

// A changed limit starts with a full budget.
func TestChangedLimitStartsAnew(t *testing.T) {
	s := testkit.New(t)
	call := op.Call{Op: "principal.me", Token: s.Token("alice"), Address: "192.0.2.1:9"}
	run := func() error {
		again := call
		_, err := s.Run(t.Context(), &again)
		return err
	}
	setLimit(t, s, ratelimit.SetInput{Name: "test", Window: 86400}, 1)
	if err := run(); err != nil {
		t.Fatal(err)
	}
	if err := run(); !fault.Is(err, fault.RateLimited) {
		t.Fatalf("a second call: %v", err)
	}
	setLimit(t, s, ratelimit.SetInput{Name: "test", Window: 60}, 100)
	if err := run(); err != nil {
		t.Errorf("under the new limit: %v", err)
	}
}

// A wrong password is charged once, and not as an authentication failure too.
func TestFailedLoginIsChargedOnce(t *testing.T) {
	s := testkit.New(t)
	setLimit(t, s, ratelimit.SetInput{Name: "auth", Class: op.ClassAuth}, 5)
	call := op.Call{Op: "auth.login", Address: "192.0.2.1:9", Input: op.JSON(`{"identifier":"alice@example.com","password":"Wrong-Horse-7"}`)}
	if _, err := s.Run(t.Context(), &call); !fault.Is(err, fault.Unauthenticated) {
		t.Fatal(err)
	}
	if len(call.Budgets) != 1 || call.Budgets[0].Left != 4 {
		t.Errorf("remaining budgets: %v", call.Budgets)
	}
}

// By default, only calls without credentials that are expensive have a limit.
func TestDefaultLimits(t *testing.T) {
	s := testkit.New(t)
	charged := func(in op.Call) (names []string) {
		t.Helper()
		in.Address = "192.0.2.1:9"
		_, _ = s.Run(t.Context(), &in) // only the budgets matter
		for _, b := range in.Budgets {
			names = append(names, b.Name)
		}
		return names
	}
	forgot := op.Call{Op: "auth.forgot_password", Input: op.JSON(`{"email":"ann@example.com"}`)}
	if got := charged(forgot); len(got) != 1 || got[0] != "auth" {
		t.Errorf("a call without credentials is charged to %v", got)
	}
	if got := charged(op.Call{Op: "oidc.start", Input: op.JSON(`{"provider":"acme"}`)}); len(got) != 1 || got[0] != "oidc" {
		t.Errorf("a login at a provider is charged to %v", got)
	}
	alice := s.Token("alice")
	known := forgot
	known.Token = alice
	for name, call := range map[string]op.Call{
		"with a key": known, "a read": {Op: "principal.me", Token: alice}, "an invalid key": {Op: "principal.me"},
		"a share": {Op: "share.verify", Input: op.JSON(`{"token":"x"}`)},
	} {
		if got := charged(call); len(got) != 0 {
			t.Errorf("%s is charged to %v", name, got)
		}
	}
	list := func(as op.Runner) []ratelimit.Shown {
		t.Helper()
		out, err := ratelimit.List.Call(t.Context(), as, ratelimit.ListInput{})
		if err != nil {
			t.Fatal(err)
		}
		return out.Items
	}
	if all := list(s.Admin()); len(all) != 3 || all[0].Name != "auth" || all[1].Name != "oidc" || all[2].Name != "visitors" || all[0].Units != 3000 {
		t.Errorf("an administrator gets %v", all)
	}
	if all := list(s.As(alice)); len(all) != 0 {
		t.Errorf("a user gets %v", all)
	}
	setLimit(t, s, ratelimit.SetInput{Name: "auth"}, 0)
	if got := charged(forgot); len(got) != 0 {
		t.Errorf("after the limit was removed, the call is charged to %v", got)
	}

	// Only administrators see which principal set a limit.
	setLimit(t, s, ratelimit.SetInput{Name: "all", Operation: "principal.*"}, 9)
	if all := list(s.As(alice)); len(all) != 1 || all[0].ChangedBy != "" {
		t.Errorf("a user gets %v", all)
	}
	if all := list(s.Admin()); len(all) != 3 || all[2].ChangedBy != "root" {
		t.Errorf("an administrator gets %v", all)
	}
}
