package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cmd/weir/dataowner"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/offline"
)

func newRecover(target *remote.Target) *cobra.Command {
	var data, accept string
	c := &cobra.Command{
		Use: "recover", Short: "Make a stopped node the only member after the majority was lost", Args: noArguments,
		Long: "Recover is the last resort if a majority of the nodes is lost for good. It changes the data directory of a stopped\n" +
			"node and calls no store. It applies the entries in the node's log to its state and makes the node the only member.\n" +
			"Restart the node with the same flags; other nodes then join with empty directories and without --bootstrap-expect,\n" +
			"so that they cannot form a separate cluster.\n\n" +
			"Acknowledged entries that this node never received are lost. Entries that it received but that were never\n" +
			"acknowledged may take effect. Choose the node with the highest index.\n\n" +
			"Never restart a lost node with its old directory: two of them could form the old cluster again. Without\n" +
			"--accept-loss the command changes nothing and shows what it would do.",
		Example: "  weir cluster recover --data /var/lib/weir\n  weir cluster recover --data /var/lib/weir --accept-loss 570f23a467695ebaaa873f20754f6c49",
	}
	c.Flags().StringVar(&data, "data", "", "data directory of the stopped node")
	c.Flags().StringVar(&accept, "accept-loss", "", "id of the cluster, to confirm that its other members and their unreplicated data are lost")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if data == "" {
			return &failure.UsageError{Key: "--data", Problem: "is missing", Fix: "name the data directory of a stopped node"}
		}
		r, err := recoverData(c, data, accept)
		if err != nil {
			return err
		}
		others := "no other members"
		if len(r.Others) > 0 {
			others = strings.Join(r.Others, ", ")
		}
		text := output.Columns([][]string{
			{"cluster", r.Cluster},
			{"node", r.Node},
			{"last log index", strconv.FormatUint(r.Index, 10)},
			{"unconfirmed", fmt.Sprintf("%d log entries that the others may not have accepted", r.Unsure)},
			{"members to drop", others},
		})
		if accept == "" {
			text += fmt.Sprintf("\nNothing was changed. If %s cannot be repaired, and no remaining node has a higher log index, run:\n  weir cluster recover --data %s --accept-loss %s\n", others, data, r.Cluster)
		} else {
			text += fmt.Sprintf("\n%s is now the only member. Start it with its previous flags; it ignores --bootstrap-expect and does not wait for the nodes in --join.\n"+
				"Once it is ready, start other nodes with empty directories, with --join pointing to this node, and without --bootstrap-expect.\n", r.Node)
		}
		return target.Report(c, r, text)
	}
	return c
}

// recoverData recovers a data directory, or only inspects it if accept is empty.
func recoverData(c *cobra.Command, data, accept string) (r datadir.Recovery, err error) {
	run := func() (err error) {
		r, err = offline.Recover(data, accept == "")
		return err
	}

	if accept == "" {
		err = dataowner.Guard(data, run)
		return r, err
	}

	if id, err := datadir.ClusterIn(data); err != nil || id != accept {
		if _, err := recoverData(c, data, ""); err != nil { // it explains a directory without a cluster
			return r, err
		}
		return r, &failure.UsageError{
			Key: "--accept-loss", Problem: "is not the cluster id of this directory",
			Fix: "run the command without it, and check that this is the right directory",
		}
	}

	err = dataowner.Change(data, c.ErrOrStderr(), run)
	return r, err
}

// The steps of a cluster key rotation.
const stepAdd, stepUse, stepDrop = "add", "use", "drop"

func newRotateKeys(target *remote.Target) *cobra.Command {
	var file, step string
	c := &cobra.Command{
		Use: "rotate-keys", Short: "Rotate the cluster key without downtime, in three steps", Args: noArguments,
		Long: "Without flags, rotate-keys shows the fingerprints of the keys that each node uses and accepts, and the next step.\n" +
			"With --file and --step it changes a cluster key file, after checking that the cluster is ready for the step. Copy\n" +
			"the changed file to every node; the nodes reload it within seconds.\n\n" +
			"  add   generates a new key and appends it, so that all nodes accept it\n" +
			"  use   moves the last key to the front once all nodes accept it, so that all nodes use it\n" +
			"  drop  removes all other keys once all nodes use the first; nodes that have only an old key are locked out\n\n" +
			"Nodes that joined with a token need no file. The command never sends keys to the cluster.",
		Example: "  weir cluster rotate-keys\n  weir cluster rotate-keys --file /etc/weir/cluster.key --step add",
	}
	c.Flags().StringVar(&file, "file", "", "cluster key file to change")
	c.Flags().StringVar(&step, "step", "", "step: add, use or drop")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if (file == "") != (step == "") || step != "" && !slices.Contains([]string{stepAdd, stepUse, stepDrop}, step) {
			return &failure.UsageError{Key: "--step", Problem: "requires --file and one of add, use and drop", Fix: "see weir cluster rotate-keys --help"}
		}
		runner, _, err := target.Connect(false)
		if err != nil {
			return err
		}
		status, err := system.StatusQuery.Call(c.Context(), target.Patient(runner), system.StatusInput{})
		if err != nil {
			return err
		}
		if step != "" {
			if err := changeKeys(file, step, status.Nodes); err != nil {
				return err
			}
			_, err := fmt.Fprintf(c.OutOrStdout(), "%s was changed. Copy it to every node that has the cluster key, then run: weir cluster rotate-keys\n", file)
			return err
		}
		rows := [][]string{{"NODE", "USES", "ACCEPTS"}}
		for _, n := range status.Nodes {
			rows = append(rows, []string{n.ID, n.UsesKey, strings.Join(n.AcceptsKeys, " ")})
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "%s\n%s\n", output.Columns(rows), nextStep(status.Nodes))
		return err
	}
	return c
}

// nextStep describes the next step of a key rotation.
func nextStep(nodes []system.Node) string {
	first := nodes[0]
	for _, n := range nodes {
		switch {
		case n.UsesKey == "":
			return n.ID + " is unreachable or uses its own certificates: wait or restart it before the next step."
		case !slices.Equal(n.AcceptsKeys, first.AcceptsKeys):
			return "The cluster key files of the nodes differ, or were not reloaded yet. Copy the same file to all nodes."
		}
	}
	if len(first.AcceptsKeys) == 1 {
		return "All nodes use the same key and accept no other. To rotate it, continue with: --step add"
	}
	return "All nodes accept several keys. To use the last key, continue with: --step use. After that step, continue with: --step drop"
}
