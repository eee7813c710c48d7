package rules

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// generalTerms lists general terms for actions and the corresponding actions in the audit trail,
// for objects and for scopes.
var generalTerms = []struct{ word, object, scope string }{
	{"list", "read", "list"},
	{"write", "update", "scope_modify"},
	{"update", "update", "scope_modify"},
	{"share", "projection", "projection"},
}

// AuditActions returns the actions in the audit trail for a general term: on objects, and on
// scopes.
func AuditActions(word string) (object, scope string) {
	for _, p := range generalTerms {
		if p.word == word {
			return p.object, p.scope
		}
	}
	return word, word
}

// ruleActions returns the actions that a term in a rule matches. Rules can apply to objects as well
// as scopes. A term that is itself an action matches only that action.
func ruleActions(word string) []string {
	object, scope := AuditActions(word)
	if word == object || word == scope {
		return []string{word}
	}
	return slices.Compact([]string{object, scope})
}

// kinds lists the kinds of principals that are always valid, even if no such principal exists.
var kinds = []string{"agent", "service", "team", identity.KindUser}

// limits is the type of rate limit rules.
const limits = "rate_limit"

// interpret converts conditions to the terms that requests contain, and rejects unknown terms,
// since their conditions would never match. It does not change the conditions of rule types that
// the store does not evaluate.
func interpret(v *op.View, kind string, raw op.JSON) (op.JSON, *fault.Fault) {
	hides := kind == TypeRedaction && feature.RedactionRules.Enabled(v) && canon.Peek(raw, memberRedactions) != nil
	if f := checkPredicate(v, kind, raw); f != nil {
		return nil, f
	}

	if len(raw) == 0 || !controlsAccess(kind) && kind != limits && !hides {
		return raw, nil
	}

	all, f := canon.Parse(raw)
	if f != nil {
		return nil, f
	}

	if f := known(v, all); f != nil {
		return nil, f
	}

	if action, ok := all.Get(attributeNames[attrAction]); ok {
		var actions []string
		for _, e := range elements(action) {
			actions = append(actions, ruleActions(e.Text)...)
		}
		all = all.With(attributeNames[attrAction], texts(slicesx.SortUnique(actions)))
	}

	return all.Append(nil), nil
}

// known returns a fault with the location of the first unknown term.
func known(v *op.View, conditions canon.Value) *fault.Fault {
	for _, m := range conditions.Members {
		for i, e := range elements(m.Value) {
			why := ""
			switch m.Name {
			case attributeNames[attrAction]:
				why = UnknownAction(v, e.Text)
			case attributeNames[attrPrincipalKind]:
				why = unknownKind(v, e.Text)
			case attributeNames[attrStage]:
				if !feature.StageConditions.Enabled(v) { // nodes of earlier releases would reject the log entry in another way
					why = "requires feature level 11; upgrade all nodes, then run weir db migrate"
				}
			case attributeNames[attrPaths], attributeNames[attrUnlessMemberOf]:
				if !feature.PathConditions.Enabled(v) {
					why = "requires feature level 12; upgrade all nodes, then run weir db migrate"
				} else if m.Name == attributeNames[attrPaths] {
					why = tooNewPath(v, e.Text)
				}
			}

			if why == "" {
				continue
			}

			at := "/" + m.Name
			if m.Value.Kind == canon.Array {
				at += "/" + strconv.Itoa(i)
			}

			return invalidCondition(at, why)
		}
	}

	return nil
}

// tooNewPath returns the problem of a protected path that is valid only at a higher feature level, or "".
func tooNewPath(v *op.View, path string) string {
	if CheckProtectedPath(path, v.FeatureLevel()) == "" || CheckProtectedPath(path, feature.PathReadings.Level()) != "" {
		return ""
	}

	return "requires feature level 13 in this spelling; write status instead of data.status, or run weir db migrate"
}

// elements returns the values of a condition: a single one or a list.
func elements(v canon.Value) []canon.Value {
	if v.Kind == canon.Array {
		return v.Elems
	}
	return []canon.Value{v}
}

// UnknownAction returns the reason why a term is not a valid action, or "" if it is valid: an
// action in the audit trail, a general term for one, or a relation of tuples.
func UnknownAction(v *op.View, word string) string {
	if !slices.Contains(ruleActions(word), word) {
		return ""
	}
	var legal []string
	for _, o := range v.Catalog.Operations() {
		if o.Action == word {
			return ""
		}
		if !o.Internal && isAction(o.Action) {
			legal = append(legal, o.Action)
		}
	}
	if tuple.Known(v, word) {
		return ""
	}
	return "must be one of " + strings.Join(slicesx.SortUnique(legal), ", ") + ", or a relation of tuples that is in use"
}

func unknownKind(v *op.View, kind string) string {
	if slices.Contains(kinds, kind) {
		return ""
	}
	if _, exists := state.First(identity.Walk(v, kind, "", "")); exists && kind != "" {
		return ""
	}
	return "must be one of " + strings.Join(kinds, ", ") + ", or the kind of an existing principal"
}

// Unmatchable reports whether an active rule contains a term that no request matches, and where.
// Such rules were created before terms were validated.
func Unmatchable(v *op.View, rule urn.ID) (pointer, problem string, found bool) {
	r, ok := find(v, rule)
	if !ok || r.Lifecycle != Active || !controlsAccess(r.Type) && r.Type != limits && !r.hides() {
		return "", "", false
	}

	conditions, _ := canon.Parse(r.Body.conditions()) // they are stored in canonical form
	if f := known(v, conditions); f != nil {
		return f.Items[0].Pointer, f.Detail, true
	}

	action, _ := conditions.Get(attributeNames[attrAction])
	for _, e := range elements(action) {
		if actions := ruleActions(e.Text); !slices.Contains(actions, e.Text) && !tuple.Known(v, e.Text) {
			return "/conditions/action",
				"conditions/action must name " + strings.Join(actions, " and ") + " instead of a plain word", true
		}
	}
	return "", "", false
}

// prepareConditions replaces the conditions by the result of interpret.
func prepareConditions(env op.Env, conditions *op.JSON, kind func(v *op.View) string) error {
	if len(*conditions) == 0 {
		return nil
	}
	var refused *fault.Fault
	err := env.Look(func(v *op.View) { *conditions, refused = interpret(v, kind(v), *conditions) })
	if err == nil && refused != nil {
		return refused
	}
	return err
}
