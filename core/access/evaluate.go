package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The queries about rules are declared here because they evaluate a request in the same way as
// access decisions.

// RequestInput describes a hypothetical request.
type RequestInput struct {
	PrincipalID   urn.ID    `json:"principal_id,omitempty" op:"id=principal" doc:"the principal that makes the request; yourself when absent"`
	Action        string    `json:"action" op:"required,min=1,max=64" doc:"an action of the audit trail, such as read, create, update, delete or projection"`
	ObjectID      urn.ID    `json:"object_id,omitempty" op:"id=obj" doc:"the object; its type is looked up"`
	ObjectType    string    `json:"object_type,omitempty" op:"compared=object_type,max=128" doc:"the type of an object that does not exist yet"`
	ScopeIDs      []urn.ID  `json:"scope_ids,omitempty" op:"max=20,id=scp|org" doc:"the scopes that give access to the object; when absent, those that the principal uses"`
	EnvironmentID urn.ID    `json:"environment_id,omitempty" op:"id=env" doc:"the environment named in the request"`
	ConnectorID   urn.ID    `json:"connector_id,omitempty" op:"id=con" doc:"the connector that makes the request"`
	Stage         string    `json:"stage,omitempty" op:"compared,max=64,schema=2" doc:"for the action stage_transition, the stage that the object is moved to"`
	Paths         *[]string `json:"paths,omitempty" op:"max=64,words,schema=3" doc:"for the actions create and update, the paths in the data that are set or changed, such as data.status"`
}

// Evaluation is the result of evaluating all rules for a request.
type Evaluation struct {
	Allowed       bool           `json:"allowed" doc:"whether the verdict is allow. Access rights are not considered; see access.check"`
	Verdict       string         `json:"verdict" doc:"deny, allow, or none if no rule matches"`
	Matching      []rules.Judged `json:"matching_rules" doc:"the matching rules, highest priority first"`
	Denying       []rules.Judged `json:"deny_rules" doc:"the matching rules that deny the request"`
	Allowing      []rules.Judged `json:"allow_rules" doc:"the matching rules that allow the request"`
	DependsOnData bool           `json:"depends_on_data,omitempty" doc:"true if a rule with the condition when can still deny the action, by the data of the write"`
}

// Explanation is an Evaluation with the reasons.
type Explanation struct {
	Allowed       bool           `json:"allowed" doc:"whether the verdict is allow. Access rights are not considered; see access.explain"`
	Verdict       string         `json:"verdict" doc:"deny, allow, or none if no rule matches"`
	Summary       string         `json:"summary" doc:"the verdict in one sentence"`
	Rules         []rules.Judged `json:"rules" doc:"all rules that apply to the request, including those that do not match"`
	DependsOnData bool           `json:"depends_on_data,omitempty" doc:"true if a rule with the condition when can still deny the action, by the data of the write"`
}

