package access

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Questions never evaluate the condition when, or they would test content without a write.

// DependsOnData reports whether a rule with when can deny a request on an object. paths are the paths that it changes,
// or nil if they are not known.
func DependsOnData(v state.View, r op.Request, paths *[]string) bool {
	if r.Target.Entity != op.EntityObject || !rules.AnyOnData(v) {
		return false
	}

	h, ok := objects.Find(v, r.Target.ID)

	return ok && len(rulesOnData(v, r, h, paths)) > 0
}

// rulesOnData returns the rules for DependsOnData. The header of a new object has no ID.
func rulesOnData(v state.View, r op.Request, h *objects.Header, paths *[]string) (ids []urn.ID) {
	p, known := identity.Find(v, r.Principal)
	if !known || p.IsConnector() || !rules.AnyOnData(v) {
		return nil
	}

	j := newEvaluator(v, p, r.Agent, r.Time, r.Environment)
	if h.IsDraft() {
		j.environment = h.EnvironmentID()
		h, _ = objects.Find(v, h.OriginalID)
	}

	if r.Target.File {
		h = anyFileOf(h)
	}

	add := func(of *objects.Header, effect op.Request, paths *[]string) {
		for _, rule := range j.dataRules(effect, of, of.ID == "") {
			if mayChange(v, of.Type, rule.Paths, paths) {
				ids = append(ids, rule.ID)
			}
		}
	}

	for _, effect := range effectsOfRequest(r) {
		add(h, effect, paths)
		if parent, isFile := objects.Find(v, h.ParentID); isFile && r.Action != objects.ActionPurge {
			effect.Action = "update"
			add(parent, effect, &[]string{})
		}

		if h.ID != "" && !h.IsFile() && (r.Action == objects.ActionPurge || r.Action == objects.ActionPromote) {
			add(anyFileOf(h), effect, nil)
		}
	}

	return ids
}

// effectsOfRequest returns the actions of rules with when that a request can have.
func effectsOfRequest(r op.Request) []op.Request {
	switch {
	case rules.IsDataAction(r.Action):
		return []op.Request{{Action: r.Action, Effect: r.Effect}}
	case r.Action == objects.ActionPurge:
		return []op.Request{{Action: "delete"}}
	case r.Action == objects.ActionPromote:
		return []op.Request{{Action: "create", Effect: true}}
	case r.Action == "rollback", r.Action == RollbackContent:
		return []op.Request{
			{Action: "update", Effect: true}, {Action: "delete", Effect: true}, {Action: "restore", Effect: true},
		}
	}

	return nil
}

// mayChange reports whether a change of some paths can match the paths of a rule. Nil stands for all paths.
func mayChange(v state.View, typ string, ofRule []string, changed *[]string) bool {
	if ofRule == nil || changed == nil {
		return true
	}

	return slices.ContainsFunc(redaction.CoveredTexts(contract.RenamedFields(v, typ), *changed), func(path string) bool {
		return slices.ContainsFunc(ofRule, func(protected string) bool { return redaction.Overlap(protected, path) })
	})
}

// rulesOnDataIn is rulesOnData for a hypothetical request, whose object is or would be in an organization.
func rulesOnDataIn(v *op.View, r op.Request, org urn.ID, question ruleQuestion) []urn.ID {
	if r.Target.Entity != op.EntityObject || question.connector != "" {
		return nil
	}

	h, ok := objects.Find(v, r.Target.ID)
	if !ok {
		h = &objects.Header{Type: r.Target.Type, OrgID: org, OwnerID: r.Principal}
	}

	return rulesOnData(v.View, r, h, question.paths)
}

// dependsOnData reports whether no rule denies a request outright, and one can by its data.
func dependsOnData(judged []rules.Judged) bool {
	verdict, _ := rules.Verdict(judged)

	return verdict != rules.Deny && slices.ContainsFunc(judged, func(j rules.Judged) bool { return j.DependsOnData })
}

// operationActions has the action of each operation whose probe starts from an object, if rules with when can deny it.
var operationActions = map[string]string{
	"object.update": "update", "object.patch": "update", "object.modify": "update", "object.delete": "delete",
	"object.restore": "restore", "object.purge": objects.ActionPurge, "rollback.create": "rollback",
	"environment.promote": objects.ActionPromote,
}

// dependingOnData returns the allowed operations on a record that a rule with when can deny.
func dependingOnData(v *op.View, allowed []string, id urn.ID) (names []string) {
	if !rules.AnyOnData(v) || !urn.IsValid(id, urn.PrefixObject) {
		return nil
	}

	for _, name := range allowed {
		q := Question{Action: operationActions[name], ObjectID: id}
		r := q.request(v)
		if o, _ := v.Catalog.Lookup(name); o.Kind == op.KindCommand && strings.HasPrefix(name, "file.") {
			r.Action = "create"
			r.Target.File = true
		}

		if DependsOnData(v.View, r, nil) {
			names = append(names, name)
		}
	}

	return names
}
