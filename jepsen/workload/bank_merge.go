package workload

import (
	"context"
	"math/rand/v2"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// merge proposes a transfer in a new branch, and merges it. Only the merge is in the history, because the calls before
// it must not change a balance.
func (w *Bank) merge(ctx context.Context, r *rand.Rand, client int, node op.Runner) history.Outcome {
	in := randomTransfer(r)
	in.IsMerged = true
	if in.From == in.To { // the branch would have no change
		in.To = (in.To + 1) % model.BankAccounts
	}

	limited, cancel := w.Cluster.Within(ctx)
	defer cancel()

	created, err := environments.Create.Call(limited, node, environments.CreateInput{Name: "transfer", Branch: true})
	if err != nil {
		return history.Classify(err)
	}

	merge := branch.MergeInput{Input: environments.Input{ID: created.ID}}
	defer w.discard(ctx, node, merge.Input)

	if merge.Items, err = w.propose(limited, node, merge.Input, in); err != nil {
		return history.Classify(err)
	}

	return w.Record(ctx, client, in, func(ctx context.Context) (model.BankTotals, error) {
		_, err := branch.Merge.Call(ctx, node, merge)
		if err == nil {
			w.undos.add(history.Command(ctx, branch.Merge.Name), in)
		}

		return model.BankTotals{}, err
	})
}

// propose makes a transfer in a branch, and returns the items that merge it.
func (w *Bank) propose(
	ctx context.Context, node op.Runner, draft environments.Input, in model.BankCall,
) (items []branch.Item, err error) {
	call := w.transfer(in)
	call.Trace.EnvironmentID = draft.ID
	if _, err := node.Run(ctx, call); err != nil {
		return nil, err
	}

	diff, err := branch.Diff.Call(ctx, node, branch.DiffInput{Input: draft})
	for _, c := range diff.Items {
		items = append(items, branch.Item{ID: c.ID, State: c.State})
	}

	return items, err
}

// discard ends a branch. One that stays open after an error has no effect on the balances.
func (w *Bank) discard(ctx context.Context, node op.Runner, draft environments.Input) {
	ctx, cancel := w.Cluster.Within(ctx)
	defer cancel()

	_, _ = environments.Discard.Call(ctx, node, environments.DiscardInput{Input: draft})
}