// Evaluate returns the rules that match a request and their combined verdict. It adds an audit
// entry.
var Evaluate = op.NewQuery(rules.Ops, op.Spec[RequestInput, Evaluation]{
	Name:     "evaluate",
	Schema:   3,
	Summary:  "Evaluate the rules for a request. The verdict is deny, allow or none.",
	Doc:      "You can always ask about yourself; only cluster administrators can ask about others. Access rights are not considered.",
	Route:    "POST /v1/rules/evaluate",
	Access:   op.Anyone("access_check"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ValidationFailed},
	Example:  RequestInput{Action: "update", ObjectType: "invoice"},
	Result:   Evaluation{Verdict: rules.Deny, Matching: exampleJudged, Denying: exampleJudged, Allowing: []rules.Judged{}},
	Validate: func(in *RequestInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in RequestInput) (Evaluation, error) {
	judged, err := in.judge(v)
	if err != nil {
		return Evaluation{}, err
	}

	out := Evaluation{Matching: []rules.Judged{}, Denying: []rules.Judged{}, Allowing: []rules.Judged{}}
	out.Verdict, _ = rules.Verdict(judged)
	out.Allowed = out.Verdict == rules.Allow
	out.DependsOnData = dependsOnData(judged)
	for _, j := range judged {
		switch {
		case !j.Matched:
			continue
		case j.Effect == rules.Deny:
			out.Denying = append(out.Denying, j)
		default:
			out.Allowing = append(out.Allowing, j)
		}
		out.Matching = append(out.Matching, j)
	}

	t := in.target()
	v.AuditRead(op.Record{
		Action: "access_check", Entity: t.Entity, TargetType: t.Entity, TargetID: t.ID,
		Metadata: []fault.Member{
			{Name: "principal_id", Value: string(in.about(v))}, {Name: "asked_action", Value: in.Action}, {Name: "verdict", Value: out.Verdict},
		},
	})
	return out, nil
})

// ExplainRules returns all rules that apply to a request, and why each of them matches or does not.
var ExplainRules = op.NewQuery(rules.Ops, op.Spec[RequestInput, Explanation]{
	Name:     "explain",
	Schema:   3,
	Summary:  "Explain for each rule that applies to a request why it matches or does not.",
	Doc:      "You can always ask about yourself; only cluster administrators can ask about others.",
	Route:    "POST /v1/rules/explain",
	Access:   op.Anyone("access_check"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ValidationFailed},
	Example:  RequestInput{Action: "update", ObjectType: "invoice"},
	Result:   Explanation{Verdict: rules.Deny, Summary: "denied by No services (" + string(exampleRule) + "), priority 0", Rules: exampleJudged},
	Validate: func(in *RequestInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in RequestInput) (Explanation, error) {
	judged, err := in.judge(v)
	if err != nil {
		return Explanation{}, err
	}
	verdict, summary := rules.Verdict(judged)

	return Explanation{
		Allowed: verdict == rules.Allow, Verdict: verdict, Summary: summary, Rules: judged,
		DependsOnData: dependsOnData(judged),
	}, nil
})

func (in *RequestInput) validate() *fault.Fault {
	if in.ObjectID != "" && in.ObjectType != "" {
		return fault.InvalidInput("/object_type", "one-of", "specify either object_id or object_type, but not both")
	}
	action, _ := rules.AuditActions(in.Action)
	return validatePaths(in.Paths, action == "create" || action == "update")
}

func (in *RequestInput) about(v *op.View) urn.ID {
	return cmp.Or(in.PrincipalID, v.Caller.ID)
}

// target returns the target for the audit entry of the query.
func (in *RequestInput) target() op.Target {
	switch {
	case in.ObjectID != "":
		return op.Object(in.ObjectID)
	case len(in.ScopeIDs) == 1:
		return op.Scope(in.ScopeIDs[0])
	}
	return op.Target{Entity: rules.Entity}
}

// judge evaluates the rules in the requested view, at its time. The right to ask is evaluated in
// the current state.
func (in *RequestInput) judge(v *op.View) ([]rules.Judged, error) {
	p, ok := identity.Find(v, in.about(v))
	if in.about(v) != v.Caller.ID && !v.Caller.Holds(op.Administer) {
		return nil, fault.New(fault.PermissionDenied, "only cluster administrators can evaluate rules for other principals")
	}

	if !ok {
		return nil, op.NotFound()
	}

	if !in.known(v) {
		if in.isPublicRead(v) { // no rule denies it, and the public may not see the others
			return []rules.Judged{}, nil
		}

		return nil, op.NotFound()
	}

	if why := rules.UnknownAction(v, in.Action); why != "" {
		return nil, fault.InvalidAs("/action", "unknown-action", why)
	}

	r := op.Request{
		Principal: p.ID, Agent: v.Caller.AgentOf(p.ID), Time: v.At, Past: v.Past(),
		Environment: in.EnvironmentID, Stage: in.Stage,
	}

	return append([]rules.Judged{}, in.judgeSteps(v, p, r)...), nil
}

// isPublicRead reports whether the input asks about a read that public access allows the caller.
func (in *RequestInput) isPublicRead(v *op.View) bool {
	if in.Action != "read" || in.ObjectID == "" || len(in.ScopeIDs) > 0 || v.Past() {
		return false
	}

	return v.WithPublicIn(op.AnyScope).Decide("read", op.Read, op.Object(in.ObjectID)).Allowed
}

func (in *RequestInput) asTarget() op.Target {
	if in.ObjectID != "" {
		return op.Object(in.ObjectID)
	}
	return op.NewObject(in.ObjectType)
}

// known reports whether the caller may know that the named objects and scopes exist: it can see
// them, or only a rule prevents that. Administrators may ask about everything that exists.
func (in *RequestInput) known(v *op.View) bool {
	about := func(t op.Target, exists bool) bool {
		if v.Caller.Holds(op.Administer) {
			return exists && v.InOrg(t)
		}
		d := v.Decide("read", op.Read, t)
		return d.Visible || d.DeniedBy != ""
	}
	if in.ObjectID != "" {
		if _, ok := objects.Find(v, in.ObjectID); !about(op.Object(in.ObjectID), ok) {
			return false
		}
	}
	return !slices.ContainsFunc(in.ScopeIDs, func(id urn.ID) bool {
		_, ok := tenancy.Find(v, id)
		return !about(op.Scope(id), ok)
	})
}

// ruleQuestion is the part of a hypothetical request that op.Request lacks.
type ruleQuestion struct {
	connector urn.ID
	// scopes give access to the target; if empty, evaluateRules determines them.
	scopes []urn.ID
	paths  *[]string
	// on and inOrg are as in rules.Situation.
	on    rules.Subject
	inOrg bool
}

// evaluateRules evaluates the rules for a request of a principal.
func evaluateRules(v *op.View, p *identity.Principal, r op.Request, question ruleQuestion) []rules.Judged {
	j := &evaluator{view: v, at: r.Time, principal: p, agent: r.Agent, environment: r.Environment}
	q := j.ruleRequest(&r)
	q.Connector = cmp.Or(question.connector, q.Connector)

	scopes := question.scopes
	if len(scopes) == 0 {
		scopes = scopesIn(withoutHiddenMembers(accessReasons(v, p, r), r.HiddenScopes), r.Target)
	}

	withRoles := func(id urn.ID) rules.ScopeRoles { return rules.ScopeRoles{Scope: id, Roles: j.roles(id)} }
	s := rules.Situation{
		Scopes: slicesx.Map(scopes, withRoles), Paths: optional.Or(question.paths, nil),
		On: question.on, InOrg: question.inOrg,
		IsMember: (&memberships{view: v, at: r.Time, principal: p.ID}).has,
	}

	s.Paths = redaction.CoveredTexts(contract.RenamedFields(v, q.ObjectType), s.Paths)

	if len(question.scopes) == 0 && r.Action == "read" && r.Target.ID != "" {
		for _, way := range j.publicReasons(&r) {
			s.Scopes = append(s.Scopes, rules.ScopeRoles{Scope: way.ScopeID, Roles: []string{way.Role}})
		}
	}

	org := orgOfRequest(v, r)
	if r.Target.ID == "" && len(scopes) > 0 && question.on&^rules.OnNewObject != 0 {
		org, _ = tenancy.OrgOf(v, scopes[0])
	}

	if org != "" {
		s.Org = withRoles(org)
	}

	s.OnData = rulesOnDataIn(v, r, org, question)

	return rules.EvaluateAll(v, q, s)
}

// orgOfRequest returns the organization of the target of a request, or of the object that it would create; empty if
// there is none.
func orgOfRequest(v *op.View, r op.Request) urn.ID {
	if r.Target.ID != "" {
		return tenancy.OrgOfTarget(v, r.Target)
	}

	if outgoing, isConnector := tenancy.OutgoingOf(v, r.Principal); isConnector {
		return outgoing.ParentID
	}

	org, _ := v.Authorizer.OrgOfNew(v.View, r.Principal, v.OrgID(), r.Time) // after a fault, no object would be created
	return org
}

// scopesIn returns the scopes in the reasons for access, and the target if it is a scope.
func scopesIn(why []op.Reason, target op.Target) []urn.ID {
	var scopes []urn.ID
	add := func(id urn.ID) {
		if id != "" && !slices.Contains(scopes, id) {
			scopes = append(scopes, id)
		}
	}
	if target.Entity == op.EntityScope {
		add(target.ID)
	}
	for i := range why {
		add(why[i].ScopeID)
		add(why[i].FromScopeID)
	}
	return scopes
}

const exampleRule urn.ID = "rul_01890a5d0c1e7000a000000000000008"

var exampleJudged = []rules.Judged{{
	RuleID: exampleRule, Name: "No services", Type: "access", Version: 1, Effect: rules.Deny,
	TargetType: rules.TargetObjectType, TargetID: "invoice", Matched: true, Reason: "all conditions hold",
	Conditions: []rules.Compare{{Key: "action", Matched: true, Expected: []string{"delete", "update"}, Actual: []string{"update"}}},
}}
