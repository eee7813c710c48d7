package sync

import (
	"context"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// commitUnheld calls exchange.Commit without the objects that a known leak holds back, and counts those as handled. Their next
// version or the dismissal of the finding puts them in the queue again.
func (d *dataLane) commitUnheld(ctx context.Context, c *call, in exchange.CommitInput) (done exchange.Committed, err error) {
	var changes, differences []int
	if err := d.config.Store.Leading(ctx, func(v *op.View) error {
		selection := exchange.Select(v, c.Row)
		held := func(id urn.ID) bool { _, known := selection.Leaks(id); return known }
		in.Changes, changes = without(in.Changes, func(change exchange.Change) bool { return held(change.ObjectID) })
		if in.Comparison != nil {
			in.Comparison = new(*in.Comparison)
			in.Comparison.Differences, differences = without(in.Comparison.Differences, func(id string) bool { return held(urn.ID(id)) })
		}
		selection.Complete(&in)
		return nil
	}); err != nil {
		return done, err
	}
	if done, err = exchange.Commit.Call(ctx, c.system(d.config.Store), in); err != nil {
		return done, err
	}
	if in.Comparison != nil && done.Changes == len(in.Changes) {
		done.Differences = differences[done.Differences]
	}
	done.Changes = changes[done.Changes]
	return done, nil
}

// without returns the items that are not omitted, and their positions followed by the length of all.
func without[T any](all []T, omitted func(T) bool) (kept []T, positions []int) {
	for i, item := range all {
		if !omitted(item) {
			kept, positions = append(kept, item), append(positions, i)
		}
	}
	return kept, append(positions, len(all))
}
