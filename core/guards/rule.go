package guards

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/similar"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	// examinedTargets is the number of targets of a stored rule that are examined, which is all that rule.create can have.
	examinedTargets = 100
	// maxRuleFindings limits the findings of one rule.
	maxRuleFindings = 20
)

// ruleExaminer finds the findings of rules in one view.
type ruleExaminer struct {
	v *op.View
	// fields and types cache the results of fieldsOf and ofType, which many rules share.
	fields map[typeIn]*fields
	types  map[typeIn][]finding
	// cached is the memory of fields. parsed also counts the values that were dropped from it.
	cached, parsed int
	// stages caches the result of visibleStages.
	stages []string
	// populated caches the results of hasObjects, whose keys have any scope.
	populated map[typeIn]bool
}

// typeIn is an object type in an organization, or in the cluster.
type typeIn struct {
	typ string
	org urn.ID
}

func newRuleExaminer(v *op.View) *ruleExaminer {
	return &ruleExaminer{
		v: v, fields: map[typeIn]*fields{}, types: map[typeIn][]finding{}, populated: map[typeIn]bool{},
	}
}

// ExamineRules returns a function for the findings of stored rules. A rule that the caller may not read has none.
func ExamineRules(v *op.View) func(id urn.ID) []finding {
	e := newRuleExaminer(v)

	return func(id urn.ID) []finding {
		if stored, ok := rules.FindStored(v, id); ok && stored.IsReadable(v) {
			return e.examine(newExaminedRule(v, stored))
		}

		return nil
	}
}

// The examiners of commands do not ask whether the caller may read the rule. It has just changed it, and the rule
// itself can deny that.

func ofRuleCreate(v *op.View, in rules.CreateInput, out rules.Rule) []finding {
	return ofChangedRule(v, out.ID, func(r *examinedRule) { r.written, _ = canon.Parse(in.Conditions) })
}

func ofRuleUpdate(v *op.View, in rules.UpdateInput, out rules.Rule) []finding {
	return ofChangedRule(v, out.ID, func(r *examinedRule) { r.written, _ = canon.Parse(in.Conditions) })
}

func ofBinding(v *op.View, _ rules.BindInput, b rules.Binding) []finding {
	return ofChangedRule(v, b.RuleID, func(r *examinedRule) {
		r.only = &rules.Target{TargetType: b.TargetType, TargetID: b.TargetID}
	})
}

// ofChangedRule returns the findings of a rule, after describe has added the properties of the call.
func ofChangedRule(v *op.View, id urn.ID, describe func(r *examinedRule)) []finding {
	stored, ok := rules.FindStored(v, id)
	if !ok {
		return nil
	}

	r := newExaminedRule(v, stored)
	describe(r)

	e := newRuleExaminer(v)

	return append(e.examine(r), e.ofLiftingGrants(r)...)
}

// examinedRule is a rule with its parsed conditions, and the targets that are examined.
type examinedRule struct {
	*rules.Stored
	conditions canon.Value
	targets    []rules.Target
	// written has the conditions of the call, if any, whose lists are not sorted.
	written canon.Value
	// only, unless nil, is the one target whose findings are wanted.
	only *rules.Target
	// targetPointer is the place of the targets in the input.
	targetPointer string
}

func newExaminedRule(v *op.View, s *rules.Stored) *examinedRule {
	conditions, _ := canon.Parse(s.Conditions) // they are stored in canonical form

	targets := s.Targets(v, examinedTargets)

	return &examinedRule{Stored: s, conditions: conditions, targets: targets, targetPointer: "/targets"}
}

// values returns the texts of a condition; nil if the rule does not have it.
func (r *examinedRule) values(condition string) []string {
	value, _ := r.conditions.Get(condition)
	if value.Kind == canon.String {
		return []string{value.Text}
	}

	return slicesx.Map(value.Elems, func(e canon.Value) string { return e.Text })
}

