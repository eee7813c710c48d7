package connectors

import (
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// newReclaim returns the command for an original that a restored copy has displaced. The partner holds the suspension of the copy
// as one of this side, and only a statement of this side ends it. The calls work at every feature level and with every partner.
func newReclaim(target *remote.Target) *cobra.Command {
	return &cobra.Command{
		Use: "reclaim ID", Short: "Get a connector back after the partner has followed a restored copy of this cluster.",
		Long: "A backup that is restored without --as-copy takes the connectors over. If the original still runs, stop the copy, send\n" +
			"the partner the output of weir connector identity -o json, and wait until it has run weir connector repin.\n\n" +
			"Reclaim then suspends and resumes the connector, which ends the suspension that the copy left at the partner, and\n" +
			"compares the objects of both sides. A connector that you have suspended stays suspended until you resume it.",
		Example: "  weir connector reclaim con_...", ValidArgsFunction: target.CompleteID(urn.PrefixConnector),
		Args: takesItsUsage,
		RunE: func(c *cobra.Command, args []string) error {
			shown, err := fetch(c, target, args[0])
			if err != nil {
				return err
			}
			runner, _, err := target.Connect(false)
			if err != nil {
				return err
			}
			ctx, cancel := target.Context(c.Context())
			defer cancel()
			id := shown.ID
			// More callers can suspend than resume. Retry needs the right to resume, so it fails for them before anything has changed.
			if _, err = connector.Retry.Call(ctx, runner, connector.RetryInput{ID: id}); err == nil && shown.SuspendedBy != nil && shown.SuspendedBy.Local {
				c.PrintErrf("warning: this side has suspended the connector; run weir connector resume %s\n", id)
			} else if err == nil {
				if _, err = connector.Suspend.Call(ctx, runner, connector.Input{ID: id}); err == nil {
					_, err = connector.Resume.Call(ctx, runner, connector.ResumeInput{ID: id})
				}
			}
			if err == nil {
				shown, err = connector.Retry.Call(ctx, runner, connector.RetryInput{ID: id, Compare: true})
			}
			if err != nil {
				return &failure.CallError{Err: err, Flags: map[string]string{"id": "ID"}}
			}
			raw, err := op.Marshal(shown)
			if err != nil {
				return err
			}
			return show(c, target.Output, raw, describe(&shown))
		},
	}
}
