package guards_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// pairTarget is a kind of target, with the further fields of a rule that is bound to it.
type pairTarget struct {
	id, fields string
	placement  rules.Placement
}

const (
	wholeOrg  = `,"reach":"organization"`
	callsOnly = `,"effects":false`
)

func onOrg(p rules.Placement) rules.Placement {
	p.TargetType = rules.TargetScope
	p.ScopeKind = tenancy.KindOrg

	return p
}

var pairTargets = []pairTarget{
	{"$ACTOR", "", rules.Placement{TargetType: rules.TargetPrincipal}},
	{"note", "", rules.Placement{TargetType: rules.TargetObjectType}},
	{"secret", "", rules.Placement{TargetType: rules.TargetObjectType, IsSecret: true}},
	{"$note", "", rules.Placement{TargetType: rules.TargetObject}},
	{"$env", "", rules.Placement{TargetType: rules.TargetEnvironment}},
	{"$con", "", rules.Placement{TargetType: rules.TargetConnector}},
	{"$team", "", rules.Placement{TargetType: rules.TargetScope}},
	{"$env_scope", "", rules.Placement{TargetType: rules.TargetScope, ScopeKind: tenancy.KindEnvironment}},
	{"$org", "", onOrg(rules.Placement{})},
	{"$org", callsOnly, onOrg(rules.Placement{CallsOnly: true})},
	{"$org", wholeOrg, onOrg(rules.Placement{WholeOrg: true})},
	{"$org", wholeOrg + callsOnly, onOrg(rules.Placement{WholeOrg: true, CallsOnly: true})},
}

// pairCondition is a condition that a rule has besides its action.
type pairCondition struct {
	name, value string
	// isNarrow is set if the value leaves out some calls. Such a rule may deny less than the table states.
	isNarrow bool
}

var pairConditions = []pairCondition{
	{},
	{name: "paths", value: `["data.n","data.metadata.n"]`},
	{name: "paths", value: `"data.other"`, isNarrow: true},
	{name: "stage", value: `"draft"`},
	{name: "stage", value: `"final"`, isNarrow: true},
	{name: "object_type", value: `["note","secret","weir.file"]`},
	{name: "role", value: `["owner","admin","member","editor","viewer"]`},
	{name: "role", value: `"admin"`, isNarrow: true},
	{name: "scope_id", value: `["$org","$team","$env_scope","$outgoing"]`},
	{name: "scope_id", value: `"$team"`, isNarrow: true},
}

// conditionsFor returns the conditions that are tested with an action. In the small size, only the actions that paths
// or stage can match get further conditions.
func conditionsFor(action string) []pairCondition {
	writes := action == "create" || action == "update"

	return slices.DeleteFunc(slices.Clone(pairConditions), func(c pairCondition) bool {
		switch {
		case c.name == "paths":
			return !writes // rule.create refuses the others
		case c.name == "", c.name == "stage" && action == "stage_transition":
			return false
		}

		return size.Of(true, false)
	})
}

// pairRule is a rule that denies an action.
type pairRule struct {
	action    string
	target    pairTarget
	condition pairCondition
}

func rulesAgainst(action string) (all []pairRule) {
	for _, target := range pairTargets {
		for _, condition := range conditionsFor(action) {
			all = append(all, pairRule{action, target, condition})
		}
	}

	return all
}

// String returns the fields of the rule for rule.create.
func (r pairRule) String() string {
	conditions := fmt.Sprintf(`"action":%q`, r.action)
	if r.condition.name != "" {
		conditions += fmt.Sprintf(`,%q:%s`, r.condition.name, r.condition.value)
	}

	return fmt.Sprintf(`"conditions":{%s},"targets":[{"target_type":%q,"target_id":%q}]%s`,
		conditions, r.target.placement.TargetType, r.target.id, r.target.fields)
}

func (r pairRule) placement() rules.Placement {
	p := r.target.placement
	p.ByPaths = r.condition.name == "paths"
	p.ByStage = r.condition.name == "stage"
	p.ByType = r.condition.name == "object_type"
	p.ByRole = r.condition.name == "role"
	p.ByScope = p.ByRole || r.condition.name == "scope_id"

	return p
}