// pointer returns the JSON Pointer of one of the values of a condition. The node has sorted the actions of a call.
func (r *examinedRule) pointer(condition string, i int) string {
	list, written := r.written.Get(condition)
	if !written {
		list, _ = r.conditions.Get(condition)
	}

	value := r.values(condition)[i]
	at := slices.IndexFunc(list.Elems, func(e canon.Value) bool { return e.Text == value })
	if at < 0 || condition == "action" {
		return "/conditions/" + condition
	}

	return "/conditions/" + condition + "/" + strconv.Itoa(at)
}

// examine returns the findings of a rule.
func (e *ruleExaminer) examine(r *examinedRule) []finding {
	all := slices.Concat(
		e.ofTerms(r), e.ofPaths(r), e.ofConditionTypes(r), e.ofConditionScopes(r), r.ofCallerWords(), e.ofStages(r),
		ofReach(r), e.ofWhen(r),
	)
	if len(r.targets) == 0 && r.Type != typeFlag {
		all = append(all, finding{
			Code: "rule-unbound", Pointer: r.targetPointer,
			Detail: "the rule has no effect, because it is not bound to a target",
			Fix:    "give it targets, or bind it with rule.bind",
		})
	}

	if r.only != nil {
		r.targets = []rules.Target{*r.only}
		r.targetPointer = "/target_id"
	}

	for _, t := range r.targets {
		for _, x := range e.ofTarget(r, t) {
			if !slices.Contains(all, x) {
				all = append(all, x)
			}
		}
	}

	return all[:min(len(all), maxRuleFindings)]
}

const (
	typeFlag      = "feature_flag"
	typeRateLimit = "rate_limit"
)

// ofTerms returns the reason why a rule has no effect wherever it is bound.
func (e *ruleExaminer) ofTerms(r *examinedRule) []finding {
	if pointer, problem, found := rules.Unmatchable(e.v, r.ID); found {
		return []finding{{
			Code: "condition-never-matches", Pointer: pointer,
			Detail: "the rule has a condition that never matches: " + problem, Fix: "correct it with rule.update",
		}}
	}

	switch {
	case r.ControlsAccess() && r.Effect == rules.Allow:
		return []finding{{
			Code: "effect-allow", Pointer: "/effect",
			Detail: "a rule with the effect allow grants nothing and denies nothing",
			Fix:    "deny the opposite, for example with the condition unless_member_of",
		}}
	case r.Type == typeFlag:
		return []finding{{
			Code: "rule-type-inert", Pointer: "/rule_type",
			Detail: "rules of the type feature_flag have no effect",
			Fix:    "store the flag as the setting flag.NAME of a scope, and archive the rule",
		}}
	case r.Type == rules.TypeRedaction && !r.Parsed:
		return []finding{r.inertRedaction()}
	case r.Type == rules.TypeQuota && !r.Parsed:
		return []finding{{
			Code: "condition-missing", Pointer: "/conditions",
			Detail: "the quota rule has no effect, because its conditions do not have the form of a quota",
			Fix:    `save the conditions {"object_type": TYPE, "quota": {"max_count": NUMBER}} with rule.update`,
		}}
	case r.Type == rules.TypeQuota && slices.Contains(r.values("object_type"), objects.FileType):
		return []finding{{
			Code: "not-enforced", Pointer: "/conditions/object_type",
			Detail: "a quota rule counts no files",
			Fix:    "limit them with the quota stored_bytes, or their uploads with a rule of the type rate_limit",
		}}
	case r.Type == typeRateLimit:
		return e.ofRateLimit(r)
	case r.Type == rules.TypeRetention:
		return r.ofFileRetention()
	}

	return nil
}

