package database

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/system"
)

// Command returns the command weir db with the given subcommands.
func Command(target *remote.Target, others ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: "db", Short: "Initialize, migrate, seed and compact the database",
		Long: "The store has no schema to migrate. Its feature level determines which records the log may contain; raise it\n" +
			"once every node runs a version that supports it.\n\n" +
			"Calls end after --timeout or on interrupt, and hold no locks.",
	}
	status := verbs.Command(system.StatusQuery.Operation, target)
	status.Example = "  weir db status"
	snapshot := verbs.Command(system.TakeSnapshot.Operation, target)
	snapshot.Example = "  weir db snapshot"
	target.Register(c)
	c.AddCommand(newInit(target), status, snapshot, newWait(target), newVersion(target), newHistory(target), newMigrate(target), newRollback(target), newSeed(target))
	c.AddCommand(others...)
	return c
}

func newInit(target *remote.Target) *cobra.Command {
	return &cobra.Command{
		Use: "init", Short: "Wait until the started nodes have formed a cluster, and show it",
		Long: "Nodes form a cluster as soon as they have found as many nodes as weir serve --bootstrap-expect requires. Init waits\n" +
			"for it, up to --timeout. On an existing cluster it shows the status and changes nothing.",
		Example: "  weir db init --timeout 1m",
		RunE: func(c *cobra.Command, _ []string) error {
			formed, err := condition(target, "leader")
			if err != nil {
				return err
			}
			ctx, cancel := target.Context(c.Context())
			defer cancel()
			if err := await(ctx, formed); err != nil {
				return err
			}
			runner, _, err := target.Connect(false)
			if err != nil {
				return err
			}
			s, err := system.StatusQuery.Call(ctx, runner, system.StatusInput{})
			if err != nil {
				return &failure.CallError{Err: err}
			}
			return target.Print(c, s)
		},
	}
}

func newWait(target *remote.Target) *cobra.Command {
	what := "ready"
	c := &cobra.Command{
		Use: "wait", Short: "Wait until the store is ready, has a leader, or has reached a revision",
		Long: "Wait polls a node until the condition holds, up to --timeout. Every change returns its revision. An index is that\n" +
			"of an entry in the Raft log, as weir db status shows it for each node. Both are compared on the node that answers.",
		Example: "  weir db wait --for leader --timeout 1m\n  weir db wait --for revision=4711",
	}
	c.Flags().StringVar(&what, "for", what, "condition: ready, leader, revision=N or index=N")
	c.RunE = func(c *cobra.Command, _ []string) error {
		ask, err := condition(target, what)
		if err != nil {
			return err
		}
		ctx, cancel := target.Context(c.Context())
		defer cancel()
		return await(ctx, ask)
	}
	return c
}

// condition parses the value of --for.
func condition(target *remote.Target, what string) (func(context.Context) error, error) {
	name, number, _ := strings.Cut(what, "=")
	least, err := strconv.ParseUint(number, 10, 64)
	switch {
	case what == "ready":
		p, err := newProbe(target, nil)
		if err != nil {
			return nil, err
		}
		return p.passes, nil
	case what != "leader" && (name != "revision" && name != "index" || err != nil):
		return nil, &failure.UsageError{Key: "--for", Problem: "is not a condition", Fix: "use ready, leader, revision=N or index=N"}
	}
	runner, _, err := target.Connect(false)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error {
		s, err := system.StatusQuery.Call(ctx, runner, system.StatusInput{})
		switch {
		case err != nil:
			return &failure.CallError{Err: err}
		case s.LeaderID == "":
			return fault.New(fault.NoLeader, "the cluster has no leader")
		}
		reached := s.Revision
		for _, n := range s.Nodes {
			if name == "index" && n.ID == s.NodeID {
				reached = n.Index
			}
		}
		if reached < least {
			return fault.New(fault.IndexNotReached, "%s is at %s %d", s.NodeID, name, reached)
		}
		return nil
	}, nil
}
