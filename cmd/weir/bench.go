package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/bench"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
)

// newBench returns the command weir bench.
func newBench(target *remote.Target) *cobra.Command {
	line := terminal.NewBar(os.Stderr)
	c := bench.Command(target, line.Show, line.Clear)
	c.Args = noArguments
	return c
}
