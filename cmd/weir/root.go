package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/weir-store/weir/cmd/weir/bench"
	"github.com/weir-store/weir/cmd/weir/bridge"
	"github.com/weir-store/weir/cmd/weir/bulk"
	"github.com/weir-store/weir/cmd/weir/database"
	"github.com/weir-store/weir/cmd/weir/dx"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/handbook"
	"github.com/weir-store/weir/cmd/weir/launch"
	"github.com/weir-store/weir/cmd/weir/login"
	"github.com/weir-store/weir/cmd/weir/mirror"
	"github.com/weir-store/weir/cmd/weir/models"
	"github.com/weir-store/weir/cmd/weir/obs"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/sdk"
	"github.com/weir-store/weir/cmd/weir/undo"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/sample"
)

// newRoot returns the command line. It can omit the commands that the arguments do not need; without arguments it is complete.
func newRoot(args ...string) *cobra.Command {
	root := &cobra.Command{
		Use:   "weir",
		Short: "A replicated store for shared records, with access control and a verifiable audit trail",
		Long: "Weir is a replicated store for shared records. Every change and every rejected request is recorded in an audit\n" +
			"trail that third parties can verify. Revoking access takes effect immediately on every node.\n\n" +
			"See it work: weir tour. Start a development node: weir dev --data DIR.",
		SilenceUsage: true, SilenceErrors: true, Args: noArguments, RunE: showHelp, Version: versionText(),
	}

	root.SetVersionTemplate("weir {{.Version}}\n")
	root.SetFlagErrorFunc(flagError)
	pool := &remote.Pool{Incarnations: remote.DefaultContexts().IncarnationDir()}
	target := remote.New(core.Sets(), pool.Dial)
	groups := commandGroups(target)
	addNouns(root, neededSets(args, groups), target)
	for _, g := range groups {
		addToGroup(root, g.name, g.commands...)
	}

	root.SetHelpCommandGroupID("Reference")
	root.SetCompletionCommandGroupID("Client")
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	help, _, _ := root.Find([]string{"help"}) // cobra has just added both
	completion, _, _ := root.Find([]string{"completion"})
	completion.Short, completion.Args, completion.RunE = "Generate the completion script for a shell", noArguments, showHelp
	setHelp(root, help, target)
	completeCommand(root)
	guardRestrictions(root, core.Sets())
	return root
}

// commandGroup is a group of the help.
type commandGroup struct {
	name     string
	commands []*cobra.Command
}

// commandGroups returns the commands that are not nouns.
func commandGroups(target *remote.Target) []commandGroup {
	files := append(bulk.Commands(target), mirror.Command(target))
	for _, c := range files {
		verbs.CompleteTypes(c, "type", target)
	}
	return []commandGroup{
		{"Files", append(files, models.Command(target))},
		{"Cluster", []*cobra.Command{newDB(target), database.Health(target)}},
		{"Running nodes", []*cobra.Command{launch.Serve(), launch.Dev(), newTour(), launch.Config(&target.Output), obs.Command(target), bench.Command(target)}},
		{"Client", []*cobra.Command{login.Command(target), login.Logout(target), login.Whoami(target), login.Contexts(target), newBatch(target), undo.Command(target), bridge.Command(target)}},
		{"Reference", []*cobra.Command{handbook.Command(&target.Output), newOps(target), sdk.Command(core.Sets()), dx.Command(core.Sets(), target), newVersion(target)}},
	}
}

// neededSets returns the operations whose commands the arguments can need, because building all of them takes longer than most
// calls. Help, completion and the suggestions for an unknown command need all.
func neededSets(args []string, groups []commandGroup) []*op.Set {
	if len(args) == 0 {
		return core.Sets()
	}
	for _, g := range groups {
		if slices.ContainsFunc(g.commands, func(c *cobra.Command) bool { return c.Name() == args[0] }) {
			return nil
		}
	}
	var named []*op.Set
	for _, set := range core.Sets() {
		if sample.Word(set.Noun) == args[0] && slices.ContainsFunc(set.Operations(), verbs.Shown) {
			named = append(named, set)
		}
	}
	if named == nil {
		return core.Sets()
	}
	return named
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
	if check := c.Args; check != nil {
		c.Args = func(c *cobra.Command, args []string) error { return explainSwitch(c, args, check(c, args)) }
	}
	if c.Example == "" && len(names) == 0 && !c.HasSubCommands() {
		c.Example = "  " + c.CommandPath()
	}
	_ = c.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(output.Formats(), cobra.ShellCompDirectiveNoFileComp)) // fails for commands without the flag
	for _, below := range c.Commands() {
		completeCommand(below)
	}
}

// explainSwitch replaces the error for a wrong number of arguments if one of them is meant as the value of a Boolean flag.
func explainSwitch(c *cobra.Command, args []string, err error) error {
	at := slices.IndexFunc(args, func(arg string) bool { return arg == "true" || arg == "false" })
	if err == nil || at < 0 {
		return err
	}
	var switches []string
	c.Flags().Visit(func(f *pflag.Flag) {
		if f.NoOptDefVal == "true" {
			switches = append(switches, "--"+f.Name+"="+args[at])
		}
	})
	if len(switches) == 0 {
		return err
	}
	return &failure.UsageError{Problem: "a Boolean flag takes its value after an equals sign", Fix: "write " + strings.Join(switches, " or ")}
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

// unknownFlag matches the errors for unknown flags, and plainFlag the errors that quote no more than a misspelled flag.
var (
	unknownFlag = regexp.MustCompile(`^(unknown (shorthand )?flag|bad flag syntax):`)
	plainFlag   = regexp.MustCompile(`^unknown (flag: -(-[a-z]{1,14})+|shorthand flag: '.' in -.)$`)
)

// flagError returns the usage error for a flag, without a value or an argument that may be a secret.
func flagError(c *cobra.Command, err error) error {
	text, fix := err.Error(), "see "+c.CommandPath()+" --help"
	var wrong interface{ GetValue() string }
	if errors.As(err, &wrong) {
		text = strings.ReplaceAll(text, " "+strconv.Quote(wrong.GetValue()), "")
	} else if unknownFlag.MatchString(text) && !plainFlag.MatchString(text) {
		text, fix = "unknown flag", "if an argument begins with a hyphen, put -- before it; "+fix
	}
	return &failure.UsageError{Problem: strings.ReplaceAll(text, "invalid argument ", "wrong value "), Fix: fix}
}
