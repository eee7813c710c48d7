package agents

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// maxMerges is the number of merges that noteMerges names.
const maxMerges = 5

// noteMerges tells that the undo of an agent with a branch leaves its merged changes, and names the newest merges that the caller sees.
func noteMerges(c *cobra.Command, runner op.Runner, a agent.Agent) {
	if !a.EnvironmentID.IsBranch() {
		return
	}
	filter := audit.Filter{Operation: branch.Merge.Name, ScopeID: objects.HomeOf(a.EnvironmentID), Since: a.CreatedAt}
	c.PrintErrln("note: merged changes stay live, since they are the writes of their reviewer; " +
		"to undo a merge, run weir undo with its request")
	c.PrintErrf("  to list the merges of the agent's branch: weir audit entries --operation %s --scope-id %s -o wide\n", filter.Operation, filter.ScopeID)
	in := audit.EntriesInput{Filter: filter, Order: "-sequence", Changes: true, Paging: op.Paging{Limit: op.MaxLimit}}
	page, _ := audit.Entries.Call(c.Context(), runner, in) // the note is complete without them
	var named []string
	for _, e := range page.Items {
		if e.RequestID != "" && len(named) < maxMerges && !slices.Contains(named, e.RequestID) {
			named = append(named, e.RequestID)
			c.PrintErrf("  the merge at %s has the request %s\n", output.Clean(e.Timestamp), output.Clean(e.RequestID))
		}
	}
}
