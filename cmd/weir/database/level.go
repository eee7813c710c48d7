package database

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/docs"
)

const keyringHelp = "Afterwards, copy the keyring (DATA/keyring of any node) again. Backups do not contain it, and copies from before\n" +
	"feature level 10 cannot open secrets."

// levels contains the feature level in force.
type levels struct {
	Level uint64 `json:"level"`
	// Known is the newest feature level that every node supports, and newest the newest that any does.
	Known  uint64 `json:"known"`
	newest uint64
	nodes  []system.Node
}

func readLevels(ctx context.Context, runner op.Runner) (levels, error) {
	s, err := system.StatusQuery.Call(ctx, runner, system.StatusInput{})
	if err != nil {
		return levels{}, &failure.CallError{Err: err}
	}
	l := levels{Level: s.Level, nodes: s.Nodes}
	var silent []string
	for _, n := range s.Nodes {
		if n.Level == 0 {
			silent = append(silent, n.ID)
		}
		l.Known, l.newest = min(cmp.Or(l.Known, n.Level), n.Level), max(l.newest, n.Level)
	}
	if len(silent) > 0 {
		return l, fault.New(fault.DependencyUnavailable, "the supported feature levels of unreachable nodes are unknown: %s", strings.Join(silent, ", "))
	}
	return l, nil
}

// require returns a fault that names each node that does not support a level.
func (l levels) require(level uint64) error {
	var old []string
	for _, n := range l.nodes {
		if n.Level < level {
			old = append(old, fmt.Sprintf("%s supports only level %d", n.ID, n.Level))
		}
	}
	if len(old) == 0 {
		return nil
	}
	return fault.New(fault.FeatureLevel, "the cluster cannot reach feature level %d: %s; upgrade these nodes, run the command again, and then copy the keyring",
		level, strings.Join(old, ", ")).With("known", int64(l.Known)).With("needed", int64(level))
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
			"node can return to the previous version; afterwards none can. Before it raises a level that corrects results, it\n" +
			"prints the list of them.\n\n" +
			"If a node does not support --to, the command changes nothing. Without --to, it fails after its last step if some\n" +
			"nodes support a newer level than others. In both cases it names the nodes to upgrade, and the exit status is 5.\n\n" + keyringHelp,
		Example: "  weir db migrate\n  weir db migrate --to 2",
	}
	c.Flags().Uint64Var(&to, "to", 0, "target level (default: the newest that every node supports)")
	c.RunE = target.RunE(func(c *cobra.Command, _ []string, runner op.Runner) error {
		l, err := readLevels(c.Context(), runner)
		if err != nil {
			return err
		}
		if err := l.require(to); err != nil {
			return err
		}
		done := system.Levels{Level: l.Level, Before: l.Level}
		err = raise(c, runner, &done, cmp.Or(to, l.Known))
		if err == nil {
			err = cmp.Or(target.Print(c, done), l.require(cmp.Or(to, l.newest)))
		}
		return cmp.Or(reportKeyring(c, target, done), err) // also if only a later step failed
	})
	return c
}

// raise raises the level in done step by step. The store rejects a level below the one in force.
func raise(c *cobra.Command, runner op.Runner, done *system.Levels, to uint64) error {
	for next := min(done.Level+1, to); next <= to && done.Level != to; next++ {
		if next > done.Level {
			c.PrintErr(changesOf(next))
		}
		raised, err := system.RaiseLevel.Call(c.Context(), runner, system.RaiseLevelInput{Level: next})
		if err != nil {
			return &failure.CallError{Err: err}
		}
		done.Level = raised.Level
	}
	return nil
}

// RaiseLevel returns weir cluster raise-level, which names old nodes and the keyring like weir db migrate.
func RaiseLevel(target *remote.Target) *cobra.Command {
	c := verbs.Printing(system.RaiseLevel.Operation, target, func(c *cobra.Command, raw op.JSON) error {
		var done system.Levels
		if err := op.Unmarshal(raw, &done); err != nil {
			return err
		}
		if err := output.IgnoreNoID(output.Show(c.OutOrStdout(), target.Output, raw)); err != nil {
			return err
		}
		return reportKeyring(c, target, done)
	})
	c.Long += "\n\n" + keyringHelp
	call := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		err := call(c, args)
		if !fault.Is(err, fault.FeatureLevel) {
			return err
		}
		return cmp.Or(target.RunE(nameOldNodes)(c, args), err)
	}
	return c
}

// nameOldNodes returns a fault that names the nodes that are older than others, or nil if none are known.
func nameOldNodes(c *cobra.Command, _ []string, runner op.Runner) error {
	if l, err := readLevels(c.Context(), runner); err == nil {
		return l.require(l.newest)
	}
	return nil
}

var markdownLink = regexp.MustCompile(`\[([^]]*)]\([^)]*\)`)

// changesOf returns the steps for a feature level, which begin its section in the page on upgrading, or "" if it has none.
func changesOf(level uint64) string {
	_, rest, ok := strings.Cut(docs.Upgrading, fmt.Sprintf("\n## Feature level %d\n", level))
	if !ok {
		return ""
	}
	steps, _, _ := strings.Cut(rest, "\n##")
	return fmt.Sprintf("Raising the feature level to %d. From weir docs show upgrading:\n%s\n", level, markdownLink.ReplaceAllString(steps, "$1"))
}

// reportKeyring tells the operator to copy the keyring. If the new level brings the first epoch key, it waits until every
// node has it.
func reportKeyring(c *cobra.Command, target *remote.Target, done system.Levels) error {
	if done.Level == done.Before {
		return nil
	}

	if feature.EpochKeys.EnabledAt(done.Before) || !feature.EpochKeys.EnabledAt(done.Level) {
		c.PrintErrln("next: copy the keyring (DATA/keyring of any node) again, and keep it apart from the backups, which do not contain it")
		return nil
	}

	runner, _, err := target.Connect(false)
	if err != nil {
		return err
	}

	ctx, cancel := target.Context(c.Context())
	defer cancel()
	err = await(ctx, func(ctx context.Context) error {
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

	_, err = fmt.Fprintf(c.ErrOrStderr(), "The keyring gets its first epoch key with this level. Copy the keyring (DATA/keyring of any node) again %s:\n"+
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
