package fuzz

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/fuzz/machine"
)

// rule is a rule of the model. Unset conditions are always met.
type rule struct {
	id       urn.ID
	denies   bool
	policy   bool
	archived bool
	// callsOnly is effects: false.
	callsOnly bool
	actions   []string
	kind      string
	typ       string
	role      string
	// scope is a position in the list of scopes; none for no condition.
	scope int
}

// binding binds a rule to a target, by its type and its position or name.
type binding struct {
	rule   int
	kind   string
	target string
	ended  bool
}

// question is the input of a decision: a principal, an action, and an object, if any.
type question struct {
	action    string
	principal int
	object    int
	at        state.Time
}

// grant is one way in which a membership grants a level: through its own scope and the one
// into which the object is shared.
type grant struct {
	home, from int
	level      op.Level
}

// allowed returns the access level for an action after all rules were applied.
func (m *model) allowed(q question) op.Level {
	if q.principal >= len(m.principals) || q.object >= len(m.objects) || !m.principals[q.principal].active {
		return op.None
	}
	if m.denied(q, none) {
		return op.None
	}
	o := m.objects[q.object]
	inside := o.org == none || belongs(m, q.principal, o.org, q.at, q.at)
	undoes := o.deleter == q.principal && (q.action == "delete" || q.action == "restore")
	switch {
	case o.org != none && !m.scopes[o.org].grants():
		return op.None
	case o.home != none && !inside:
		return op.None
	case o.home != none:
		return homeLevel(m, q)
	case o.owner == q.principal && inside, recovers(m, q):
		return op.Own
	case manages(m, q) && !m.denied(q, o.org):
		return op.Admin
	case o.deleted && !undoes:
		return op.None
	}
	best := m.tupleLevel(q.principal, q.object, q.at)
	for _, x := range m.members {
		if !inside || !m.scopes[x.scope].grants() || !m.givesAccess(q.principal, x, q.at) {
			continue
		}
		for _, g := range m.through(x, q.object) {
			if !m.denied(q, g.home) && !m.denied(q, g.from) {
				best = max(best, g.level)
			}
		}
	}
	return best
}

// denied reports whether a rule denies the action through a scope, or, for none, the action
// itself.
func (m *model) denied(q question, considered int) bool {
	for i, r := range m.rules {
		if r.archived || !r.denies || !r.policy {
			continue
		}
		candidate := slices.ContainsFunc(m.bindings, func(b binding) bool {
			return b.rule == i && !b.ended && m.meets(b, q, considered)
		})
		if candidate && m.holds(r, q, considered) {
			return true
		}
	}
	return false
}

// meets reports whether the target of a binding is part of the question.
func (m *model) meets(b binding, q question, considered int) bool {
	switch b.kind {
	case rules.TargetScope:
		return considered != none && b.target == string(m.scopes[considered].id)
	case rules.TargetPrincipal:
		return b.target == string(m.principals[q.principal].id) ||
			slices.ContainsFunc(m.groupsOf(q.principal, anyTime), func(g int) bool { return b.target == string(m.principals[g].id) })
	case rules.TargetObjectType:
		return q.object != none && b.target == m.objects[q.object].typ
	case rules.TargetObject:
		return q.object != none && b.target == string(m.objects[q.object].id)
	}
	return false
}

// holds reports whether all conditions of a rule are met. A condition on something that the
// question lacks is not met.
func (m *model) holds(r rule, q question, considered int) bool {
	switch {
	case len(r.actions) > 0 && !slices.Contains(r.actions, q.action):
		return false
	case r.kind != "" && r.kind != m.principals[q.principal].kind:
		return false
	case r.typ != "" && (q.object == none || r.typ != m.objects[q.object].typ):
		return false
	case r.scope != none && r.scope != considered:
		return false
	}
	return r.role == "" || considered != none && slices.ContainsFunc(m.members, func(x member) bool {
		return x.scope == considered && hasAccess(m, q.principal, x) && string(x.role) == r.role && effective(m, x, q.at)
	})
}

// inForce reports whether any rule can deny an action.
func (m *model) inForce() bool {
	return slices.ContainsFunc(m.bindings, func(b binding) bool {
		r := m.rules[b.rule]
		return !b.ended && !r.archived && r.denies && r.policy
	})
}

const maxRules = 6

