package exchange

import (
	"context"
	"fmt"
	"slices"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/connector"
	traffic "github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

// Judge returns a result for each direction. It waits until the copies and their files equal the originals and all
// purges are confirmed, which must happen before the context ends, and checks the histories.
func (w *Workload) Judge(ctx context.Context, end *workload.End) (results []workload.Result, err error) {
	const lease = Lease + Lease/100

	for _, d := range w.directions {
		ops := d.history.Operations()
		rules := []rule{
			model.OnlyWritten, model.VersionsGrow, model.HiddenWhileSuspended(lease), model.WholeFiles(lease),
			model.FinalWithdrawals(lease),
		}

		if !end.Broken {
			final, err := d.finalRules(ctx, ops)
			if err != nil {
				return nil, fmt.Errorf("exchange: compare the objects from %s: %w", d.sender.name, err)
			}

			rules = append(rules, final...)
		}

		r, err := workload.Judge(d.sender.name+"-to-"+d.receiver.name, end, model.Exchange(lease), ops, rules...)
		if err != nil {
			return nil, err
		}

		if len(d.imports) == 0 && !r.Violated() && !end.Broken {
			return nil, fmt.Errorf("exchange: the run is inconclusive: no client at %s has seen a copy", d.receiver.name)
		}

		countRecords(&r, ops)
		results = append(results, r)
	}

	return results, nil
}

// rule returns the violations in a history.
type rule = func([]model.ExchangeOperation) []string

// countRecords adds the numbers of downloads and purges to a result.
func countRecords(r *workload.Result, ops []model.ExchangeOperation) {
	for _, o := range ops {
		r.Downloads += len(o.Output.Files)
		if o.Input.Step == model.PurgeOriginal && o.Outcome == history.OK {
			r.Purges++
		}
	}
}

// finalRules returns the rules about the state after the faults.
func (d *direction) finalRules(ctx context.Context, ops []model.ExchangeOperation) ([]rule, error) {
	c := comparison{direction: d, purged: map[string]bool{}, unverified: map[string]bool{}}
	for _, o := range ops {
		id := o.Input.Object
		mayHaveEffect := o.Outcome == history.OK || o.Outcome == history.Unknown
		c.purged[id] = c.purged[id] || (o.Input.Step == model.PurgeOriginal && mayHaveEffect)
		c.unverified[id] = c.unverified[id] || o.Input.Step == model.PutFile
	}

	// The last attempt continues after the context has ended.
	whole := context.WithoutCancel(ctx)
	differences, err := c.differences(whole)
	for err == nil && len(differences) > 0 && sleep.For(ctx, workload.Backoff) {
		differences, err = c.differences(whole)
	}

	if err != nil {
		return nil, err
	}

	confirmed, err := d.confirmedPurges(whole)

	return []rule{func([]model.ExchangeOperation) []string { return differences }, model.ConfirmedPurges(confirmed)}, err
}

// comparison compares both sides of a direction after the faults. Its maps are by the ID of the original.
type comparison struct {
	*direction
	// purged are the objects that may have been purged. The restore of the sender can bring one back, but not its copy.
	purged map[string]bool
	// unverified are the objects whose files have not been found equal yet.
	unverified map[string]bool
}

// differences describes the objects that differ, or else the work that the sender has left, or else the files.
func (c *comparison) differences(ctx context.Context) ([]string, error) {
	var shared []model.Copy
	var held []objects.Object
	var status connector.Connector

	err := c.sender.insist(ctx, c.sender.admin, func(ctx context.Context, r op.Runner) (err error) {
		if status, err = connector.Get.Call(ctx, r, connector.GetInput{ID: c.sender.connector}); err == nil {
			shared, err = c.shared(ctx, r)
		}

		return err
	})
	if err != nil {
		return nil, err
	}

	err = c.receiver.insist(ctx, c.receiver.member, func(ctx context.Context, r op.Runner) (err error) {
		held, err = c.list(ctx, r)
		return err
	})
	if err != nil {
		return nil, err
	}

	isRefused := func(o model.Copy) bool { return c.purged[o.Object] && !slices.Contains(copies(held...), o) }
	if differences := compare(slices.DeleteFunc(shared, isRefused), copies(held...)); len(differences) > 0 {
		return differences, nil
	}

	if purges, files := status.UnconfirmedPurges, status.FilesWaiting; purges+files > 0 {
		return []string{fmt.Sprintf("after the faults, %d purges are unconfirmed, and %d files wait", purges, files)}, nil
	}

	return c.fileDifferences(ctx, held)
}

// fileDifferences describes the copies whose files differ from the original files.
func (c *comparison) fileDifferences(ctx context.Context, held []objects.Object) (differences []string, _ error) {
	for _, o := range held {
		if !c.unverified[o.Origin.ObjectID] {
			continue
		}

		difference, err := c.compareFiles(ctx, o)
		if err != nil {
			return nil, err
		}

		if difference == "" {
			delete(c.unverified, o.Origin.ObjectID)
		} else {
			differences = append(differences, difference)
		}
	}

	return differences, nil
}

// confirmedPurges returns the objects for which the receiver has signed a receipt with the code purged.
func (d *direction) confirmedPurges(ctx context.Context) (map[string]bool, error) {
	confirmed := map[string]bool{}
	in := traffic.TrafficInput{ID: d.receiver.connector, Direction: traffic.Received, Outcome: wire.Withdrawn}
	in.Limit = op.MaxLimit

	err := d.receiver.insist(ctx, d.receiver.admin, func(ctx context.Context, r op.Runner) error {
		for item, err := range client.Pages(ctx, r, traffic.Traffic, in) {
			if err != nil {
				return err
			}

			if item.Purge && item.Code == wire.CodePurged {
				confirmed[item.ObjectID] = true
			}
		}

		return nil
	})

	return confirmed, err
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
