package main

import (
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/tour"
)

// newTour returns the command weir tour.
func newTour() *cobra.Command {
	var cfg tour.Config
	c := &cobra.Command{
		Use: "tour", Short: "Show the main features on three local nodes", Args: noArguments,
		Long: "The tour starts three nodes on loopback ports with a temporary data directory. It shares and queries objects,\n" +
			"revokes a share on another node, undoes the mistake of an agent, kills the leader, and verifies the audit trail.\n" +
			"It takes less than a minute and removes all its files. The exit status is 0 if all checks pass.\n\n" +
			"With --federation it starts two clusters, connects an organization of each, and sends an invoice.",
		Example: "  weir tour\n  weir tour --federation --keep",
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if cfg.Binary, err = os.Executable(); err != nil {
				return err
			}
			cfg.Out, cfg.Color, cfg.Dial = c.OutOrStdout(), terminal.Is(os.Stdout) && os.Getenv("NO_COLOR") == "", new(remote.Pool).Dial
			// A closed terminal or pipe must not end the tour before it has removed its nodes.
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
			ctx, stop := local.UntilHangup(c.Context())
			defer stop()
			return tour.Run(ctx, cfg)
		},
	}
	c.Flags().BoolVar(&cfg.Federation, "federation", false, "show two organizations on separate clusters that exchange objects")
	c.Flags().BoolVar(&cfg.Keep, "keep", false, "keep the nodes running afterwards, until Ctrl-C")
	return c
}
