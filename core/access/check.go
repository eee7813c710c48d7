package access

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Verdict is the answer to a Question.
type Verdict struct {
	Allowed       bool        `json:"allowed" doc:"whether the action is allowed"`
	Level         op.Level    `json:"level" doc:"the principal's level on the target: none, read, write, admin or owner"`
	Why           []op.Reason `json:"why" doc:"the reasons for the access"`
	DeniedBy      *urn.ID     `json:"denied_by" doc:"the rule that denies the action; null if none does"`
	DependsOnData bool        `json:"depends_on_data,omitempty" doc:"true if a rule with the condition when can still deny the action, by the data of the write"`
	Partial       bool        `json:"partial,omitempty" doc:"true if the answer omits access by a grant or by inherit that you may not review"`
}

// Check answers whether a principal may perform an action. In a query about the past, it uses the
// rights and the time of that revision.
var Check = op.NewQuery(Ops, op.Spec[Question, Verdict]{
	Name:     "check",
	Schema:   3,
	Summary:  "Check whether a principal may perform an action on an object or a scope.",
	Doc:      "You can always ask about yourself. Asking about others requires cluster administrator rights, the permission audit.read, or the admin level on the target; auditors of its organization can ask too, and owners about objects.",
	Route:    "POST /v1/access/check",
	Aliases:  []string{"POST /v1/authz/check"},
	Access:   op.Publicly(op.ImpliedBy(op.Anyone("access_check"), keyCanPerform), Question.publicRead),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ValidationFailed},
	Example:  Question{Action: "read", ObjectID: sample.Object},
	Result:   exampleVerdict,
	Validate: func(in *Question) *fault.Fault { return in.validate() },
	Options:  []op.Option{op.OnRecords(checkReviewable, urn.PrefixObject, urn.PrefixScope, urn.PrefixOrg)},
}, func(v *op.View, in Question) (Verdict, error) {
	verdict, err := answer(v, in, false)
	if !v.Caller.PermitsQuery("access", "check") {
		verdict.Why = []op.Reason{} // the key may not read memberships
	}
	return verdict, err
})

// objectVerbs are the operations on objects that perform an action.
var objectVerbs = map[string][]string{
	"read":               {"get"},
	"list":               {"list"},
	"write":              {"update", "patch", "modify", "upsert"},
	"update":             {"update", "patch", "modify", "upsert"},
	"delete":             {"delete"},
	"restore":            {"restore"},
	"ownership_transfer": {"transfer"},
}

// keyCanPerform reports whether a question is about the caller, and about an action on an object that the permission scopes of its key
// include. So an application that asks before it acts never hears yes for a write with a key that only reads.
func keyCanPerform(v *op.View, q Question) bool {
	verbs, known := objectVerbs[q.Action]
	return q.Admit == identity.AdmitObjects && known && q.ObjectID != "" && q.about(v) == v.Caller.ID && v.PermitsSome("object", verbs...)
}

// Account is a Verdict with all evaluated rules.
type Account struct {
	Verdict
	Rules []rules.Judged `json:"rules" doc:"all access rules that were evaluated, including those that do not match"`
}

// Explain answers like Check, but includes the paths that do not grant access, with the reason, and
// all rules that were evaluated.
var Explain = op.NewQuery(Ops, op.Spec[Question, Account]{
	Name:     "explain",
	Schema:   3,
	Summary:  "Explain a principal's access: all possible reasons for it, and their restrictions.",
	Route:    "POST /v1/access/explain",
	Aliases:  []string{"POST /v1/authz/explain"},
	Access:   op.Anyone("access_check"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ValidationFailed},
	Example:  Question{Action: "read", ObjectID: sample.Object},
	Result:   Account{exampleVerdict, []rules.Judged{}},
	Validate: func(in *Question) *fault.Fault { return in.validate() },
}, func(v *op.View, in Question) (Account, error) {
	verdict, err := answer(v, in, true)
	out := Account{verdict, []rules.Judged{}}
	if err != nil || !v.InOrg(in.target()) || verdict.DeniedBy == nil && in.about(v) == v.Caller.ID && !maySeeDenied(v, in) {
		return out, err
	}
	if p, ok := identity.Find(v, in.about(v)); ok {
		r := in.request(v)
		r.HiddenScopes = in.hiddenScopes(v)
		in.conceal(v, v.View, &r)
		out.Rules = evaluateRules(v, p, r, ruleQuestion{paths: in.Paths, on: rules.AnySubject})
	}
	return out, nil
})

