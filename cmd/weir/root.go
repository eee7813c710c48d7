package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/connectors"
	"github.com/weir-store/weir/cmd/weir/database"
	"github.com/weir-store/weir/cmd/weir/dx"
	"github.com/weir-store/weir/cmd/weir/editor"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/handbook"
	"github.com/weir-store/weir/cmd/weir/keyrings"
	"github.com/weir-store/weir/cmd/weir/launch"
	"github.com/weir-store/weir/cmd/weir/listen"
	"github.com/weir-store/weir/cmd/weir/login"
	"github.com/weir-store/weir/cmd/weir/obs"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/sdk"
	"github.com/weir-store/weir/cmd/weir/secretenv"
	"github.com/weir-store/weir/cmd/weir/team"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/cmd/weir/work"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/buildinfo"
)

const (
	groupNode  = "node"
	groupTools = "tools"
)

// newRoot returns the complete command line.
func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "weir",
		Short: "A replicated store for shared records, with access control and a verifiable audit trail",
		Long: "Weir is a replicated store for shared records. Every change and every rejected request is recorded in an audit\n" +
			"trail that third parties can verify. Revoking access takes effect immediately on every node.\n\n" +
			"See it work: weir tour. Start a development node: weir dev --data DIR.",
		SilenceUsage: true, SilenceErrors: true, Args: noArguments, RunE: showHelp, Version: buildinfo.Version(),
	}
	root.SetVersionTemplate("weir {{.Version}}\n")
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return &failure.UsageError{Problem: flagErrorText(err), Fix: "see " + c.CommandPath() + " --help"}
	})
	root.AddGroup(
		&cobra.Group{ID: groupNode, Title: "Run a node:"},
		&cobra.Group{ID: verbs.Group, Title: "Call a store (weir NOUN VERB):"},
		&cobra.Group{ID: groupTools, Title: "Tools:"},
	)
	root.SetHelpCommandGroupID(groupTools)
	root.SetCompletionCommandGroupID(groupTools)
	target := remote.New(new(remote.Pool).Dial)
	for _, c := range []*cobra.Command{launch.Serve(), launch.Dev(), newTour(), launch.Config(&target.Output)} {
		c.GroupID = groupNode
		root.AddCommand(c)
	}
	for _, noun := range verbs.Commands(core.Sets(), target) {
		target.Register(noun)
		noun.Args, noun.RunE = noArguments, showHelp
		if noun.Name() == objects.Ops.Noun {
			edit := editor.Command(target)
			edit.ValidArgsFunction = target.CompleteID(urn.PrefixObject)
			noun.AddCommand(append(verbs.Sharing(target), edit)...)
		}
		if noun.Name() == webhook.Ops.Noun {
			noun.AddCommand(listen.Command(&target.Output))
		}
		if noun.Name() == job.Ops.Noun {
			noun.AddCommand(work.Command(target))
		}
		if noun.Name() == secrets.Ops.Noun {
			secretenv.Extend(noun, target)
		}
		if noun.Name() == keys.Ops.Noun {
			noun.AddCommand(keyrings.Recover(&target.Output))
		}
		if noun.Name() == connector.Ops.Noun {
			connectors.Extend(noun, target)
		}
		root.AddCommand(noun)
	}
	teams := team.Command(target)
	teams.Args, teams.RunE = noArguments, showHelp
	root.AddCommand(teams)
	extendAudit(root, target)
	extendCompliance(root, target)
	extendCluster(root, target)
	extendMembers(root, target)
	for _, c := range []*cobra.Command{
		newBatch(target), login.Command(target), login.Logout(target), login.Contexts(target), newBackup(target), newBench(target), newOps(target), newVersion(target),
		newDB(target), database.Health(target), handbook.Command(&target.Output), sdk.Command(), obs.Command(target), dx.Command(target),
	} {
		c.GroupID = groupTools
		root.AddCommand(c)
	}
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		switch c.Name() {
		case "help":
			c.AddCommand(handbook.Man())
			c.RunE = showHelpFor
		case "completion":
			c.Args, c.RunE = noArguments, showHelp
		}
	}
	completeCommand(root)
	return root
}

