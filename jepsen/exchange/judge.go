package exchange

import (
	"context"
	"fmt"
	"slices"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

// Judge returns a result for each direction. It waits until the copies equal their originals, which
// must happen before the context ends, and checks the histories.
func (w *Workload) Judge(ctx context.Context, end *workload.End) (results []workload.Result, err error) {
	for _, d := range w.directions {
		var differences []string
		if !end.Broken {
			if differences, err = d.settle(ctx); err != nil {
				return nil, err
			}
		}
		converged := func([]model.ExchangeOperation) []string { return differences }
		const lease = Lease + Lease/100
		r, err := workload.Judge(d.sender.name+"-to-"+d.receiver.name, end, model.Exchange(lease), d.history.Operations(),
			model.OnlyWritten, model.VersionsGrow, model.HiddenWhileSuspended(lease), converged)
		if err != nil {
			return nil, err
		}
		if len(d.imports) == 0 && !r.Violated() && !end.Broken {
			return nil, fmt.Errorf("exchange: the run is inconclusive: no client at %s has seen a copy", d.receiver.name)
		}
		results = append(results, r)
	}
	return results, nil
}

// settle compares the copies with their originals until they are equal or the context ends, and
// returns the last differences.
func (d *direction) settle(ctx context.Context) (differences []string, err error) {
	for {
		var shared, held []model.Copy
		err := d.sender.insist(context.WithoutCancel(ctx), d.sender.admin, func(ctx context.Context, r op.Runner) (err error) {
			shared, err = d.shared(ctx, r)
			return err
		})
		if err == nil {
			err = d.receiver.insist(context.WithoutCancel(ctx), d.receiver.member, func(ctx context.Context, r op.Runner) error {
				all, err := d.list(ctx, r)
				held = copies(all...)
				return err
			})
		}
		if err != nil {
			return nil, fmt.Errorf("exchange: list the objects from %s: %w", d.sender.name, err)
		}
		if differences = compare(shared, held); len(differences) == 0 || !sleep.For(ctx, workload.Backoff) {
			return differences, nil
		}
	}
}

// shared returns the objects in the outgoing scope.
func (d *direction) shared(ctx context.Context, r op.Runner) ([]model.Copy, error) {
	projected := map[urn.ID]bool{}
	for p, err := range client.Pages(ctx, r, tenancy.Projections, tenancy.ProjectionsInput{ID: d.sender.outgoing, Paging: op.Paging{Limit: op.MaxLimit}}) {
		if err != nil {
			return nil, err
		}
		projected[p.ObjectID] = true
	}
	all, err := d.list(ctx, r)
	return copies(slices.DeleteFunc(all, func(o objects.Object) bool { return !projected[o.ID] })...), err
}

// list returns all objects of this direction that the caller can read.
func (d *direction) list(ctx context.Context, r op.Runner) (all []objects.Object, _ error) {
	for o, err := range client.Pages(ctx, r, objects.List, objects.ListInput{Type: d.sender.sends, Paging: op.Paging{Limit: op.MaxLimit}}) {
		if err != nil {
			return nil, err
		}
		all = append(all, o)
	}
	return all, nil
}

// compare describes the objects that do not have exactly one copy with their newest version, and
// the copies without an original.
func compare(shared, held []model.Copy) (differences []string) {
	found := map[string][]model.Copy{}
	for _, c := range held {
		found[c.Object] = append(found[c.Object], c)
	}
	for _, o := range shared {
		if !slices.Equal(found[o.Object], []model.Copy{o}) {
			differences = append(differences, fmt.Sprintf("after the faults, %v has the copies %v", o, found[o.Object]))
		}
		delete(found, o.Object)
	}
	for _, c := range held {
		if found[c.Object] != nil {
			differences = append(differences, fmt.Sprintf("after the faults, %v is visible but not shared", c))
		}
	}
	if n := len(differences); n > 0 {
		differences = slices.Insert(differences, 0, fmt.Sprintf("%d differences between %d shared objects and %d copies", n, len(shared), len(held)))
	}
	return differences
}
