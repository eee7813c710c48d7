package database

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/docs"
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

// levels contains the feature level in force.
type levels struct {
	Level uint64 `json:"level"`
	// Known is the newest feature level that every node supports.
	Known uint64 `json:"known"`
}

func readLevels(ctx context.Context, runner op.Runner) (levels, error) {
	s, err := system.StatusQuery.Call(ctx, runner, system.StatusInput{})
	if err != nil {
		return levels{}, &failure.CallError{Err: err}
	}
	l := levels{Level: s.Level}
	for i, n := range s.Nodes {
		if n.Level == 0 {
			return l, fault.New(fault.DependencyUnavailable, "%s is unreachable, so its supported feature levels are unknown", n.ID)
		}
		if i == 0 || n.Level < l.Known {
			l.Known = n.Level
		}
	}
	return l, nil
}

func newVersion(target *remote.Target) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Show the feature level in force, and the newest that every node supports",
		RunE: target.RunE(func(c *cobra.Command, _ []string, runner op.Runner) error {
			l, err := readLevels(c.Context(), runner)
			if err != nil {
				return err
			}
			return target.Print(c, l)
		}),
	}
}

func newMigrate(target *remote.Target) *cobra.Command {
	var to uint64
	c := &cobra.Command{
		Use: "migrate", Short: "Raise the feature level, once every node runs a version that supports it",
		Long: "Migrate raises the feature level step by step to --to, or to the newest level that every node supports. Before, each\n" +
			"node can return to the previous version; afterwards none can. If a node does not support the level, the command\n" +
			"fails and changes nothing. Before it raises a level that corrects results, it prints the list of them.",
		Example: "  weir db migrate\n  weir db migrate --to 2",
	}
	c.Flags().Uint64Var(&to, "to", 0, "target level (default: the newest that every node supports)")
	c.RunE = target.RunE(func(c *cobra.Command, _ []string, runner op.Runner) error {
		l, err := readLevels(c.Context(), runner)
		if err != nil {
			return err
		}
		done := system.Levels{Level: l.Level, Before: l.Level}
		to = cmp.Or(to, l.Known)
		for next := min(l.Level+1, to); next <= to && done.Level != to; next++ {
			if next > l.Level {
				if _, err := fmt.Fprint(c.ErrOrStderr(), changesOf(next)); err != nil {
					return err
				}
			}
			raised, err := system.RaiseLevel.Call(c.Context(), runner, system.RaiseLevelInput{Level: next})
			if err != nil {
				return &failure.CallError{Err: err}
			}
			done.Level = raised.Level
		}
		if err := target.Print(c, done); err != nil || done.Before >= keys.Since || done.Level < keys.Since {
			return err
		}
		return reportKeyring(c, target, runner)
	})
	return c
}

var markdownLink = regexp.MustCompile(`\[([^]]*)]\([^)]*\)`)

// changesOf returns the section of a feature level in the page about compatibility, or "" if it has none.
func changesOf(level uint64) string {
	title := fmt.Sprintf("Feature level %d\n", level)
	_, rest, ok := strings.Cut(docs.Compatibility, "\n## "+title)
	if !ok {
		return ""
	}
	section, _, _ := strings.Cut(rest, "\n## ")
	return title + markdownLink.ReplaceAllString(section, "$1") + "\n"
}

// reportKeyring waits until every node has the first epoch key, and tells the operator to copy the keyring again.
func reportKeyring(c *cobra.Command, target *remote.Target, runner op.Runner) error {
	ctx, cancel := target.Context(c.Context())
	defer cancel()
	err := await(ctx, func(ctx context.Context) error {
		s, err := keys.Status.Call(ctx, runner, op.Nothing{})
		if err == nil && (s.Epoch == 0 || len(s.WaitingFor) > 0) {
			return fault.New(fault.KeyringUnavailable, "not every node has the first epoch key yet")
		}
		return err
	})
	when := "now"
	if err != nil { // the level is raised all the same
		when = "when weir keyring status shows the state idle"
	}
	_, err = fmt.Fprintf(c.ErrOrStderr(), "The keyring gets its first epoch key with this level. Replace your copies of DATA/keyring %s:\n"+
		"older copies cannot open secrets and other sealed content in new backups.\n", when)
	return err
}

func newRollback(target *remote.Target) *cobra.Command {
	return &cobra.Command{
		Use: "rollback", Short: "Request the previous feature level; always rejected once a level is in force",
		Long: "A feature level in force cannot be lowered, because older versions cannot read the log: the store rejects the\n" +
			"request and changes nothing. Before a level is raised there is nothing to roll back: start the older version.\n" +
			"Afterwards, restore a backup from before: weir db restore.\n\nTo revert changes of data, see weir rollback --help.",
		RunE: target.RunE(func(c *cobra.Command, _ []string, runner op.Runner) error {
			s, err := system.StatusQuery.Call(c.Context(), runner, system.StatusInput{})
			if err != nil {
				return &failure.CallError{Err: err}
			}
			if s.Level <= 1 {
				return fault.New(fault.InvalidTransition, "the cluster is at the first feature level, which has no predecessor")
			}
			done, err := system.RaiseLevel.Call(c.Context(), runner, system.RaiseLevelInput{Level: s.Level - 1})
			if f, refused := fault.Of(err); refused {
				err = fault.New(f.Code, "%s; restore a backup from before: weir db restore", f.Detail)
			}
			if err != nil {
				return &failure.CallError{Err: err}
			}
			return target.Print(c, done)
		}),
	}
}