func (r *examinedRule) inertRedaction() finding {
	if paths, _ := r.conditions.Get("redactions"); len(paths.Members) > 0 {
		return finding{
			Code: "upgrade-pending", Pointer: "/conditions/redactions",
			Detail: "the redaction rule has no effect, because it was written before feature level 11",
			Fix:    "check its conditions, and save them with rule.update",
		}
	}

	fix := `add them, as in {"redactions": {"data.ssn": {}}}, or archive the rule`
	for _, m := range r.conditions.Members {
		if _, ok := similar.Closest(m.Name, []string{"redactions"}); ok {
			fix = "write redactions instead of " + m.Name
		}
	}

	return finding{
		Code: "condition-missing", Pointer: "/conditions/redactions",
		Detail: "the redaction rule has no effect, because its conditions have no paths in redactions", Fix: fix,
	}
}

// ofFileRetention returns the reason why a retention rule that names files does not remove them.
func (r *examinedRule) ofFileRetention() []finding {
	types := r.values("object_type")
	isBound := slices.Contains(r.targets, rules.Target{TargetType: rules.TargetObjectType, TargetID: objects.FileType})
	if !isBound && !slices.Contains(types, objects.FileType) {
		return nil
	}

	const noEffect = "the retention rule has no effect on files, because "
	terms, _ := r.conditions.Get(rules.TypeRetention)
	action, _ := terms.Get("action")

	switch {
	case action.Text == "cool":
		return []finding{{
			Code: "not-enforced", Pointer: "/conditions/retention/action",
			Detail: noEffect + "they have no tiers", Fix: "use the action delete or purge for weir.file",
		}}
	case !r.MayCoverFiles:
		return []finding{{
			Code:   "upgrade-pending",
			Detail: noEffect + "it was created before feature level 12",
			Fix:    "check its period, and create it again at that level",
		}}
	case len(types) > 0 && !slices.Contains(types, objects.FileType):
		return []finding{{
			Code: "condition-never-matches", Pointer: "/conditions/object_type",
			Detail: noEffect + "its condition object_type omits weir.file",
			Fix:    "for the files of one type, name weir.file in the condition and bind the rule to that type",
		}}
	}

	return nil
}

// ofConditionTypes returns the findings of the types in the condition object_type.
func (e *ruleExaminer) ofConditionTypes(r *examinedRule) (all []finding) {
	for i, typ := range r.values("object_type") {
		all = append(all, e.ofType(typeIn{typ, e.orgOf(r)}, r.pointer("object_type", i))...)
	}

	return all
}

func (e *ruleExaminer) ofType(t typeIn, pointer string) []finding {
	found, known := e.types[t]
	if !known {
		found = ofType(e.v, t.typ, t.org, "")
		e.types[t] = found
	}

	return slicesx.Map(found, func(x finding) finding {
		x.Pointer = pointer
		return x
	})
}

// orgOf returns the organization whose objects a rule is about; empty if there is none, or more than one.
func (e *ruleExaminer) orgOf(r *examinedRule) urn.ID {
	orgs := slicesx.SortUnique(slicesx.Map(r.targets, func(t rules.Target) urn.ID {
		if t.TargetType != rules.TargetScope && t.TargetType != rules.TargetObject {
			return ""
		}

		return tenancy.OrgOfTarget(e.v, op.Target{Entity: t.TargetType, ID: urn.ID(t.TargetID)})
	}))

	switch {
	case r.ScopeID != nil:
		return tenancy.OrgOfTarget(e.v, op.Scope(*r.ScopeID))
	case len(orgs) == 1:
		return orgs[0]
	}

	return ""
}

// ofReach returns a finding if the reach organization has no organization to cover.
func ofReach(r *examinedRule) []finding {
	isOrg := func(t rules.Target) bool {
		return t.TargetType == rules.TargetScope && strings.HasPrefix(t.TargetID, urn.PrefixOrg+"_")
	}
	if r.Reach == "" || len(r.targets) == 0 || slices.ContainsFunc(r.targets, isOrg) {
		return nil
	}

	return []finding{{
		Code: "reach-unused", Pointer: "/reach",
		Detail: "the reach organization has no effect, because the rule is not bound to an organization",
		Fix:    "bind the rule to the organization itself",
	}}
}
