package growth_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRationedCommandsPassFiveTimesAMinute(t *testing.T) {
	w := newGrowthWorld(t, `{"max_write_bytes_per_hour":4000000}`)
	ann := w.As(w.token)

	const bind = `{"id":%q,"target_type":"scope","target_id":%q}`
	const deny = `{"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"delete"},"scope_id":%q}`
	scope := w.Call(ann, "scope.create", `{"name":"team"}`)["id"]

	rules := make([]any, growth.Ration+1)
	for i := range rules {
		rules[i] = w.Call(ann, "rule.create", deny, scope)["id"]
	}

	w.exhaust(w.token, "object.create", "%s", largeNote)
	for _, rule := range rules[1:] {
		w.Call(ann, "rule.bind", bind, rule, scope)
	}

	testkit.EqualText(t, w.Refused(fault.RateLimited, ann, "rule.bind", bind, rules[0], scope)["limit"], growth.Ration)

	w.Clock.Advance(time.Minute)
	w.Call(ann, "rule.bind", bind, rules[0], scope)
}

func TestAgentsUseTheBudgetOfTheirUser(t *testing.T) {
	w := newGrowthWorld(t, `{"max_write_bytes_per_hour":4000000}`)
	agent := w.Call(w.As(w.token), "agent.create", `{"name":"assistant","scopes":["object.*"]}`)["token"].(string)

	w.exhaust(agent, "object.create", "%s", largeNote)
	w.Refused(fault.RateLimited, w.As(w.token), "object.create", "%s", largeNote)
}

func TestAnonymousCallsHaveTheirOwnBudget(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	_, token := s.Register("ann@example.com")
	id := testkit.Do(t, s.As(token), org.Create.Call, org.CreateInput{}).Org.ID
	s.Call(s.Admin(), "cluster.configure", `{"max_write_bytes_per_hour":400000}`)

	var f *fault.Fault
	script.Change(func(tx *op.Tx) {
		for n := 0; f == nil && n < 100; n++ {
			f = growth.ChargeAnonymous(tx, id)
		}
	})
	testkit.ExpectCode(t, "100 anonymous calls", f.ErrorOrNil(), fault.RateLimited)

	s.Call(s.As(token), "org.update", `{"id":%q,"name":"Acme"}`, id)
}
