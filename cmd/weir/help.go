package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/handbook"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/slicesx"
)

var (
	// firstCommands are the commands that a new user needs, in the order of use.
	firstCommands = []string{"tour", "dev", "login", "object create", "object list", "import", "scope create", "object share", "audit verify", "serve", "docs"}
	// commonGroups are the groups that weir --help lists. All others appear only in weir help all.
	commonGroups = []string{"Data", "Identity", "Access", "Events", "Jobs", "Cluster"}
)

// addToGroup adds commands to root, in a group of the help.
func addToGroup(root *cobra.Command, group string, commands ...*cobra.Command) {
	if !root.ContainsGroup(group) {
		root.AddGroup(&cobra.Group{ID: group, Title: group + ":"})
	}
	for _, c := range commands {
		c.GroupID = group
	}
	root.AddCommand(commands...)
}

// setHelp replaces the help of root by one screen, and adds the topics of weir help.
func setHelp(root, help *cobra.Command, target *remote.Target) {
	showDefault, usage := root.HelpFunc(), root.UsageFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c != root {
			showDefault(c, args)
			return
		}
		_, _ = fmt.Fprint(c.OutOrStdout(), overview(root)) // a help function cannot fail
	})
	root.SetUsageFunc(func(c *cobra.Command) error {
		hidden := target.HideFlags(c)
		err := usage(c)
		if hidden {
			c.Println("\nFlags of every call, such as --server and --output: weir help flags")
		}
		return err
	})
	topic := func(name, short string, text func() string) *cobra.Command {
		return &cobra.Command{Use: name, Short: short, RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprint(c.OutOrStdout(), text())
			return err
		}}
	}
	help.RunE = showHelpFor
	help.AddCommand(
		topic("all", "List every command", func() string { return index(root) }),
		topic("flags", "List the flags of every call to a store", func() string { return "Flags of every call to a store:\n" + remote.FlagUsages() }),
		handbook.Man(),
	)
}

// overview returns the text of weir --help.
func overview(root *cobra.Command) string {
	var text strings.Builder
	text.WriteString("Weir is a replicated store with access control and a verifiable audit trail.\n\nStart with weir COMMAND:\n")
	for _, path := range firstCommands {
		c, _, _ := root.Find(strings.Fields(path)) // a test checks the paths
		fmt.Fprintf(&text, "  %-14s %s\n", path, strings.TrimSuffix(c.Short, "."))
	}
	text.WriteString("\nCall a store with weir NOUN VERB; weir NOUN lists the verbs:\n")
	for _, group := range commonGroups {
		nouns := slicesx.Map(inGroup(root, group), (*cobra.Command).Name)
		fmt.Fprintf(&text, "  %-9s %s\n", group, strings.Join(nouns, ", "))
	}
	return text.String() + "\nEvery command: weir help all. Flags of every call: weir help flags.\n"
}

// index returns the text of weir help all.
func index(root *cobra.Command) string {
	var text strings.Builder
	groups := slices.Clone(commonGroups)
	for _, g := range root.Groups() {
		if !slices.Contains(groups, g.ID) {
			groups = append(groups, g.ID)
		}
	}
	for _, group := range groups {
		text.WriteString(group + ":\n")
		for _, c := range inGroup(root, group) {
			fmt.Fprintf(&text, "  %-18s %s\n", c.Name(), c.Short)
			listSubcommands(&text, c)
		}
		text.WriteString("\n")
	}
	return text.String() + "Details: weir COMMAND --help. Flags of every call: weir help flags.\n"
}

// listSubcommands writes a line with the whole name of each command below c, so that grep finds it.
func listSubcommands(text *strings.Builder, c *cobra.Command) {
	for _, below := range c.Commands() {
		if !below.Hidden {
			name := strings.TrimPrefix(below.CommandPath(), "weir ")
			fmt.Fprintf(text, "    %-30s %s\n", name, strings.TrimSuffix(below.Short, "."))
			listSubcommands(text, below)
		}
	}
}

func inGroup(root *cobra.Command, group string) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(root.Commands()), func(c *cobra.Command) bool { return c.GroupID != group || c.Hidden })
}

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
