package events

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// maxObjectTerms is the number of shared objects up to which a scope filter looks each up in the index.
const maxObjectTerms = 64

// search returns conditions that the entries of all matching events meet, for the index of the audit trail.
func (f *Filter) search(v *op.View) (audit.Filter, [][]op.Term) {
	filter := audit.Filter{TargetID: f.TargetID, TargetType: f.TargetType, ActorID: f.ActorID, Since: f.Since, Until: f.Until}
	terms := typeTerms(f.patterns())
	if f.Effect != "" {
		terms = append(terms, termsOf("entity", []string{op.EntityObject, flow.EntityStage}))
	}

	if f.Through != "" {
		return filter, append(terms, inheritingTerms(v.Now))
	}

	if f.ScopeID == "" {
		return filter, terms
	}
	ofObjects := termsOf("entity", []string{op.EntityObject}) // their entries name no scope
	// For other callers, the number of pages would reveal that the scope exists.
	if scope, ok := tenancy.Find(v.Now, f.ScopeID); ok && reads(v, op.Scope(scope.ID)) {
		filter.Since = max(f.Since, scope.CreatedAt)
		shared := slicesx.Map(state.Take(tenancy.Shown(v.Now, scope.ID, ""), maxObjectTerms+1), func(p *tenancy.Projection) string { return string(p.ObjectID) })
		if len(shared) <= maxObjectTerms && scope.Kind != tenancy.KindOrg && scope.SourceID == "" {
			ofObjects = append(termsOf("target_id", shared), op.Term{Field: "target_type", Text: objects.FileType})
			ofObjects = append(ofObjects, termsOf("target_type", grants.TypesNaming(v.Now, scope.ID))...)
		}
	}
	return filter, append(terms, append(ofObjects, op.Term{Field: "scope_id", Text: string(f.ScopeID)}))
}

// typeTerms returns the entities of the types that match the patterns and, if they are known, their actions.
func typeTerms(patterns []string) [][]op.Term {
	if len(patterns) == 0 || slices.Contains(patterns, wildcard) {
		return nil
	}
	var entities, actions []string
	anyAction := false
	for _, pattern := range patterns {
		entity, word, _ := strings.Cut(pattern, ".")
		some := actionsOf(entity, word)
		actions, anyAction = append(actions, some...), anyAction || some == nil
		entities = append(entities, cmp.Or(sourceOf(entity).entity, Entity))
		if MatchType([]string{pattern}, op.EntityObject+"."+stageChanged) {
			entities = append(entities, flow.EntityStage)
		}
	}
	if anyAction {
		return [][]op.Term{termsOf("entity", entities)}
	}
	return [][]op.Term{termsOf("entity", entities), termsOf("action", actions)}
}

func termsOf(field string, texts []string) []op.Term {
	return slicesx.Map(slicesx.SortUnique(texts), func(text string) op.Term { return op.Term{Field: field, Text: text} })
}
