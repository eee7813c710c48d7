package database

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// period describes when a feature level came into force.
type period struct {
	Level uint64 `json:"level"`
	// Since, By and Revision are empty for the initial level if the trail no longer contains its
	// beginning.
	Since    string `json:"since,omitempty"`
	By       urn.ID `json:"by,omitempty"`
	Revision uint64 `json:"revision,omitempty"`
}

func newHistory(target *remote.Target) *cobra.Command {
	return &cobra.Command{
		Use: "history", Short: "Show the time, actor and revision at which each feature level was raised",
		Long: "History reads the audit trail and requires permission to do so. The first level is the one that the cluster was\n" +
			"created with.",
		Example: "  weir db history",
		RunE: target.RunE(func(c *cobra.Command, _ []string, runner op.Runner) error {
			periods, err := history(c.Context(), runner)
			if err != nil {
				return &failure.CallError{Err: err}
			}
			return target.Print(c, periods)
		}),
	}
}

// history returns all feature levels, newest first. Each entry of the trail raised the level by
// one.
func history(ctx context.Context, runner op.Runner) ([]period, error) {
	now, err := system.StatusQuery.Call(ctx, runner, system.StatusInput{})
	if err != nil {
		return nil, err
	}
	var periods []period
	level := now.Level
	raised := audit.EntriesInput{Filter: audit.Filter{Operation: system.RaiseLevel.Name, Outcome: "ok"}, Order: "-sequence"}
	for e, err := range client.Pages(ctx, runner, audit.Entries, raised) {
		if err != nil {
			return nil, err
		}
		periods = append(periods, period{level, e.Timestamp, e.ActorID, e.Revision})
		level--
	}
	first := period{Level: level}
	founded, err := audit.Entries.Call(ctx, runner, audit.EntriesInput{Paging: op.Paging{Limit: 1}})
	if err != nil {
		return nil, err
	}
	if len(founded.Items) > 0 && founded.Items[0].Sequence == 1 {
		e := founded.Items[0]
		first.Since, first.By, first.Revision = e.Timestamp, e.ActorID, e.Revision
	}
	periods = append(periods, first)
	slices.Reverse(periods)
	return periods, nil
}