// asked are the actions that are compared and that rules deny.
var asked = []string{"read", "update", "delete", "share"}

func createRule(w *comparedStore, s step) error {
	if len(w.rules) == maxRules {
		return nil
	}
	r := rule{denies: s.a%4 > 0, policy: s.a/4%5 > 0, scope: none}
	in := rules.CreateInput{Name: "r", Type: "access", Effect: rules.Allow}
	if r.denies {
		in.Effect = rules.Deny
	}
	conditions := map[string]any{}
	if !r.policy {
		in.Type, in.Conditions = "feature_flag", nil
	} else {
		w.conditions(&r, s, conditions)
		raw, err := op.Marshal(conditions)
		if err != nil {
			return err
		}
		r.callsOnly = s.d%4 == 0
		in.Conditions, in.Effects = raw, new(!r.callsOnly)
	}
	made, ok, err := administer(w, rules.Create, in)
	if ok {
		r.id = made.ID
		w.rules = append(w.rules, r)
	}
	return err
}

// conditions sets random conditions of a rule, also in the input for the store.
func (w *comparedStore) conditions(r *rule, s step, say map[string]any) {
	if s.b%2 == 0 {
		r.actions = []string{asked[s.b/2%4], asked[s.b/8%4]}
		if s.d/4%3 == 0 {
			r.actions = append(r.actions, "create")
		}
		say["action"] = r.actions
	}
	switch s.c % 6 {
	case 0:
		r.kind = kindOf(int(s.c / 6 % 3))
		say["principal_kind"] = r.kind
	case 1:
		r.typ = types[s.c/6%2]
		say["object_type"] = r.typ
	case 2:
		r.role = string(roles[s.c/6%uint32(len(roles))])
		say["role"] = r.role
	case 3:
		if n, ok := of(s.c/6, len(w.scopes)); ok {
			r.scope = n
			say["scope_id"] = w.scopes[n].id
		}
	}
}

func bindRule(w *comparedStore, s step) error {
	n, ok := of(s.a, len(w.rules))
	if !ok {
		return nil
	}
	b := binding{rule: n}
	switch s.b % 4 {
	case 0:
		i, ok := of(s.c, len(w.scopes))
		if !ok {
			return nil
		}
		b.kind, b.target = rules.TargetScope, string(w.scopes[i].id)
	case 1:
		b.kind, b.target = rules.TargetPrincipal, string(w.principals[int(s.c)%len(w.principals)].id)
	case 2:
		b.kind, b.target = rules.TargetObjectType, types[s.c%2]
	case 3:
		i, ok := of(s.c, len(w.objects))
		if !ok {
			return nil
		}
		b.kind, b.target = rules.TargetObject, string(w.objects[i].id)
	}
	_, ok, err := administer(w, rules.Bind, rules.BindInput{ID: w.rules[n].id, TargetType: b.kind, TargetID: b.target})
	if ok {
		w.bindings = append(slices.DeleteFunc(w.bindings, func(x binding) bool {
			return x.rule == b.rule && x.kind == b.kind && x.target == b.target
		}), b)
	}
	return err
}

func unbindRule(w *comparedStore, s step) error {
	n, ok := of(s.a, len(w.bindings))
	if !ok {
		return nil
	}
	b := w.bindings[n]
	_, ok, err := administer(w, rules.Unbind, rules.UnbindInput{ID: w.rules[b.rule].id, TargetType: b.kind, TargetID: b.target})
	if ok {
		w.bindings[n].ended = true
	}
	return err
}

func archiveRule(w *comparedStore, s step) error {
	n, ok := of(s.a, len(w.rules))
	if !ok {
		return nil
	}
	_, ok, err := administer(w, rules.Archive, rules.RuleInput{ID: w.rules[n].id})
	if ok {
		w.rules[n].archived = true
	}
	return err
}

// administer runs a command as a cluster administrator.
func administer[In, Out any](w *comparedStore, c op.Command[In, Out], in In) (out Out, ok bool, err error) {
	out, f, err := machine.Call(w.Machine, apikey.Root, c, in)
	if err != nil {
		return out, false, err
	}
	w.tell(apikey.Root, c.Operation, in, f)
	if lacksRight(f) && (f.Code != fault.PermissionDenied || !w.inForce()) {
		return out, false, difference("permission denied for an administrator: " + c.Name + ": " + f.Error())
	}
	return out, f == nil, nil
}
