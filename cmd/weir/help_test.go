package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
)

// execute runs a command line in this process, and returns its output with its error.
func execute(t *testing.T, root *cobra.Command, args ...string) (text string, status int) {
	t.Helper()
	var out strings.Builder
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetArgs(append([]string{}, args...)) // nil would select the arguments of the test
	err := root.ExecuteContext(t.Context())
	if err != nil {
		failure.Print(&out, err)
	}
	return out.String(), failure.Status(err)
}

func TestHelpFitsOneScreen(t *testing.T) {
	t.Parallel()
	root := newRoot()
	screen := overview(root)
	for _, line := range []string{"", "help", "--help"} {
		if text, status := execute(t, root, strings.Fields(line)...); status != 0 || text != screen {
			t.Errorf("weir %s: status %d\n%s", line, status, text)
		}
	}
	if lines := strings.Count(screen, "\n"); lines > 24 {
		t.Errorf("the help has %d lines, want at most 24", lines)
	}
	for line := range strings.SplitSeq(screen+index(root), "\n") {
		if len(line) > 80 && !strings.HasPrefix(line, "    ") { // a subcommand stays on one line
			t.Errorf("%q has %d columns, want at most 80", line, len(line))
		}
	}
	for _, path := range firstCommands {
		if c, _, _ := root.Find(strings.Fields(path)); c.CommandPath() != "weir "+path {
			t.Errorf("the help lists %q, which is not a command", path)
		}
	}
}

func TestEveryNounHasGroupAndDescription(t *testing.T) {
	t.Parallel()
	root := newRoot()
	for _, c := range root.Commands() {
		if words := len(strings.Fields(c.Short)); c.GroupID == "" || words == 0 || words > 8 {
			t.Errorf("%s has the group %q and the description %q; set Group, and Short with at most eight words, in its op.Set", c.Name(), c.GroupID, c.Short)
		}
	}
	for _, g := range root.Groups() {
		if n := len(inGroup(root, g.ID)); n < 2 || n > 8 {
			t.Errorf("the group %q has %d members, want 2 to 8", g.ID, n)
		}
	}
	for _, group := range commonGroups {
		if !root.ContainsGroup(group) {
			t.Errorf("the group %q is empty", group)
		}
	}
}

func TestHelpAllListsEveryCommand(t *testing.T) {
	t.Parallel()
	root := newRoot()
	all, _ := execute(t, root, "help", "all")
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		for _, below := range c.Commands() {
			if name := strings.TrimPrefix(below.CommandPath(), "weir "); !below.Hidden && !strings.Contains(all, "  "+name+" ") {
				t.Errorf("weir help all omits %s", name)
			}
			walk(below)
		}
	}
	walk(root)
}

func TestCommonFlagsAreListedOnce(t *testing.T) {
	t.Parallel()
	root := newRoot()
	flags, _ := execute(t, root, "help", "flags")
	if !strings.Contains(flags, remote.FlagUsages()) || !strings.Contains(flags, "--token-file") {
		t.Errorf("weir help flags:\n%s", flags)
	}
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		text := c.UsageString()
		if calls := c.Flag("act-as") != nil; calls != strings.Contains(text, "weir help flags\n") && c.Name() != "flags" || calls && strings.Contains(text, "Global Flags") {
			t.Errorf("%s --help:\n%s", c.CommandPath(), text)
		}
		for _, below := range c.Commands() {
			walk(below)
		}
	}
	walk(root)
}

func TestUnknownFlagsMayBeSecrets(t *testing.T) {
	t.Parallel()
	root := newRoot()
	for _, secret := range []string{"-Zq3x9K_hunter2", "--Zq3x9K_hunter2", "--hunter2", "---hunter2", "-hZhunter2", "-ohunter2"} {
		text, status := execute(t, root, "connector", "accept", secret)
		if status != 2 || strings.Contains(text, "hunter2") || !strings.Contains(text, "put -- before it") && secret[1] != 'o' {
			t.Errorf("%s: status %d: %s", secret, status, text)
		}
	}
	if text, status := execute(t, newRoot(), "connector", "accept", "-fhunter2"); status != 2 || strings.Contains(text, "hunter2") || !strings.Contains(text, "--file") {
		t.Errorf("a secret that is read as --file: status %d: %s", status, text)
	}
	for _, flag := range []string{"--org-di", "-Z"} {
		if text, status := execute(t, root, "connector", "accept", flag); status != 2 || !strings.Contains(text, flag) {
			t.Errorf("%s: status %d: %s", flag, status, text)
		}
	}
}

func TestBooleanFlagsWithASeparateValue(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"share create --single-use true":         "write --single-use=true",
		"org update acme --guests-create false":  "write --guests-create=false",
		"share create --object-type doc true":    "takes no arguments",
		"share create --single-use=true surplus": "takes no arguments",
	} {
		args := strings.Fields(line)
		if text, status := execute(t, newRoot(args...), args...); status != 2 || !strings.Contains(text, want) {
			t.Errorf("weir %s: status %d, want %q: %s", line, status, want, text)
		}
	}
}

func TestPagesAreCompletedWithoutFolders(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{"con": "concepts", "sta": "start/concepts"} {
		if text, _ := execute(t, newRoot(), "__complete", "docs", "show", typed); !strings.HasPrefix(text, want+"\n") {
			t.Errorf("%s: %.80s", typed, text)
		}
	}
}

// helpBelow returns the help of a command and of all commands below it.
func helpBelow(c *cobra.Command) []string {
	texts := []string{c.GroupID, c.Short, c.Long, c.UsageString()}
	for _, below := range c.Commands() {
		texts = append(texts, helpBelow(below)...)
	}
	return texts
}

func TestCommandsBuiltOnDemandAreComplete(t *testing.T) {
	t.Parallel()
	for _, want := range newRoot().Commands() {
		got, _, _ := newRoot(want.Name()).Find([]string{want.Name()})
		if diff := cmp.Diff(helpBelow(want), helpBelow(got)); diff != "" {
			t.Errorf("weir %s differs from the complete command line (-want +got):\n%s", want.Name(), diff)
		}
	}
}

func TestOnlyNeededNounsAreBuilt(t *testing.T) {
	t.Parallel()
	for first, want := range map[string]bool{
		"scope": true, "help": true, "--help": true, "__complete": true, "scpoe": true, "version": false, "object": false,
	} {
		if c, _, _ := newRoot(first).Find([]string{"scope"}); (c.Name() == "scope") != want {
			t.Errorf("weir %s: the noun scope is built: %t, want %t", first, !want, want)
		}
	}
}
