package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/jepsen"
)

// outage is jepsen.Blackout, jepsen.Power or jepsen.Rolling.
type outage func(ctx context.Context, c *jepsen.Config, times, clients int) (*jepsen.Outage, error)

// blackoutCommand returns the command weir-jepsen blackout.
func blackoutCommand() *cobra.Command {
	defaults := outageDefaults{times: 50, clients: 64, every: 2 * time.Second}
	cmd, _ := outageCommand(jepsen.Blackout, defaults, &cobra.Command{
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

// powerCommand returns the command weir-jepsen power.
func powerCommand() *cobra.Command {
	defaults := outageDefaults{times: 200, clients: 8, every: time.Second / 4}
	cmd, _ := outageCommand(jepsen.Power, defaults, &cobra.Command{
		Use:   "power",
		Short: "Cut the power of all nodes repeatedly, and verify every acknowledged write",
		Long: `Power puts each node on its own file system in an image on a loop device. A cut stops all nodes at once
and discards everything that has not reached the devices; an unsynced control file must be lost. The cuts hit
first starts, writes, compactions and rotations of the keyring, and a new cluster starts after every eighth.
It runs the same checks as blackout, and each rotation must end.

It requires Linux, root and mkfs.ext4. The program needs no failpoints.`,
		Example: `  weir-jepsen power --times 200
  weir-jepsen power --times 40 --log-store wal`,
	})
	return cmd
}

// rollingCommand returns the command weir-jepsen rolling.
func rollingCommand() *cobra.Command {
	defaults := outageDefaults{times: 3, clients: 64, every: 2 * time.Second}
	cmd, o := outageCommand(jepsen.Rolling, defaults, &cobra.Command{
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

// outageDefaults are the default values of the flags of an outage.
type outageDefaults struct {
	times, clients int
	every          time.Duration
}

func outageCommand(run outage, defaults outageDefaults, cmd *cobra.Command) (*cobra.Command, *options) {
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
	f.DurationVar(&c.Every, "every", defaults.every, "mean time between two rounds")
	f.IntVar(&times, "times", defaults.times, "number of rounds")
	f.IntVar(&clients, "clients", defaults.clients, "number of writing clients")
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
		r.Rounds(), r.Times, r.Clients, r.Acknowledged, len(r.Lost), r.Failed, r.Seed)
	for _, activity := range slices.Sorted(maps.Keys(r.During)) {
		fmt.Printf("  during %s: %d\n", activity, r.During[activity])
	}
	for _, l := range r.Lost {
		fmt.Println("  lost:", l)
	}
	showFaults(os.Stdout, r.Faults)
	fmt.Printf("audit trail: %d entries, always valid, equal on all nodes and continued: %v\n", r.Chain.Entries, r.Chain.Valid)
}
