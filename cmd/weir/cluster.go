package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cluster/damage"
	"github.com/weir-store/weir/cmd/weir/dataowner"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/bytesize"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/server"
)

// scrubPollInterval is the polling interval of a running scrub.
const scrubPollInterval = 500 * time.Millisecond

func newScrub(target *remote.Target) *cobra.Command {
	var in system.ScrubInput
	c := &cobra.Command{
		Use: system.StartScrub.Verb, Short: system.StartScrub.Summary, Args: noArguments,
		Long: "Scrub verifies the checksums of all data on every node, or on the node given by --node-id, and waits for the\n" +
			"result. Nodes also scrub themselves once a day, at a limited rate (--scrub-every and --scrub-rate of weir\n" +
			"serve). A node that finds damage stops; see weir cluster heal --help.\n" +
			"STATES EQUAL AT is the time of the last comparison of the replicas, which runs on its own (--compare-every).\n" +
			"The exit status is 7 if a node found damage or became unreachable.",
		Example: "  weir cluster scrub\n  weir cluster scrub --node-id n2 --output json",
	}
	c.Flags().StringVar(&in.NodeID, "node-id", "", "node to scrub (default: all nodes)")
	c.RunE = target.RunE(func(c *cobra.Command, _ []string, runner op.Runner) error {
		done, err := awaitScrub(c.Context(), runner, in)
		if err != nil {
			return err
		}
		if err := target.Report(c, done, describeScrubs(done)); err != nil {
			return err
		}
		for _, s := range done.Nodes {
			if s.Problem != "" || s.Error != "" {
				return fault.New(fault.DataDamaged, "%s found damage, or became unreachable during the scrub; see its log", s.NodeID)
			}
		}
		return nil
	})
	return c
}

// awaitScrub starts a scrub on the nodes and shows the progress until all have finished.
func awaitScrub(ctx context.Context, runner op.Runner, in system.ScrubInput) (system.Scrubs, error) {
	bar := terminal.NewBar(os.Stderr)
	defer bar.Clear()
	now, err := system.StartScrub.Call(ctx, runner, in)
	for err == nil {
		var read, whole int64
		running := 0
		for _, s := range now.Nodes {
			if s.Running {
				running++
				read, whole = read+s.Read, whole+s.Expected
			}
		}
		if running == 0 {
			return now, nil
		}
		bar.Show(read, whole, fmt.Sprintf("%d nodes, %s", running, bytesize.Format(read)))
		if !sleep.For(ctx, scrubPollInterval) {
			return now, ctx.Err()
		}
		now, err = system.ShowScrubs.Call(ctx, runner, in)
	}
	return now, err
}

func describeScrubs(s system.Scrubs) string {
	rows := [][]string{{"NODE", "RESULT", "ENDED", "MIB", "STATES EQUAL AT"}}
	for _, n := range s.Nodes {
		result := "no damage found"
		switch {
		case n.Error != "":
			result = n.Error
		case n.Problem != "":
			result = n.Problem
		}
		ended, compared := "-", "-"
		if n.EndedAt != 0 {
			ended = n.EndedAt.String()
		}
		if n.ComparedAt != 0 {
			compared = n.ComparedAt.String()
		}
		rows = append(rows, []string{n.NodeID, result, ended, strconv.FormatInt(n.Bytes>>20, 10), compared})
	}
	return output.Columns(rows)
}

func newHeal(target *remote.Target) *cobra.Command {
	var data string
	var force bool
	c := &cobra.Command{
		Use: "heal", Short: "Set aside the damaged data of a stopped node, so that it copies the data again", Args: noArguments,
		Long: "Heal inspects the data directory of a node that stopped because of damaged data, and moves unusable files aside;\n" +
			"it deletes nothing. If the Raft log and the vote are intact, the node keeps its place in the cluster and rebuilds\n" +
			"its state from its log or from another node. Otherwise the node must join as a new server: remove the old one from\n" +
			"the cluster first.\n\n" +
			"The other nodes must have a majority without this one.",
		Example: "  weir cluster heal --data /var/lib/weir",
	}
	c.Flags().StringVar(&data, "data", "", "data directory of the stopped node")
	c.Flags().BoolVar(&force, "force", false, "set the state aside even if the node recorded no damage")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if data == "" {
			return &failure.UsageError{Key: "--data", Problem: "is missing", Fix: "name the data directory of the stopped node"}
		}
		if _, err := os.Stat(data); errors.Is(err, fs.ErrNotExist) {
			return &failure.UsageError{Key: "--data", Problem: "does not exist", Fix: "name the data directory of the stopped node"}
		}

		var healed *damage.Healed
		err := dataowner.Change(data, c.ErrOrStderr(), func() (err error) {
			healed, err = server.Heal(data, force)
			return err
		})
		if errors.Is(err, damage.ErrWhole) {
			return &failure.UsageError{Key: "--data", Problem: "has no recorded damage", Fix: "start the node, or use --force to have it copy the state anyway"}
		}
		if err != nil {
			return err
		}
		return target.Report(c, healedParts{healed.Aside, healed.Moved, healed.Again}, describeHealed(healed))
	}
	return c
}

// healedParts lists the files that were set aside, and reports whether the node keeps its place in
// the cluster.
type healedParts struct {
	Aside string   `json:"aside"`
	Moved []string `json:"moved"`
	Keeps bool     `json:"keeps_place"`
}

func describeHealed(h *damage.Healed) string {
	text := "Moved to " + h.Aside + ":\n  " + strings.Join(h.Moved, "\n  ") + "\n"
	if h.Again {
		text += "\nThe Raft log and the vote are intact. Start the node: it rebuilds its state from its log or from another node.\n"
	} else {
		text += "\nThe Raft log or the vote is damaged, so the node must join as a new server. Run on another node:\n" +
			"  weir cluster remove " + h.Node + "\nthen start this node: it joins, copies the state and becomes a voter.\n"
	}
	return text + "Delete " + h.Aside + " when the node is ready and you no longer need the damaged files.\n" +
		"If the disk has no room for a second state, delete it or move it to another disk before you start the node.\n"
}