// newDB returns the command weir db. Its backup commands are the same as in weir backup.
func newDB(target *remote.Target) *cobra.Command {
	create, restore, verify := newBackupCreate(target), newBackupRestore(target), newBackupVerify(target)
	create.Use, create.Example = "backup PLACE", "  weir db backup /backups/weir"
	for _, c := range []*cobra.Command{restore, verify} {
		c.Example = strings.ReplaceAll(c.Example, "weir backup ", "weir db ")
	}
	return database.Command(target, create, restore, verify, newCompact(target))
}

// completeCommand completes commands that do not validate their arguments: they accept only those in their
// usage line, and commands with subcommands print their help. A command without arguments is its
// own example.
func completeCommand(c *cobra.Command) {
	names := strings.Fields(c.Use)[1:]
	free := slices.ContainsFunc(names, func(n string) bool { return strings.ContainsAny(n, "[.") })
	switch {
	case c.Args != nil || free:
	case c.HasSubCommands() && !c.Runnable():
		c.Args, c.RunE = noArguments, showHelp
	case len(names) > 0:
		c.Args = exactArguments(names...)
	case c.Runnable():
		c.Args = noArguments
	}
	if c.Example == "" && len(names) == 0 && !c.HasSubCommands() {
		c.Example = "  " + c.CommandPath()
	}
	_ = c.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(output.Formats(), cobra.ShellCompDirectiveNoFileComp)) // fails for commands without the flag
	for _, below := range c.Commands() {
		completeCommand(below)
	}
}

// noArguments accepts no arguments. For a command with subcommands it suggests similar names.
func noArguments(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	fix := "see " + c.CommandPath() + " --help"
	if !c.HasSubCommands() { // the argument may be a secret
		return &failure.UsageError{Problem: c.CommandPath() + " takes no arguments", Fix: fix}
	}
	c.SuggestionsMinimumDistance = maxSuggestionDistance
	if near := c.SuggestionsFor(args[0]); len(near) > 0 {
		fix = "did you mean " + strings.Join(near, " or ") + "?"
	}
	return &failure.UsageError{Problem: fmt.Sprintf("%s has no command %.40q", c.CommandPath(), args[0]), Fix: fix}
}

// maxSuggestionDistance is the maximum edit distance of a suggested command.
const maxSuggestionDistance = 2

// showHelpFor prints the help of the command that the arguments name.
func showHelpFor(c *cobra.Command, args []string) error {
	about, rest, err := c.Root().Find(args)
	if err == nil {
		err = noArguments(about, rest)
	}
	if err != nil {
		return err
	}
	return about.Help()
}

func showHelp(c *cobra.Command, _ []string) error { return c.Help() }

// flagErrorText returns the message of a flag error without the value, which may be a secret.
func flagErrorText(err error) string {
	text := err.Error()
	var wrong interface{ GetValue() string }
	if errors.As(err, &wrong) {
		text = strings.ReplaceAll(text, " "+strconv.Quote(wrong.GetValue()), "")
	}
	return strings.ReplaceAll(text, "invalid argument ", "wrong value ")
}

// version is the version of the program, with the newest feature level that it supports.
type version struct {
	Version string `json:"version"`
	Level   uint64 `json:"level"`
}

func newVersion(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "version", Short: "Show the version of this program", Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if !target.Output.ForPeople() {
				return show(c, target, version{buildinfo.Version(), system.Level})
			}
			_, err := fmt.Fprintln(c.OutOrStdout(), "weir", buildinfo.Version())
			return err
		},
	}
	c.Flags().VarP(&target.Output, "output", "o", output.Usage)
	return c
}

// show prints v in the selected format.
func show(c *cobra.Command, target *remote.Target, v any) error {
	raw, err := op.Marshal(v)
	if err != nil {
		return err
	}
	return output.Show(c.OutOrStdout(), target.Output, raw)
}
