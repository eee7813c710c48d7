package model

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rules"
)

// ruleTypes has the type of a rule by the condition that only this type has.
var ruleTypes = object{
	"redactions": rules.TypeRedaction, "quota": rules.TypeQuota, "retention": rules.TypeRetention,
	"rate_limit": "rate_limit",
}

// scopeConditions are the conditions whose values are scopes.
var scopeConditions = []string{"scope_id", "unless_member_of"}

func conditionNames() []string { return slices.Concat(rules.ConditionNames(), sortedNames(ruleTypes)) }

// typeOfRule returns the type that a rule with some conditions has by default.
func typeOfRule(conditions object) string {
	for _, name := range sortedNames(ruleTypes) {
		if _, ok := conditions[name]; ok {
			return asText(ruleTypes[name])
		}
	}

	return "access"
}

// readRule adds a rule of a type, or one at the top of the file if typ is empty. The scopes must have been read.
func (r *reader) readRule(typ string, n node) {
	id := identity{ruleKind, n.name}
	if typ != "" {
		id.name = typ + "/" + n.name
	}

	mistakes := len(r.problems)
	members := r.known(n, slices.Concat(conditionNames(), []string{"types", "scopes"}, namesOf(ruleKind.fields())))
	written := r.conditionsOf(members)
	if len(written) == 0 && members["conditions"].value() == nil && len(r.problems) == mistakes {
		r.report(n, "the rule has no conditions, so it would deny everything", "add one, or write conditions: {}")
	}

	fields := r.add(id, n, members)
	conditions := object{}
	for name, m := range written {
		conditions[name] = m.value()
		r.places[id]["/conditions/"+name] = m.place
		if slices.Contains(scopeConditions, name) {
			r.checkScopes(m)
		}
	}

	types := r.targets(members["types"])
	if typ != "" {
		types = append(types, typ)
	}

	r.checkScopes(members["scopes"])
	fields["types"] = sortedList(types)
	fields["scopes"] = sortedList(r.targets(members["scopes"]))

	if conditions["quota"] != nil && conditions["object_type"] == nil && len(types) == 1 {
		conditions["object_type"] = types[0]
	}

	defaults := object{"name": n.name, "rule_type": typeOfRule(conditions), "effect": rules.Deny}
	r.records[id].fields = merged(defaults, fields, object{"conditions": conditions})
}

// conditionsOf returns the conditions of a rule, and removes those that stand beside its fields from members.
func (r *reader) conditionsOf(members map[string]node) map[string]node {
	all := r.known(members["conditions"], conditionNames())
	for _, name := range conditionNames() {
		m, ok := members[name]
		if !ok {
			continue
		}

		if _, twice := all[name]; twice {
			r.report(m, name+" is in conditions too", "keep one")
		}

		all[name] = m
		delete(members, name)
	}

	return all
}

// targets returns the names in the member types or scopes of a rule.
func (r *reader) targets(n node) (names []string) {
	for _, name := range asTexts(n.value()) {
		if name == "" {
			r.report(n, n.name+" must be a list of names", "put a name that looks like a number in quotes")
		}

		names = append(names, canon.NormalizeText(name))
	}

	return names
}

// checkScopes reports the names in a text or a list that are not scopes of the model.
func (r *reader) checkScopes(n node) {
	fix := "declare it in the section scopes"
	for i, item := range asList(n.value()) {
		name := canon.NormalizeText(fmt.Sprint(item))
		if r.records[identity{scopeKind, name}] != nil {
			continue
		}

		var declared []string
		for _, scope := range r.records.sorted(scopeKind) {
			declared = append(declared, scope.name)
		}

		at := node{place: n.below("/" + strconv.Itoa(i))}
		if declared == nil {
			r.report(at, fmt.Sprintf("the model has no scope %q", name), fix)
		} else {
			r.report(at, fmt.Sprintf("the model has no scope %q", name), suggestion(name, declared)+", or "+fix)
		}
	}
}

// withScopes returns the conditions of a rule with each scope replaced: a name by its ID, or an ID by its name.
func withScopes(conditions object, replacements map[string]string) object {
	conditions = merged(conditions)
	for _, name := range scopeConditions {
		switch value := conditions[name].(type) {
		case string:
			conditions[name] = replaced([]string{value}, replacements)[0]
		case []any:
			conditions[name] = sortedList(replaced(asTexts(value), replacements))
		}
	}

	return conditions
}

func replaced(texts []string, replacements map[string]string) (all []string) {
	for _, text := range texts {
		if other, ok := replacements[canon.NormalizeText(text)]; ok {
			text = other
		}

		all = append(all, text)
	}

	return all
}
