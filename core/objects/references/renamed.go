package references

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// keptTargets returns the targets of an object's link to which the difference of a change applies.
//
// After the removal of an entry of renamed, a target can be at a path that the reference no longer reads. No difference
// would ever remove it, and its deletion could cascade to an object that has long referred to another.
func (x *comparison) keptTargets(tx *op.Tx, r *referrer, d *contract.Declared) ([]urn.ID, error) {
	l, ok := slicesx.Find(r.Links, func(l link) bool { return l.belongsTo(d) })
	if !ok || l.isReadBy(d) {
		return l.Targets, nil
	}

	answer, err := tx.Ask(x.question("present", d.Path), func(r *op.Rehearsal) ([]byte, error) {
		data, err := x.change.Parse(r)
		values := d.In(data)

		return state.MustMarshal(ids(values[:min(len(values), maxValues)])), err
	})
	if err != nil {
		return nil, err
	}

	var present [][16]byte
	if err := state.Unmarshal(answer, &present); err != nil {
		return nil, fmt.Errorf("references: decode an answer: %w", err)
	}

	return slices.DeleteFunc(slices.Clone(l.Targets), func(id urn.ID) bool {
		b, _ := id.Bytes()

		return !slices.Contains(present, b)
	}), nil
}

// isReadBy reports whether a reference reads all paths at which the targets of its link were found.
func (l *link) isReadBy(d *contract.Declared) bool {
	if l.Paths == nil && d.FirstPath == "" {
		return true
	}

	read := d.Paths()
	if l.Paths == nil {
		return slices.Contains(read, l.Path)
	}

	return !slices.ContainsFunc(l.Paths, func(path string) bool { return !slices.Contains(read, path) })
}
