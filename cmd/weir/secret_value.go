package main

import (
	"encoding/json"
	"io"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
)

// printBareValues makes weir secret resolve and reveal print only the value. Only the flag --output
// selects another format, so that a saved context can't change what a script reads.
func printBareValues(noun *cobra.Command, target *remote.Target) {
	printValue := func(c *cobra.Command, raw op.JSON) error {
		if c.Flags().Changed("output") {
			return verbs.Show(c.OutOrStdout(), target.Output, &op.Reply{Output: raw})
		}
		var out secrets.Value
		if err := json.Unmarshal(raw, &out); err != nil {
			return err
		}
		_, err := io.WriteString(c.OutOrStdout(), out.Value)
		return err
	}
	for _, derived := range noun.Commands() {
		for _, o := range []*op.Operation{secrets.Resolve.Operation, secrets.Reveal.Operation} {
			if derived.Name() == o.Verb {
				c := verbs.Printing(o, target, printValue)
				c.Long += "\n\nThe command prints only the value, without a line break. With -o json it prints the whole reply."
				noun.RemoveCommand(derived)
				noun.AddCommand(c)
			}
		}
	}
}
