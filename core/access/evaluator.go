package access

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// evaluator makes access decisions for one principal, in one view at one time. It caches the rules,
// so one evaluator serves a whole list.
type evaluator struct {
	view        state.View
	at          state.Time
	principal   *identity.Principal
	agent       urn.ID
	environment urn.ID
	denials     *rules.Denials
	// knownRoles has the results of distinctRoles.
	knownRoles map[urn.ID][]string
	// These have the results about offers: the organizations of scopes, the states of grants, and the organizations that are only offered.
	orgs              map[urn.ID]urn.ID
	accepted, refused map[consent.Grant]bool
	offeredOrgs       map[urn.ID]bool
}

// newEvaluator returns the evaluator for a principal, or for an agent of it if agent is not empty.
func newEvaluator(v state.View, p *identity.Principal, agent urn.ID, at state.Time, environment urn.ID) *evaluator {
	if agent != "" {
		p = p.WithoutPermissions()
	}
	j := &evaluator{view: v, at: at, principal: p, agent: agent, environment: environment}
	j.use(rules.LoadDenials(v))
	return j
}

// use sets the rules that deny, which may be nil.
func (j *evaluator) use(denials *rules.Denials) {
	j.denials = denials
	if denials != nil {
		denials.IsMember = (&memberships{view: j.view, at: j.at, principal: j.principal.ID}).has
	}
}

// reasons returns the reasons for access that the request asks for, without the public ones.
func (j *evaluator) reasons(r op.Request) []op.Reason {
	if isAudience(j.principal.ID) {
		return nil
	}
	if !r.Brief || r.Explain || j.principal.IsConnector() {
		return accessReasons(j.view, j.principal, r)
	}
	// The hierarchy and common scopes grant at most read access, so they add nothing for a principal that has it.
	enough := func(why []op.Reason) bool {
		d := j.decide(&r, slices.Clone(why))
		return d.Level >= op.Read && d.Visible && d.DeniedBy == "" &&
			slices.ContainsFunc(why, func(way op.Reason) bool { return way.Via != op.ViaPermission })
	}
	switch r.Target.Entity {
	case op.EntityObject:
		return objectReasons(j.view, r, enough)
	case op.EntityPrincipal:
		return principalReasons(j.view, j.principal, r, enough)
	}
	return accessReasons(j.view, j.principal, r)
}

// applyRules combines the reasons for access and applies the rules, which can only reduce it.
func (j *evaluator) applyRules(r *op.Request, why []op.Reason) op.Decision {
	granted := highest(why)
	d := op.Decision{Reasons: why, Level: granted, Visible: granted >= op.Read, Allowed: granted >= max(r.Need, op.Read)}
	if j.denials == nil || granted == op.None {
		return d
	}
	would := d.Allowed
	q := j.ruleRequest(r)
	ways := slices.Clone(why)
	rule, denied := j.denyThroughScopes(&q, why)
	d.Level = highest(why)
	if d.Level < max(r.Need, op.Read) {
		d.Allowed = false
	} else {
		rule = ""
	}
	if always, as := j.deniedByRule(&q, r.Target); as {
		rule, denied = always, true
		d.Level, d.Allowed = op.None, false
	}
	if !denied && (d.Allowed || r.Action == "read") {
		return d
	}
	if would && !d.Allowed {
		d.DeniedBy = rule
	}
	d.Visible = d.Allowed || granted == op.Own || j.canRead(q, r.Target, ways)
	return d
}

// canRead reports whether the principal can read the target. The owner of an entity always knows
// that it exists, and learns which rule denies access.
func (j *evaluator) canRead(q rules.Request, target op.Target, ways []op.Reason) bool {
	q.Action = "read"
	j.denyThroughScopes(&q, ways)
	_, denied := j.deniedByRule(&q, target)
	return !denied && highest(ways) >= op.Read
}