// For each action of the table, each kind of target and each kind of condition, rule.evaluate, rule.explain and
// access.check predict the real calls. The table has a pair as enforced if and only if such a rule denies one of them.
func TestEvaluateAgreesWithCalls(t *testing.T) {
	t.Parallel()
	for _, a := range rules.Actions() {
		if a.IsGeneralTerm() {
			continue
		}

		t.Run(a.Name, func(t *testing.T) {
			t.Parallel()
			if len(pairCalls[a.Name]) == 0 {
				t.Fatalf("pairCalls has no call with the action %s; add one", a.Name)
			}

			isExcepted := func(c pairCall) bool { return c.isExcepted }
			if got := slices.ContainsFunc(pairCalls[a.Name], isExcepted); got != (a.Except != "") {
				t.Errorf("pairCalls has an excepted call: %t, but the exception of the table is %q", got, a.Except)
			}

			observed := map[pairRule]rules.Coverage{}
			for _, c := range pairCalls[a.Name] {
				for caller := range strings.FieldsSeq(c.callers) {
					for _, r := range c.denyingRules(t, caller, rulesAgainst(a.Name)) {
						observed[r] = max(observed[r], c.coverage())
					}
				}
			}

			for _, r := range rulesAgainst(a.Name) {
				compareWithTable(t, r, observed[r])
			}
		})
	}
}

var coverageNames = [...]string{
	rules.NoCalls: "no call", rules.FurtherCalls: "only further calls", rules.MeantCalls: "the calls of the action",
}

func compareWithTable(t *testing.T, r pairRule, got rules.Coverage) {
	t.Helper()
	a := rules.ActionOf(r.action)
	p := r.placement()
	want := a.Coverage(p)

	// On an object or an environment, only the creation of its files or its objects can be meant.
	onEnv := p.ScopeKind == tenancy.KindEnvironment
	if r.action == "create" && got == rules.FurtherCalls && (onEnv || p.TargetType == rules.TargetObject) {
		got = rules.MeantCalls
	}

	// For the other actions, the scope of an environment counts like team.
	mayDenyLess := r.condition.isNarrow || (onEnv && a.On&(rules.OnEnv|rules.OnNewObject) == 0)
	if got > want || (got < want && !mayDenyLess) {
		t.Errorf("a rule with %s denies %s, but by the table %s", r, coverageNames[got], coverageNames[want])
	}
}

// denyingRules returns the rules that deny the call, and compares that with the answers of the queries.
//
// A call that succeeds changes the store. So it is made only once for all rules that the queries expect to let it pass.
func (c pairCall) denyingRules(t *testing.T, caller string, all []pairRule) (denying []pairRule) {
	t.Helper()
	s := c.prepare(t, caller)

	var passing []pairRule
	for _, r := range all {
		s.create(r)
		switch {
		case !s.predictsDenial(r):
			passing = append(passing, r)
		case s.call() != "":
			denying = append(denying, r)
		default:
			t.Errorf("%s: the call succeeds with %s, but rule.evaluate denies it", s, r)
			s = c.prepare(t, caller)

			continue
		}

		s.play(`root rule.archive {"id":"$rule"}`)
	}

	if s.call(passing...) == "" {
		return denying
	}

	if problem := c.prepare(t, caller).call(); problem != "" {
		t.Fatalf("%s: the call fails without a rule: %s", s, problem)
	}

	for _, r := range passing {
		if problem := c.prepare(t, caller).call(r); problem != "" {
			t.Errorf("%s: rule.evaluate does not deny the call with %s, but it fails: %.200s", s, r, problem)
			denying = append(denying, r)
		}
	}

	return denying
}

// pairStore is a store that is ready for one call by one caller.
type pairStore struct {
	*story.Store
	pairCall
	t      *testing.T
	caller string
}

func (c pairCall) prepare(t *testing.T, caller string) *pairStore {
	t.Helper()
	s := &pairStore{Store: story.New(t, testkit.Bare(t, memdb.New())), pairCall: c, t: t, caller: caller}
	addPartner(t, s.Store)
	s.play(pairWorld)

	s.Names["scope"] = s.Names["team"]
	if caller == "ada" {
		s.Names["scope"] = s.Names["org"]
		s.play(`una membership.change_role {"id":"$of_otto","new_role":"admin"}`)
	}

	s.play(sharedNote)
	s.play(c.before)
	if c.isAnonymous {
		s.Callers[caller] = s.Solo
	}

	return s
}

