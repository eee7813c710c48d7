package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/dataowner"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/internal/bytesize"
	"github.com/weir-store/weir/server/offline"
)

func newCompact(target *remote.Target) *cobra.Command {
	var data string
	c := &cobra.Command{
		Use: "compact", Short: "Compact the storage of a stopped node",
		Long: "Compact rewrites the state and frees the disk space that a running node frees gradually. It removes no\n" +
			"readable data: the history stays complete. It needs free space for a second copy of the state. A crash leaves\n" +
			"either the old state or the new one. The node must be stopped.\n\n" +
			"From feature level 12 on, it also converts rows from before that level to a form that needs less space.\n" +
			"Stop the node with SIGTERM for that: after a crash, the raised level may be only in the Raft log.",
		Example: "  weir db compact --data /var/lib/weir",
	}
	c.Flags().StringVar(&data, "data", "", "data directory of the stopped node")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if data == "" {
			return &failure.UsageError{Key: "--data", Problem: "is missing", Fix: "name the data directory of the stopped node"}
		}
		if _, err := os.Stat(data); err != nil {
			return &failure.UsageError{Key: "--data", Problem: "does not exist", Fix: "name the data directory of the stopped node"}
		}

		var done offline.Compaction
		err := dataowner.Change(data, c.ErrOrStderr(), func() (err error) {
			done, err = offline.Compact(c.Context(), data)
			return err
		})
		if err != nil {
			return err
		}
		return target.Report(c, done, fmt.Sprintf("The state took %s and now takes %s. It has feature level %d.\n",
			bytesize.Format(done.Before), bytesize.Format(done.After), done.Level))
	}
	return c
}
