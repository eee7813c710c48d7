package stream_test

import (
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/testkit"
)

func TestServiceAccountsOfASelfRegisteredUserShareTheirStreams(t *testing.T) {
	withStreams(t, func(t *testing.T, s *streamStore) {
		_, token := s.Register("ann@example.com")
		ann := s.As(token)
		created, err := org.Create.Call(t.Context(), ann, org.CreateInput{})
		s.ok(created, err)
		var last op.Runner
		for n := range 6 {
			service, err := identity.Create.Call(t.Context(), ann, identity.CreateInput{Kind: "service", OrgID: created.Org.ID})
			s.ok(service, err)
			key, err := apikey.Create.Call(t.Context(), ann, apikey.CreateInput{PrincipalID: service.ID, Name: "test"})
			s.ok(key, err)
			last = s.As(key.Token)
			for range min(20, 100-20*n) {
				f := s.open(last)
				t.Cleanup(func() { s.ok(nil, f.Close()) })
			}
		}
		if _, err := s.try(last); !fault.Is(err, fault.RateLimited) {
			t.Fatalf("a feed above the limit: %v", err)
		}
		s.ok(nil, s.open(ann).Close())
	})
}

// A credential must not lift the default limit on e-mails to strangers. Other calls of the noun stay unlimited.
func TestDefaultLimitsApplyToOpenCallsOfSelfRegisteredUsers(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	_, registered := s.Register("ann@example.com")
	for _, row := range []struct {
		token, operation, input string
		budgets                 int
	}{
		{registered, auth.Register.Name, `{"email":"x@example.com","password":"Correct-Horse-7"}`, 1},
		{registered, auth.Me.Name, `{}`, 0},
		{s.Root, auth.Register.Name, `{"email":"y@example.com","password":"Correct-Horse-7"}`, 0},
	} {
		call := &op.Call{Op: row.operation, Token: row.token, Input: op.JSON(row.input), Address: "192.0.2.1:9"}
		if _, err := s.Run(t.Context(), call); err != nil || len(call.Budgets) != row.budgets {
			t.Errorf("%s: %d budgets, %v", row.operation, len(call.Budgets), err)
		}
	}
}
