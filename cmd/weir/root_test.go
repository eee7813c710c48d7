package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
)

// leaves calls fn with each command that does something.
func leaves(c *cobra.Command, fn func(*cobra.Command)) {
	if !c.HasSubCommands() && c.Name() != "help" && c.Parent().Name() != "completion" {
		fn(c)
	}
	for _, below := range c.Commands() {
		leaves(below, fn)
	}
}

// TestEveryCommandTeaches looks at the help of all commands. An example must be one
// of that command.
func TestEveryCommandTeaches(t *testing.T) {
	leaves(newRoot(), func(c *cobra.Command) {
		if c.Short == "" || !strings.Contains(c.Example, c.CommandPath()) {
			t.Errorf("%s says %q, and has the example %q", c.CommandPath(), c.Short, c.Example)
		}
	})
}

// TestEveryCommandRefusesWhatItDoesNotKnow gives each command a flag that none has.
func TestEveryCommandRefusesWhatItDoesNotKnow(t *testing.T) {
	root := newRoot()
	leaves(root, func(c *cobra.Command) {
		root.SetArgs(append(strings.Fields(c.CommandPath())[1:], "--no-such-flag"))
		if got := failure.Status(root.ExecuteContext(t.Context())); got != 2 {
			t.Errorf("%s ends with status %d, want 2", c.CommandPath(), got)
		}
	})
}

// A backup has no input in the store: its flags name local folders and buckets, which a template must not choose.
func TestEveryCreateTakesTemplates(t *testing.T) {
	leaves(newRoot(), func(c *cobra.Command) {
		want := c.Name() == "create" && c.Parent().Name() != "backup"
		if has := c.Flags().Lookup("template") != nil; has != want {
			t.Errorf("%s has --template: %t", c.CommandPath(), has)
		}
	})
}
