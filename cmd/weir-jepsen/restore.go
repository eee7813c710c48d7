package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/jepsen"
)

// restoreCommand returns the command weir-jepsen restore.
func restoreCommand() *cobra.Command {
	c := jepsen.Config{Log: os.Stderr}
	var o options
	var times int
	cmd := &cobra.Command{
		Use:   "restore",
		Short: "Lose all nodes, restore a backup, and check existing clients",
		Long: `Restore backs up a cluster, writes more data, deletes all nodes, and restores the backup. Then it continues
with a client that has seen revisions and versions of the lost data: its reads must succeed, and its changes
must not overwrite newer data.`,
		Example: `  weir-jepsen restore --times 3`,
		Args:    cobra.NoArgs,
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return withPrograms(cmd.Context(), &c, o, func() error {
			report, err := jepsen.Restore(cmd.Context(), &c, times)
			if err == nil && !report.Passed() {
				err = errors.New("a check failed")
			}
			return conclude(&c, o, report, showRestoration, err)
		})
	}
	registerFlags(cmd, &c, &o)
	cmd.Flags().IntVar(&times, "times", 2, "number of restores")
	return cmd
}

func showRestoration(r *jepsen.Restoration) {
	fmt.Printf("%d of %d restored; audit trail: %d entries, valid and equal on all nodes: %v\n", r.Restored, r.Times, r.Chain.Entries, r.Chain.Valid)
	for _, wrong := range r.Wrong {
		fmt.Println("  violation:", wrong)
	}
}
