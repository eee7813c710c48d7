package tour

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

// mergeRequest is the ID of the request that merges the branch.
const mergeRequest = "tour-merge"

func review(ctx context.Context, t *tour) error {
	alice := t.as(t.alice.token)
	created, err := agent.Create.Call(ctx, alice, agent.CreateInput{Name: "bookkeeper", Branch: new(true)})
	if err != nil {
		return err
	}

	bookkeeper := t.as(created.Token)
	if _, err := objects.Patch.Call(ctx, bookkeeper, objects.PatchInput{ID: t.rent, Patch: paid}); err != nil {
		return fmt.Errorf("the agent proposes: %w", err)
	}
	t.report("a second agent, with a branch of its own, marks rent as paid")
	if err := t.expectOpen(ctx, "the agent's query", bookkeeper, "laptop"); err != nil {
		return err
	}
	if err := t.expectOpen(ctx, "Alice's query", alice, "rent", "laptop"); err != nil {
		return err
	}

	if err := t.mergeRent(ctx, created.EnvironmentID); err != nil {
		return err
	}
	if err := t.expectOpen(ctx, "Alice merges it; Alice's query", alice, "laptop"); err != nil {
		return err
	}

	undoMerge := temporal.CreateInput{RequestID: mergeRequest, Mode: temporal.Fields}
	if _, err := temporal.Create.Call(ctx, alice, undoMerge); err != nil {
		return fmt.Errorf("alice rolls back the merge: %w", err)
	}
	return t.expectOpen(ctx, "one rollback undoes the merge; Alice's query", alice, "rent", "laptop")
}

// mergeRent reports the only change in a branch, and merges it as Alice.
func (t *tour) mergeRent(ctx context.Context, id urn.ID) error {
	alice, in := t.as(t.alice.token), environments.Input{ID: id}
	diff, err := branch.Diff.Call(ctx, alice, branch.DiffInput{Input: in})
	if err != nil {
		return fmt.Errorf("alice reviews: %w", err)
	}
	if len(diff.Items) != 1 || diff.Items[0].ID != t.rent {
		return fmt.Errorf("the diff has %d items, expected only the invoice for the rent", len(diff.Items))
	}
	change := diff.Items[0]
	t.report("Alice reads the diff: the status of rent changes from %s to %s", change.Changed["status"].Old, change.Changed["status"].New)
	named := remote.Adjusting(alice, func(call *op.Call) { call.RequestID = mergeRequest })
	if _, err := branch.Merge.Call(ctx, named, branch.MergeInput{Input: in, Items: []branch.Item{{ID: change.ID, State: change.State}}}); err != nil {
		return fmt.Errorf("alice merges: %w", err)
	}
	return nil
}
