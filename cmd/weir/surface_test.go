package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/setting"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/openapi/contract"
)

var update = flag.Bool("update", false, "add new names to testdata/surface.txt")

var (
	variable  = regexp.MustCompile(`\b(WEIR|OTEL)_[A-Z_]+[A-Z]\b`)
	flagUsage = regexp.MustCompile(`(?m)^ +(?:-(\w), )?--([\w-]+)`)
)

// TestNothingDisappears compares commands, flags, variables and statuses with the lists of
// all releases. -update adds new ones, for a release.
func TestNothingDisappears(t *testing.T) {
	const file = "testdata/surface.txt"
	lines := map[string]bool{}
	say := func(format string, args ...any) { lines[fmt.Sprintf(format, args...)] = true }
	variables := func(text string) {
		for _, name := range variable.FindAllString(text, -1) {
			say("%s", name)
		}
	}
	variables(setting.Reference())
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		path := c.CommandPath()
		say("%s", path)
		for _, alias := range c.Aliases {
			say("%s, also %s", path, alias)
		}
		variables(c.Long)
		flags := c.NonInheritedFlags()
		for _, alias := range []string{"addr", "profile"} { // usage omits them
			if flags.Lookup(alias) != nil {
				say("%s --%s", path, alias)
			}
		}
		usage := flags.FlagUsages()
		variables(usage)
		for _, f := range flagUsage.FindAllStringSubmatch(usage, -1) {
			say("%s --%s", path, f[2])
			if f[1] != "" {
				say("%s -%s", path, f[1])
			}
		}
		for _, below := range c.Commands() {
			walk(below)
		}
	}
	walk(newRoot())
	for _, info := range fault.All() {
		say("%s has HTTP status %d and exit status %d", info.Code, info.Status, info.Exit)
	}

	now := slices.Sorted(maps.Keys(lines))
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, broken := range contract.Breaks(strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), now) {
		t.Error(broken)
	}
	if *update && !t.Failed() {
		if err := os.WriteFile(file, []byte(strings.Join(now, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