// ruleRequest converts a request to the form that rules evaluate.
func (j *evaluator) ruleRequest(r *op.Request) rules.Request {
	q := rules.Request{Action: r.Action, Principal: j.principal.ID, PrincipalKind: j.principal.Kind, Agent: j.agent, Environment: j.environment, Connector: j.principal.ConnectorID}
	if q.Action == RollbackContent {
		q.Action = "rollback"
	}

	q.Object, q.Stage, q.Effect = r.Moved, r.Stage, r.Effect
	q.Time, q.HiddenScopes = j.at, r.HiddenScopes
	if r.Target.Entity == op.EntityObject {
		q.Object = r.Target.ID
	}

	h := &objects.Header{Type: r.Target.Type, HomeID: r.Target.HomeID}
	if q.Object != "" && (h.Type == "" || r.Moved != "") {
		if stored, ok := objects.Find(j.view, q.Object); ok {
			h = stored
		}
	}

	if parent, ok := objects.Find(j.view, h.ParentID); ok {
		q.Parent, q.ParentType = parent.ID, parent.Type
	}

	q.ObjectType, q.Home = h.Type, h.EnvironmentID()
	if j.denials.NeedOrg() {
		q.Org = orgOfTarget(j.view, r.Target)
	}

	if r.Target.File {
		q.ObjectType = objects.FileType
		if q.Action != "create" { // the parent exists already
			q.Parent, q.ParentType = h.ID, h.Type
		}
	}

	return q
}

// orgOfTarget returns the organization of an object, a scope or a membership; empty if it has none.
func orgOfTarget(v state.View, t op.Target) urn.ID {
	switch {
	case t.OrgID != "":
		return t.OrgID
	case t.Entity == tenancy.EntityMembership:
		t = op.Scope(state.OrZero(tenancy.FindMembership(v, t.ID)).ScopeID)
	case t.ID == "":
		t = op.Scope(t.HomeID)
	}

	return tenancy.OrgOfTarget(v, t)
}

// deniedByRule reports whether a rule denies the request regardless of the reason for access: a
// rule on the principal, the object, its type, the environment, all of the organization or, if the target is a scope,
// on that scope.
func (j *evaluator) deniedByRule(q *rules.Request, target op.Target) (rule urn.ID, denied bool) {
	if rule, denied := j.denials.Denies(q); denied {
		return rule, true
	}
	if rule, denied := j.denials.DeniesInAllOf(q, j.distinctRoles); denied {
		return rule, true
	}
	if target.Entity != op.EntityScope || target.ID == "" {
		return "", false
	}
	return j.denials.DeniesThrough(q, target.ID, j.distinctRoles)
}

// denyThroughScopes removes the reasons that depend on a scope for which a rule denies the request:
// the scope of the membership, or the one that the object is shared into. It returns the first such
// rule.
func (j *evaluator) denyThroughScopes(q *rules.Request, why []op.Reason) (first urn.ID, denied bool) {
	for i := range why {
		way := &why[i]
		if way.Level == op.None {
			continue
		}
		through := *q
		through.Group, through.Public = way.GroupID, isPublic(*way)
		for n, scope := range [...]urn.ID{way.ScopeID, way.FromScopeID} {
			if scope == "" && (n > 0 || way.GroupID == "") || way.DeniedBy != "" { // the tuple of a group has no scope
				continue
			}
			if rule, closed := j.denials.DeniesThrough(&through, scope, j.rolesOn(way)); closed {
				way.Level, way.Cut, way.DeniedBy = op.None, cutRule, rule
				if !denied {
					first, denied = rule, true
				}
			}
		}
	}
	return first, denied
}

// roles returns the roles of the principal and its groups in a scope.
func (j *evaluator) roles(scope urn.ID) []string {
	s := reachability{view: j.view, at: j.at, scopes: map[urn.ID]*tenancy.Header{}}
	chain := s.chain(scope)
	var roles []string
	subject := tenancy.SubjectOf(j.view, j.principal.ID)
	for _, m := range subject.Held(j.view, scope) {
		if len(chain) > 0 && endedReason(m.Membership, j.at) == "" && s.endedInOrg(&m, chain[0], chain[len(chain)-1]) == "" {
			roles = append(roles, string(m.Role))
		}
	}
	return roles
}

// distinctRoles is roles without duplicates. It reads each scope once, although each of its memberships is a reason that asks for it.
func (j *evaluator) distinctRoles(scope urn.ID) []string {
	return remember(&j.knownRoles, scope, func() []string { return slicesx.SortUnique(j.roles(scope)) })
}

// rolesOn returns the function by which rules get the roles for one way of access. The public is a viewer, whatever roles it has as a member.
func (j *evaluator) rolesOn(way *op.Reason) func(scope urn.ID) []string {
	if isPublic(*way) {
		return func(urn.ID) []string { return []string{string(tenancy.Viewer)} }
	}
	return j.distinctRoles
}

func highest(why []op.Reason) op.Level {
	level := op.None
	for i := range why {
		level = max(level, why[i].Level)
	}
	return level
}
