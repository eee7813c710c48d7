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
	l, ok := r.linkFor(d)
	if !ok || l.isReadBy(d) {
		return l.Targets, nil
	}

	present, err := x.askPresent(tx, d)

	return among(l.Targets, present), err
}

// askPresent returns the IDs that a reference has after the change, from the basis.
func (x *comparison) askPresent(tx *op.Tx, d *contract.Declared) ([]urn.ID, error) {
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

	return slicesx.Map(present, objectID), nil
}

// paths returns the paths at which the targets of the link were found.
func (l *link) paths() []string {
	if l.Paths == nil {
		return []string{l.Path}
	}

	return l.Paths
}

// isReadBy reports whether a reference still reads all paths of its link.
func (l *link) isReadBy(d *contract.Declared) bool {
	read := d.Paths()

	return !slices.ContainsFunc(l.paths(), func(path string) bool { return !slices.Contains(read, path) })
}

// keepPaths adds the paths of the link in a row that a build replaces by this one, since it also takes its targets.
func (l *link) keepPaths(r *referrer, d *contract.Declared) {
	if was, ok := r.linkFor(d); ok && !was.isReadBy(d) {
		l.Paths = slicesx.SortUnique(slices.Concat(was.paths(), d.Paths()))
	}
}
