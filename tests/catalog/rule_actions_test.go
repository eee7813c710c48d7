package catalog_test

import (
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// observedAuthorizer passes each request that rules would see to a function.
type observedAuthorizer struct {
	op.Authorizer
	observe func(r op.Request)
}

func (a observedAuthorizer) Decide(v state.View, r op.Request) op.Decision {
	a.observe(r)

	return a.Authorizer.Decide(v, r)
}

func (a observedAuthorizer) DeniedByRule(v state.View, r op.Request) (urn.ID, bool) {
	a.observe(r)

	return a.Authorizer.DeniedByRule(v, r)
}

// If an operation shows an object or a scope to rules, the table of actions has that subject. Otherwise rule.evaluate
// would ignore a rule that denies the call, and the rule would get a wrong finding.
func TestRulesKnowTheSubjectsOfAllActions(t *testing.T) {
	t.Parallel()
	subjects := map[string]rules.Subject{
		op.EntityObject: rules.Objects,
		op.EntityScope:  rules.OnScope | rules.OnOrg | rules.OnSecret | rules.OnEnv,
	}

	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		if o.Name == "tuple.check" { // its actions are relations
			return
		}

		var called atomic.Bool
		wiring := core.NewWiring()
		wiring.Op.Authorizer = observedAuthorizer{wiring.Op.Authorizer, func(r op.Request) {
			a := rules.ActionOf(r.Action)
			if want := subjects[r.Target.Entity]; called.Load() && want != 0 && (a.On|a.Also)&want == 0 {
				t.Errorf("the table of actions lacks the action %s on the entity %s", r.Action, r.Target.Entity)
			}
		}}

		p := play(t, testkit.Wired(t, wiring), seed, sc)
		called.Store(true)
		p.must(sc.call)
	})
}
