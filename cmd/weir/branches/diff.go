// Package branches contains the commands that review and merge a branch.
package branches

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// Commands returns diff and merge.
func Commands(target *remote.Target) []*cobra.Command {
	diff := verbs.Form{Example: "weir environment diff cleanup\n  weir environment diff cleanup --all -o json", Text: printDiff}
	c := diff.Command(branch.Diff.Operation, target)
	addExpand(c)

	return []*cobra.Command{c, newMerge(target)}
}

func addExpand(c *cobra.Command) {
	c.Flags().Bool("expand", false, "list all objects of equal changes, and not only the first 10")
}

// describeFor is describe with the names that the caller can read, and with the flags of a command.
func describeFor(c *cobra.Command, runner op.Runner, changes []*branch.Change) string {
	expand, _ := c.Flags().GetBool("expand") // both commands have it

	return describe(changes, namesIn(c.Context(), runner, changes), expand)
}

// printDiff prints all pages of a diff.
func printDiff(c *cobra.Command, runner op.Runner, call *op.Call) error {
	var in branch.DiffInput
	if err := op.Unmarshal(call.Input, &in); err != nil {
		return fmt.Errorf("read the input: %w", err)
	}
	asCalled := remote.Adjusting(runner, func(page *op.Call) { page.At, page.Stale, page.RequestID = call.At, call.Stale, call.RequestID })
	changes, err := readDiff(c.Context(), asCalled, in)
	if err != nil {
		return err
	}

	shown := describeFor(c, runner, changes)
	if len(changes) > 0 && in.Cursor == "" {
		shown += fmt.Sprintf("to merge exactly this diff: weir environment merge %s --state %s\n", in.ID, digestOf(changes))
	}

	_, err = fmt.Fprint(c.OutOrStdout(), shown)
	return err
}

// readDiff returns the changes of all pages.
func readDiff(ctx context.Context, runner op.Runner, in branch.DiffInput) (changes []*branch.Change, _ error) {
	if in.Limit == 0 {
		in.Limit = op.MaxLimit
	}
	for change, err := range client.Pages(ctx, runner, branch.Diff, in) {
		if err != nil {
			return nil, err
		}
		changes = append(changes, &change)
	}
	return changes, nil
}

// namesIn returns the labels of the objects of some changes, and the names of their authors.
func namesIn(ctx context.Context, runner op.Runner, changes []*branch.Change) map[urn.ID]string {
	subjects := slicesx.Map(changes, func(c *branch.Change) names.Subject {
		return verbs.SubjectOf(c.ID, c.Type, &objects.DiffOutput{Added: c.Added, Removed: c.Removed, Changed: c.Changed})
	})

	all := namesOfAuthors(ctx, runner, changes)
	maps.Copy(all, verbs.LabelsOf(ctx, runner, subjects))

	var mentioned []urn.ID
	for _, c := range changes {
		if c.ScopeID != "" {
			mentioned = append(mentioned, c.ScopeID)
		}

		if c.Referrers != nil {
			mentioned = append(mentioned, c.Referrers.IDs...)
		}
	}

	slices.Sort(mentioned)
	for id, name := range (&names.Labeler{Runner: runner}).Names(ctx, slices.Compact(mentioned)) {
		all[id] = cmp.Or(all[id], name)
	}

	return all
}

// maxNames is the number of authors whose names are looked up.
const maxNames = 20

// namesOfAuthors returns the display names of the first authors, as far as the caller can read them.
func namesOfAuthors(ctx context.Context, runner op.Runner, changes []*branch.Change) map[urn.ID]string {
	found := map[urn.ID]string{}
	for _, change := range changes {
		for _, author := range change.Authors {
			if author.ActorName != "" {
				found[author.ActorID] = author.ActorName
			}
			for _, id := range []urn.ID{author.PrincipalID, author.ActorID} {
				if _, known := found[id]; known || id == "" || len(found) >= maxNames {
					continue
				}
				p, _ := identity.Get.Call(ctx, runner, identity.GetInput{ID: id}) // without a name, the diff shows only the ID
				found[id] = p.DisplayName
			}
		}
	}
	return found
}
