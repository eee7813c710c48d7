package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/jepsen"
)

// outage is jepsen.Blackout or jepsen.Rolling.
type outage func(ctx context.Context, c *jepsen.Config, times, clients int) (*jepsen.Outage, error)

// blackoutCommand returns the command weir-jepsen blackout.
func blackoutCommand() *cobra.Command {
	cmd, _ := outageCommand(jepsen.Blackout, 50, &cobra.Command{
		Use:   "blackout",
		Short: "Kill all nodes repeatedly under load, and verify every acknowledged write",
		Long: `Blackout writes at full speed, kills all nodes at once with SIGKILL, and restarts them. After each restart
it checks that every object has its last acknowledged version or a later one, that the audit trail of every
node verifies with the same head, and that the trail continues the earlier one. At the end it reads every
acknowledged write.`,
		Example: `  weir-jepsen blackout --times 50 --clients 64`,
	})
	return cmd
}

// rollingCommand returns the command weir-jepsen rolling.
func rollingCommand() *cobra.Command {
	cmd, o := outageCommand(jepsen.Rolling, 3, &cobra.Command{
		Use:   "rolling",
		Short: "Restart all nodes one by one under load, and verify that no write fails",
		Long: `Rolling writes at full speed with retries like an application, restarts one node after the other, and runs
the checks of blackout. No write may fail permanently. With --previous the nodes start with the program of
that revision and are upgraded to this one.`,
		Example: `  weir-jepsen rolling --times 3 --clients 64
  weir-jepsen rolling --times 1 --previous HEAD~1`,
	})
	previousFlag(cmd, o)
	return cmd
}

func outageCommand(run outage, often int, cmd *cobra.Command) (*cobra.Command, *options) {
	c := jepsen.Config{Log: os.Stderr}
	var o options
	var times, clients int
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return withPrograms(cmd.Context(), &c, o, func() error {
			report, err := run(cmd.Context(), &c, times, clients)
			if err == nil && !report.Passed() {
				err = fmt.Errorf("a check failed; repeat the run with --seed %d", c.Seed)
			}
			return conclude(&c, o, report, showOutage, err)
		})
	}
	registerFlags(cmd, &c, &o)
	f := cmd.Flags()
	f.DurationVar(&c.Every, "every", 2*time.Second, "mean time between two rounds")
	f.IntVar(&times, "times", often, "number of rounds")
	f.IntVar(&clients, "clients", 64, "number of writing clients")
	return cmd, &o
}

// conclude prints the report of a run if there is one, and adds the folder of the run to its error.
func conclude[R any](c *jepsen.Config, o options, report *R, show func(*R), err error) error {
	if report != nil && o.output == "json" {
		err = errors.Join(err, json.NewEncoder(os.Stdout).Encode(report))
	} else if report != nil {
		show(report)
	}
	if err != nil {
		return fmt.Errorf("%w; data and logs are in %s", err, c.Dir)
	}
	return nil
}

func showOutage(r *jepsen.Outage) {
	fmt.Printf("%d of %d rounds with %d clients: %d writes acknowledged, %d of them lost, %d failed (seed %d)\n",
		len(r.Faults), r.Times, r.Clients, r.Acknowledged, len(r.Lost), r.Failed, r.Seed)
	for _, l := range r.Lost {
		fmt.Println("  lost:", l)
	}
	showFaults(os.Stdout, r.Faults)
	fmt.Printf("audit trail: %d entries, always valid, equal on all nodes and continued: %v\n", r.Chain.Entries, r.Chain.Valid)
}