func (s *pairStore) String() string {
	operation, _, _ := strings.Cut(s.line, " ")

	return operation + " as " + s.caller
}

func (s *pairStore) play(script string) []byte {
	s.t.Helper()

	return s.Play(strings.ReplaceAll(script, "ACTOR", s.caller))
}

// create creates a rule, and compares its findings with the table.
func (s *pairStore) create(r pairRule) {
	s.t.Helper()
	created := s.play(`root rule.create {"name":"r","rule_type":"access","effect":"deny",` + r.String() + `} rule=id`)

	got := strings.Contains(string(created), `"not-enforced"`)
	want := rules.ActionOf(r.action).Coverage(r.placement()) != rules.MeantCalls
	if got != want && !r.condition.isNarrow {
		s.t.Errorf("a rule with %s has the finding not-enforced: %t, want %t", r, got, want)
	}
}

// call creates some rules and makes the real call. It returns the problem, or "" if the call succeeds.
func (s *pairStore) call(with ...pairRule) string {
	s.t.Helper()
	for _, r := range with {
		s.create(r)
	}

	s.Solo.Clock.Advance(time.Second) // frequent denials would not reach the state machine

	return s.Problem(s.caller + "+env " + strings.ReplaceAll(s.line, "ACTOR", s.caller))
}

// answer has the fields that the test reads from the outputs of the queries.
type answer struct {
	Verdict string
	Allowed bool
}

func (s *pairStore) ask(query, action, about string) (a answer) {
	s.t.Helper()
	output := s.play(fmt.Sprintf(`%s {"principal_id":"$ACTOR","action":%q,%s}`, query, action, about))
	if err := json.Unmarshal(output, &a); err != nil {
		s.t.Fatalf("%s: %v", query, err)
	}

	return a
}

// predictsDenial reports whether rule.evaluate denies the call. The other queries must agree with it.
func (s *pairStore) predictsDenial(r pairRule) bool {
	s.t.Helper()
	if s.isExcepted {
		return rules.ActionOf(r.action).DeniesCaller(r.placement())
	}

	if s.about == "" {
		return s.call() != ""
	}

	about := s.about
	if s.caller != connectorCaller {
		about += `,"environment_id":"$env"`
	}

	action := cmp.Or(s.askedAs, r.action)
	verdict := s.ask("root rule.evaluate", action, about).Verdict
	if got := s.ask("root rule.explain", action, about).Verdict; got != verdict {
		s.t.Errorf("%s: with %s, rule.explain answers %s, but rule.evaluate %s", s, r, got, verdict)
	}

	denied := verdict == rules.Deny
	if allowed, accepted := s.check(action); accepted && allowed == denied {
		s.t.Errorf("%s: with %s, access.check answers allowed=%t, but rule.evaluate %s", s, r, allowed, verdict)
	}

	return denied
}

// check returns the answer of access.check for the object and the scope of the call, if it accepts these questions.
func (s *pairStore) check(action string) (allowed, accepted bool) {
	s.t.Helper()
	if s.unchecked != "" || s.caller == connectorCaller {
		return false, false
	}

	var about struct {
		Object string   `json:"object_id"`
		Type   string   `json:"object_type"`
		Scopes []string `json:"scope_ids"`
	}
	if err := json.Unmarshal([]byte("{"+s.about+"}"), &about); err != nil {
		s.t.Fatalf("%s: %v", s.about, err)
	}

	a := rules.ActionOf(action)
	if about.Type != "" || (about.Object != "" && a.Object == op.None) || (about.Scopes != nil && a.Scope == op.None) {
		return false, false
	}

	allowed = true
	if about.Object != "" {
		question := aboutNote
		if strings.Contains(s.about, changesN) {
			question += changesN
		}

		allowed = s.ask("root+env access.check", action, question).Allowed
	}

	for _, scope := range about.Scopes {
		allowed = allowed && s.ask("root+env access.check", action, fmt.Sprintf(`"scope_id":%q`, scope)).Allowed
	}

	return allowed, true
}
