package main

import (
	"os"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/bulk"
	"github.com/weir-store/weir/cmd/weir/remote"
)

// bulkGCPercent limits the garbage of an import or export. Most of their heap is the tables of the program, which never become garbage.
const bulkGCPercent = 35

// newBulk returns the commands weir import and weir export.
func newBulk(target *remote.Target) []*cobra.Command {
	line := newBar(os.Stderr)
	commands := bulk.Commands(target, bulk.Progress{Show: line.show, Clear: line.clear})
	for _, c := range commands {
		c.PreRun = func(*cobra.Command, []string) {
			if os.Getenv("GOGC") == "" {
				debug.SetGCPercent(bulkGCPercent)
			}
		}
	}
	return commands
}
