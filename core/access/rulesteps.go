package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// ruleStep is one of the checks that a call passes. A purge, for example, also counts as a deletion.
type ruleStep struct {
	action string
	// on is the subject of the check, besides the caller.
	on       rules.Subject
	isEffect bool
	// ofNewFile is set if the check is about a new file of the object, and onlyPaths if it compares content.
	ofNewFile, onlyPaths bool
	// ownWays is set if the check ignores the scopes of the input, and onlyType if it shows only the object's type.
	ownWays, onlyType bool
}

// steps returns the checks of the call that the input describes. The first one has the level of the call.
func (in *RequestInput) steps(v *op.View) []ruleStep {
	action, _ := rules.AuditActions(in.Action)
	namesObject := in.ObjectID != "" || in.ObjectType != ""

	switch {
	case in.Action == "list" && !namesObject && len(in.ScopeIDs) > 0: // of members or shares, as in access.check
		return []ruleStep{{action: "list", on: rules.OnScope}}
	case in.Action == "list", in.Action == "export" && namesObject:
		return []ruleStep{{action: "read", on: rules.Objects}, {action: "list"}}
	case action == "create" && in.ObjectID != "": // of a file, which has the type of its object only for paths
		on := rules.OnObject | rules.OnNewObject
		return []ruleStep{{action: action, on: on, ofNewFile: true}, {action: action, on: on, onlyPaths: true}}
	case action == "create" && len(in.ScopeIDs) == 1 && tenancy.IsEnvironment(v, in.ScopeIDs[0]): // no share follows
		return []ruleStep{{action: action, on: rules.OnNewObject | rules.OnObject}}
	case action == "create" && len(in.ScopeIDs) > 0:
		share := ruleStep{action: "projection", on: rules.OnOwnObject | rules.OnScope}
		return []ruleStep{{action: action, on: rules.OnNewObject}, share}
	case action == "create":
		return []ruleStep{{action: action, on: rules.OnNewObject}}
	case !namesObject:
		return []ruleStep{{action: action, on: rules.AnySubject}}
	}

	a := rules.ActionOf(action)
	all := []ruleStep{{action: action, on: cmp.Or(a.On, rules.AnySubject)}}
	if action == objects.ActionPromote && in.ObjectID != "" && len(in.ScopeIDs) > 0 { // the scopes receive the object
		all[0].ownWays = true
		all = append(all, ruleStep{action: action, on: a.On, onlyType: true})
	}

	for _, implied := range a.Implies {
		all = append(all, ruleStep{action: implied, on: rules.Objects})
	}

	for _, implied := range a.ImpliesEffects {
		all = append(all, ruleStep{action: implied, on: rules.Objects, isEffect: true})
	}

	return all
}

// target returns the target that the check shows to rules.
func (s ruleStep) target(v *op.View, in *RequestInput) op.Target {
	if s.onlyType {
		return op.NewObject(state.OrZero(objects.Find(v, in.ObjectID)).Type)
	}

	t := in.asTarget()
	t.File = s.ofNewFile

	return t
}

// judgeSteps evaluates the rules for all checks of a call. r has no action and no target yet.
func (in *RequestInput) judgeSteps(v *op.View, p *identity.Principal, r op.Request) (all []rules.Judged) {
	steps := in.steps(v)
	action := rules.ActionOf(steps[0].action)
	byConnector := p.IsConnector() || in.ConnectorID != ""
	if (byConnector && !action.Connectors) || (action.HostsOnly && !isHost(v, p)) {
		return nil
	}

	for _, step := range steps {
		r.Action = step.action
		r.Target = step.target(v, in)
		r.Effect = step.isEffect
		r.PublicIn = ""
		if step.action == "read" {
			r.PublicIn = op.AnyScope
		}

		q := ruleQuestion{connector: in.ConnectorID, scopes: in.ScopeIDs, paths: in.Paths, on: step.on}
		q.inOrg = action.InOrg && step.on&rules.OnScope == 0
		if step.ownWays {
			q.scopes = nil
		}

		if byConnector { // its copies are not compared, and only the rules of an organization with reach cover them
			q.paths = nil
			q.inOrg = false
		}

		judged := evaluateRules(v, p, r, q)
		if step.onlyPaths {
			judged = slices.DeleteFunc(judged, lacksPaths)
		}

		if in.hasOtherWay(v, r, judged) {
			rules.KeepOtherWays(judged)
		}

		all = mergeJudged(all, judged)
	}

	return all
}

// isHost reports whether a principal is a host application.
func isHost(v *op.View, p *identity.Principal) bool {
	return p.Kind != identity.KindUser && p.Holds(v, v.At, op.ActAsHost)
}

// lacksPaths reports whether a rule has no condition paths.
func lacksPaths(j rules.Judged) bool {
	return !slices.ContainsFunc(j.Conditions, func(c rules.Compare) bool { return c.Key == "paths" })
}

// hasOtherWay reports whether the principal can perform an action on the object although a rule closes one of its ways.
// It is false if the input names the scopes, since it then asks about these ways.
func (in *RequestInput) hasOtherWay(v *op.View, r op.Request, judged []rules.Judged) bool {
	if verdict, _ := rules.Verdict(judged); verdict != rules.Deny || in.ObjectID == "" || len(in.ScopeIDs) > 0 {
		return false
	}

	r.Need = cmp.Or(rules.ActionOf(r.Action).Object, op.Admin)
	if !v.Authorizer.Decide(v.View, r).Allowed {
		return false
	}

	return in.Paths == nil || deniedPaths(v.View, r, *in.Paths) == ""
}

// mergeJudged adds the results of a further check. A rule matches if it does so in any check.
func mergeJudged(all, further []rules.Judged) []rules.Judged {
	for _, j := range further {
		i := slices.IndexFunc(all, func(x rules.Judged) bool { return x.RuleID == j.RuleID })
		if i < 0 {
			all = append(all, j)
		} else if (j.Matched || j.DependsOnData) && !all[i].Matched {
			all[i] = j
		}
	}

	slices.SortStableFunc(all, func(a, b rules.Judged) int {
		return cmp.Or(cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.RuleID, b.RuleID))
	})

	return all
}
