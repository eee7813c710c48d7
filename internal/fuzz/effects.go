package fuzz

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
)

// forEffects returns the model without the rules that have effects: false.
func (m *model) forEffects() *model {
	with := *m
	with.rules = slices.Clone(m.rules)
	for i := range with.rules {
		with.rules[i].archived = with.rules[i].archived || with.rules[i].callsOnly
	}
	return &with
}

// deniesEffect reports whether a rule keeps a rollback from updating or deleting an active object: it denies the action itself,
// or takes away the level that the action needs.
func (m *model) deniesEffect(q question, need op.Level) bool {
	with := m.forEffects()
	if with.denied(q, none) {
		return true
	}
	had, left := m.level(q), with.allowed(q)
	o := m.objects[q.object]
	if o.home == none && manages(m, question{"delete", q.principal, q.object, q.at}) && m.scopes[o.org].grants() {
		had = max(had, op.Admin)
		if !with.denied(q, o.org) {
			left = max(left, op.Admin)
		}
	}
	return left < min(need, had)
}

// deniesCreateIn reports whether a rule that is bound to the organization of an object, and names create, denies another such object.
func (m *model) deniesCreateIn(q question) bool {
	org := m.objects[q.object].org
	return org != none && slices.ContainsFunc(m.bindings, func(b binding) bool {
		r := m.rules[b.rule]
		inForce := !b.ended && !r.archived && r.denies && r.policy && !r.callsOnly
		return inForce && b.kind == rules.TargetScope && m.meets(b, q, org) && len(r.actions) > 0 && m.holds(r, q, org)
	})
}

// checkEffects checks how the rules apply to the effects of the principal's calls on each active object.
func checkEffects(c *comparison) error {
	m := &c.moment.model
	if !m.inForce() || !m.principals[c.p].active {
		return nil
	}
	denied := func(action string, need op.Level, target op.Target) bool {
		c.checks++
		r := op.Request{Principal: m.principals[c.p].id, Action: action, Target: target, Need: need, Time: c.at, Effect: true}
		_, is := op.AuthorizerOf(c.then).DeniedByRule(c.then, r)
		return is
	}
	for o, x := range m.objects {
		if x.deleted {
			continue
		}
		for _, e := range []struct {
			action string
			need   op.Level
		}{{"update", op.Write}, {"delete", op.Admin}} {
			want := m.deniesEffect(question{e.action, c.p, o, c.at}, e.need)
			if denied(e.action, e.need, op.Object(x.id)) != want {
				return c.differencef("the effect %s on %s should be denied: %t", e.action, x.id, want)
			}
		}
		q, another := question{"create", c.p, o, c.at}, op.NewObject(x.typ)
		if x.org == none || denied(q.action, op.None, another) {
			continue
		}
		another.OrgID = m.scopes[x.org].id
		if want := m.deniesCreateIn(q); denied(q.action, op.None, another) != want {
			return c.differencef("a new %s in %s should be denied: %t", x.typ, another.OrgID, want)
		}
	}
	return nil
}

// declineObject deletes an offered object, or returns it to its previous owner if a rule keeps that one from deleting it.
func (m *model) declineObject(o int) {
	x := &m.objects[o]
	if m.principals[x.previous].active && m.forEffects().denied(question{action: "delete", principal: x.previous, object: o}, none) {
		x.owner, x.offered = x.previous, false
		endGrants(m, o, x.previous)
		return
	}
	x.deleted, x.deleter = true, x.owner
}
