package temporal

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var tooManyAdditions = fault.Reason("added-too-many", "it contains too many records to check whether others have added some; use the mode overwrite")

// checkAdditions returns a conflict for a step that ends its entity, if another principal has added records that would end with it.
func (r *rollback) checkAdditions(s *step, past state.View) *fault.Fault {
	if reason := r.lessons.kept[s.target]; reason != "" {
		return s.conflict(reason)
	}

	if !feature.RollbackAdditions.Enabled(r.tx) || r.in.Mode == Overwrite || len(s.entries) == 0 || s.original != nil {
		return nil
	}

	if s.tooLarge {
		return s.conflict(tooManyAdditions)
	}

	search := &op.AdditionSearch{
		Tx: r.tx, Before: past, Creator: s.entries[len(s.entries)-1].ActorID, Restores: r.restoresObject,
		MaxWork: min(r.tx.Work()+maxAdditionWork, state.Budget), // the rest of the first item's budget is for the steps
	}

	for additions := range op.Declared[op.Additions](r.tx) {
		followsLater := r.in.Mode == Fields && additions.Reason == references.ReferrersOfOthers // see checkCascades
		if additions.Entity != s.entity.Name || followsLater || !additions.Find(search, s.id) {
			continue
		}
		s.tooLarge = search.Exhausted()
		if s.tooLarge {
			return s.conflict(tooManyAdditions)
		}
		return s.conflict(additions.Reason)
	}

	return nil
}

// undoesPromotion reports whether a step returns an active object to its environment, which ends it for all principals outside.
func (r *rollback) undoesPromotion(s *step, was *op.EntityState) bool {
	return s.entity == objects.Past && !r.keepsOwner(s) && !s.before.Ended && s.before.ScopeID == "" && was.ScopeID != ""
}

// restoresObject reports whether a step returns an object to an active state. That step can come after the one that asks.
func (r *rollback) restoresObject(id urn.ID) bool {
	s := r.byID[target{objects.Past, id}]
	if s == nil {
		return false
	}
	was, existed := s.outline(r.tx.Past(s.base))
	return existed && !was.Ended
}
