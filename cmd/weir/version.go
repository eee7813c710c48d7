package main

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/buildinfo"
)

// version is the release of the program, with its commit and the newest feature level that it supports.
type version struct {
	Version string `json:"version"`
	Commit  string `json:"commit"`
	Level   uint64 `json:"level"`
}

func versionText() string {
	return buildinfo.Release + " (commit " + cmp.Or(buildinfo.Commit(), "unknown") + ")"
}

func newVersion(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "version", Short: "Show the version of this program", Args: noArguments,
		Long: "Show the release of this program and the commit that it was built from. The commit is unknown if the build did not\n" +
			"record it, as with go build -buildvcs=false or go install of a tag. In a checkout, make build records it.\n\n" +
			"To see the release of a running node, use weir cluster diagnostics -o jsonpath=.program.",
		RunE: func(c *cobra.Command, _ []string) error {
			return target.Report(c, version{buildinfo.Release, buildinfo.Commit(), system.Level}, "weir "+versionText()+"\n")
		},
	}
	c.Flags().VarP(&target.Output, "output", "o", output.Usage)
	return c
}