// answer evaluates the question in the requested view. The right to ask is evaluated in the current
// state. For a target that the caller cannot see, it returns the same answer as for one that does
// not exist.
func answer(v *op.View, in Question, closed bool) (Verdict, error) {
	other := in.about(v) != v.Caller.ID
	if err := in.Authorize(v); err != nil {
		return Verdict{}, err
	}

	r := in.request(v)
	r.PublicIn, r.HiddenScopes = v.PublicIn, in.hiddenScopes(v)
	if other || closed && !v.Past() {
		r.PublicIn = op.AnyScope
	}

	partial := in.conceal(v, v.View, &r)
	r.Explain = closed && (other || maySeeDenied(v, in))
	d := v.Authorizer.Decide(v.View, r)
	if d.Allowed && in.Paths != nil {
		d.DeniedBy = deniedPaths(v.View, r, *in.Paths)
		d.Allowed = d.DeniedBy == ""
	}

	if d.Allowed && in.Action == "list" && in.ObjectID != "" { // the list itself is a call without a target
		call := r
		call.Action = in.Action
		call.Target = op.Target{}
		d.DeniedBy, _ = v.Authorizer.DeniedByRule(v.View, call)
		d.Allowed = d.DeniedBy == ""
	}

	if d.Allowed && in.isRefusedAsFrozen(v) {
		d.Allowed = false
	}

	if other {
		traceCheck(v, r.Principal, in, d)
	}

	out := verdict(d)
	out.Why = in.withoutMaskedTarget(v, v.View, out.Why)
	out.Partial = partial
	out.DependsOnData = d.Allowed && DependsOnData(v.View, r, in.Paths)

	return out, nil
}

// scopeChanges are the actions on a scope whose calls a frozen organization refuses. For the removal of a member, the
// action is revoke.
var scopeChanges = []string{
	"write", "update", "share", "projection", "membership_change", "scope_create", "scope_modify", "rule_change",
}

// isRefusedAsFrozen reports whether the pipeline would refuse the action on a scope after the access decision. For an
// object, that decision includes the freeze.
func (q *Question) isRefusedAsFrozen(v *op.View) bool {
	if !slices.Contains(scopeChanges, q.Action) || !tenancy.InFrozenOrg(v, op.Scope(q.ScopeID)) {
		return false
	}

	if p, ok := identity.Find(v, q.about(v)); ok && q.Action == "rule_change" && p.Holds(v, v.At, op.Administer) {
		return false // the operator is exempt
	}

	return feature.FreezeStage.Enabled(v.View)
}

func (q Question) publicRead() op.PublicRead {
	if q.ObjectID == "" {
		return op.PublicRead{}
	}
	return op.PublicObject(q.ObjectID)
}

func (q *Question) about(v *op.View) urn.ID {
	return cmp.Or(q.PrincipalID, v.Caller.ID)
}

// hiddenScopes returns op.Request.HiddenScopes for the question. A principal knows its own memberships.
func (q *Question) hiddenScopes(v *op.View) op.ScopeSet {
	if q.about(v) == v.Caller.ID {
		return ""
	}
	return HiddenScopes(v, q.ObjectID)
}

// request returns the access request for the question, at the time of the view.
func (q *Question) request(v *op.View) op.Request {
	r := op.Request{
		Principal: q.about(v), Action: q.action(), Target: q.target(), Need: q.need(), Time: v.At, Past: v.Past(), Environment: v.Environment(),
	}
	r.Agent, r.Blocks = v.Caller.AgentOf(r.Principal), r.Principal == v.Caller.ID
	if !v.InOrg(r.Target) { // an object that was adopted keeps its past
		r.OrgID = v.OrgID()
	}
	return r
}

// mayAskAboutOthers reports whether the caller may ask about all principals.
func mayAskAboutOthers(v *op.View) bool {
	return v.Caller.Holds(op.Administer) || v.Caller.Holds(op.ReadAudit)
}

// maySeeDenied reports whether the caller may see the paths that do not grant it access. This
// requires read access to the target; otherwise they would reveal that it exists.
func maySeeDenied(v *op.View, in Question) bool {
	return mayAskAboutOthers(v) || v.RequireLevel("access_check", op.Read, in.target()) == nil
}

func traceCheck(v *op.View, about urn.ID, in Question, d op.Decision) {
	t := in.target()
	v.AuditRead(op.Record{
		Action: "access_check", Entity: t.Entity, TargetType: t.Entity, TargetID: t.ID, ScopeID: in.ScopeID,
		Metadata: []fault.Member{
			{Name: "principal_id", Value: string(about)},
			{Name: "asked_action", Value: in.Action},
			{Name: "allowed", Value: d.Allowed},
			{Name: "level", Value: d.Level.String()},
			{Name: "as_of", Value: strconv.FormatUint(v.Revision(), 10)},
		},
	})
}

var exampleVerdict = Verdict{
	Allowed: true, Level: op.Read,
	Why: []op.Reason{{Via: op.ViaMembership, ScopeID: sample.Scope, Role: "viewer", Level: op.Read}},
}
