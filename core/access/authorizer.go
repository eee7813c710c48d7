// Package access implements the access decision: which principal may perform which action on which
// target. The decision is a pure function of the rows of one revision and a time. It is used to
// apply commands, for queries and lists, and for questions about the past.
package access

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Ops contains the queries about access rights.
var Ops = &op.Set{Noun: "access", Group: "Access", Short: "Check and explain access decisions", Doc: "Access answers who may do what, and why, at any revision."}

// Authorizer implements op.Authorizer. Access comes from ownership, memberships, the scope
// hierarchy, tuples and public scopes; rules that deny it always take precedence.
type Authorizer struct{}

// decisionKey is a request without its time, used as a cache key.
type decisionKey op.Request

// Decide implements op.Authorizer. Decisions are cached until a row that they depend on changes.
func (Authorizer) Decide(v state.View, r op.Request) op.Decision {
	if state.InCommand(v) {
		return decideCharged(v, r)
	}
	if r.AllData { // a walk over all objects would displace the decisions of everyone else
		return decide(v, r)
	}
	q := decisionKey(r)
	q.Time = 0
	return state.Memoize(v, q, func(v state.View) op.Decision { return decide(v, r) })
}

// decisionWork is the price of a decision without the groups, memberships, shares, tuples and rules that it visits.
const decisionWork = 2 * state.RecordWork

// decideCharged decides for a command. Its budget is charged the same for a hidden target as for a missing one.
func decideCharged(v state.View, r op.Request) (d op.Decision) {
	state.Charge(v, decisionWork)
	state.ChargeIfVisible(v, func() bool {
		d = decide(v, r)
		return d.Visible
	})
	return d
}

func decide(v state.View, r op.Request) op.Decision {
	p, ok := findPrincipal(v, r.Principal)
	if !ok || p.Lifecycle != identity.Active {
		return op.Decision{}
	}
	if !inOrg(v, r.Target, r.OrgID) {
		return op.Decision{}
	}

	if r.AllData {
		r.PublicIn = ""
	}

	r.Need = neededLevel(v, &r)
	j := newEvaluator(v, p, r.Agent, r.Time, r.Environment)
	if r.Target.Entity == entityBranch {
		return j.decideBranch(&r)
	}

	d := j.withPublic(&r, j.decide(&r, j.reasons(r)))
	d = j.withPublicShare(&r, d)
	switch {
	case d.Visible && passesOnFile(v, &r):
		d.Allowed, d.File = false, true
	case (d.Allowed || d.Offered) && leavesEnvironment(v, &r):
		d.Allowed, d.Confined = false, true
	case d.Allowed && isFrozen(v, &r):
		d.Allowed, d.Frozen = false, true
	case d.Allowed && changesPublished(v, &r):
		d.Allowed, d.Published = false, true
	case d.Allowed:
		d.Refusal = agentRefusal(v, &r)
		d.Allowed = d.Refusal == nil
	case d.Visible:
		d.Imported, d.InEnvironment = importOf(v, &r), r.Need == op.Own && hasHome(v, r.Target)
		if d.InEnvironment && state.OrZero(objects.Find(v, r.Target.ID)).IsDraft() {
			d.Refusal = objects.IsDraftError()
		}
		if d.Imported != nil && asksToRoute(v, &r) {
			refuseRouting(v, &d)
		}
	}
	return d
}

// DeniedByRule implements op.Authorizer.
func (Authorizer) DeniedByRule(v state.View, r op.Request) (rule urn.ID, denied bool) {
	denials := rules.LoadDenials(v)
	if denials == nil || (r.Effect && !feature.Effects.Enabled(v)) {
		return "", false
	}
	state.Charge(v, decisionWork)
	p, ok := findPrincipal(v, r.Principal)
	if !ok {
		return "", false
	}
	j := &evaluator{view: v, at: r.Time, principal: p, agent: r.Agent, environment: r.Environment}
	j.use(denials)
	q := j.ruleRequest(&r)
	rule, denied = j.deniedByRule(&q, r.Target)
	if denied || !r.Effect {
		return rule, denied
	}
	return j.deniedInScopes(&q, r)
}

// accessReasons returns all reasons for access to the target.
func accessReasons(v state.View, p *identity.Principal, r op.Request) []op.Reason {
	if p.IsConnector() {
		return connectorReasons(v, r)
	}
	switch r.Target.Entity {
	case op.EntityObject:
		return objectReasons(v, r, nil)
	case op.EntityScope:
		return append(append(scopeReasons(v, r), hostReasons(v, p, r)...), adminReasons(v, p, r)...)
	case tenancy.EntityMembership:
		return membershipReasons(v, p, r)
	case op.EntityPrincipal:
		return principalReasons(v, p, r, nil)
	case relation.EntityRelationship:
		return relationshipReasons(v, p, r)
	case op.EntityCredential:
		return credentialReasons(v, p, r)
	}
	return nil
}

// adminReasons returns the access of cluster administrators: read access to everything except the
// content of objects, and the level owner on the scopes of the cluster's plugins.
func adminReasons(v state.View, p *identity.Principal, r op.Request) []op.Reason {
	if !p.Holds(v, r.Time, op.Administer) {
		return nil
	}
	if r.Target.Entity == op.EntityScope {
		if h, ok := tenancy.Find(v, r.Target.ID); ok && h.Kind == tenancy.KindPlugin && h.ParentID == "" {
			return []op.Reason{{Via: op.ViaPermission, Level: op.Own}}
		}
	}
	return []op.Reason{{Via: op.ViaPermission, Level: op.Read}}
}
