package verbs

import (
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/op"
)

// tail prints the items of a feed until it is complete or the command is interrupted.
func (v *verb) tail(c *cobra.Command, runner op.Runner, call *op.Call) error {
	lines := output.NewChanges(c.OutOrStdout(), v.target.Output, v.layout)
	for m, err := range client.Follow(c.Context(), runner, op.Feed[op.JSON, op.JSON]{Operation: v.op}, call.Input) {
		switch {
		case c.Context().Err() != nil:
			return nil // interrupted by the user
		case err != nil:
			return err
		case m.Gap != nil:
			c.PrintErrf("some events are no longer available (%s); continuing at sequence %d\n", m.Gap.Reason, m.Gap.From)
		default:
			if err := lines.Append(m.Item); err != nil {
				return err
			}
		}
	}
	return nil
}
