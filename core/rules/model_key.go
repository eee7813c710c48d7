package rules

import (
	"bytes"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/modelkey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

var (
	modelKeySpace = key.Declare(key.Space{ID: 0xE3D9, Layer: "rules", Name: "rule_model_key"})
	// byModelKey includes archived rules.
	byModelKey = state.IndexOn(modelKeySpace, func(r *row) []any { return state.If(r.ModelKey != "", r.ModelKey) })
)

// setModelKey changes the key in a row that is not stored yet.
func (r *row) setModelKey(tx *op.Tx, to string) error {
	if to == r.ModelKey {
		return nil
	}

	var target op.Target
	if r.Version > 0 {
		target = op.Target{Entity: Entity, ID: r.ID}
	}

	if err := modelkey.CheckChange(tx, "rule_change", target, r.ModelKey, to); err != nil {
		return err
	}

	if _, hasHome := r.homeRight(); hasHome {
		return modelkey.Invalid("is only for rules of the cluster, which have no scope_id or object_id")
	}

	if holder, ok := byModelKey.Find(tx, to); ok {
		return modelkey.Taken("rule_id", string(holder.ID))
	}

	r.ModelKey = to

	return nil
}

// keyed returns the rules that the filter model_key selects, in the order of byPriority, after one of its keys.
func keyed(v *op.View, filter string, after key.Key) iter.Seq[*row] {
	var all []*row
	position := func(r *row) key.Key { return state.Key(key.RulePriority, rank(r.Body.Priority), r.ID) }

	if maySeeAll(v) { // other callers cannot read the rules of the cluster, and must get no cursor into them
		for r := range byModelKey.Scan(v, modelkey.Range(modelKeySpace, filter)) {
			if bytes.Compare(position(r), after) > 0 {
				all = append(all, r)
			}
		}
	}

	slices.SortFunc(all, func(a, b *row) int { return bytes.Compare(position(a), position(b)) })

	return slices.Values(all)
}
