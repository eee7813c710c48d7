package main

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/op"
)

// newBatch returns the command weir batch.
func newBatch(target *remote.Target) *cobra.Command {
	var file, key string
	c := &cobra.Command{
		Use: "batch", Short: "Run several operations atomically", Args: noArguments,
		Long: "Batch reads {\"operations\": [{\"op\": NAME, \"input\": {...}}, ...]} and runs all of the operations or none of\n" +
			"them, in one log entry. Write {\"$result\": [0, \"id\"]} in place of an id to use the id that the first operation\n" +
			"returned. To put the ID of a new object into data, name the place beside input:\n" +
			"\"ids\": {\"/data/invoice_id\": 0}.",
		Example: "  weir batch --file changes.json",
	}
	c.Flags().StringVarP(&file, "file", "f", "-", "JSON file of operations; - reads the standard input")
	c.Flags().StringVar(&key, "idempotency-key", "", "key under which a retried call takes effect once (default: a random key)")
	target.Register(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		raw, err := verbs.ReadFile(c.InOrStdin(), file)
		if err != nil {
			return &failure.UsageError{Key: "--file", Problem: "can't be read: " + err.Error(), Fix: "name a file of operations"}
		}
		items, err := verbs.Operations("--file", raw)
		if err != nil {
			return err
		}
		runner, endpoint, err := target.Connect(false)
		if err != nil {
			return err
		}
		call := &op.Call{Items: items, Token: endpoint.Token, IdempotencyKey: cmp.Or(key, verbs.Random()), RequestID: verbs.Random()}
		reply, err := target.Patient(runner).Run(c.Context(), call)
		if err != nil {
			return &failure.CallError{RequestID: call.RequestID, IdempotencyKey: call.IdempotencyKey, Err: err}
		}

		verbs.Warn(c, reply)
		verbs.WarnOfResults(c, reply)
		verbs.NoteShares(c, reply)
		if target.Output == output.Table {
			reply.Output = verbs.WithoutFindings(reply.Output)
		}

		return output.IgnoreNoID(verbs.Show(c.OutOrStdout(), target.Output, reply, output.Layout{}))
	}
	return c
}
