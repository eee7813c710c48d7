package dx

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
)

// kinds are the sections of a changelog by the type of a Conventional Commit. All other commits are
// in the last one.
var kinds = []struct{ word, title string }{{"feat", "Features"}, {"fix", "Fixes"}, {"perf", "Performance"}, {"refactor", "Refactoring"}, {"", "Other"}}

// subject matches a subject with a type or package, an optional scope and a description.
var subject = regexp.MustCompile(`^([^:(!]+)(?:\(([^)]*)\))?(!?): (.+)$`)

func newChangelog() *cobra.Command {
	c := &cobra.Command{
		Use: "changelog [RANGE]", Hidden: true, Short: "Print the changes of a git repository by kind",
		Long: "Changelog reads the subjects of commits in the current git repository and prints them as Markdown. Conventional\n" +
			"Commits are grouped by features, fixes, performance and refactoring; all others come last. RANGE is a range for\n" +
			"git log (default: all commits since the last tag).",
		Example: "  weir dx changelog\n  weir dx changelog v1.2.0..v1.3.0",
		Args:    fileArguments(0, 1),
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		span := "HEAD"
		if len(args) > 0 {
			span = args[0]
		} else if tag, err := git(c, "describe", "--tags", "--abbrev=0"); err == nil {
			span = strings.TrimSpace(tag) + "..HEAD"
		}
		if strings.HasPrefix(span, "-") {
			return &failure.UsageError{Key: "RANGE", Problem: "is not a range of commits", Fix: "write it as v1.2.0..v1.3.0"}
		}
		lines, err := git(c, "log", "--no-merges", "--format=%h %s", span, "--")
		if err != nil {
			return &failure.UsageError{Key: "RANGE", Problem: err.Error(), Fix: "run this in a git repository, and write it as v1.2.0..v1.3.0"}
		}
		_, err = fmt.Fprint(c.OutOrStdout(), changelog(span, lines))
		return err
	}
	return c
}

func git(c *cobra.Command, args ...string) (string, error) {
	run := exec.CommandContext(c.Context(), "git", args...)
	out, err := run.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		first, _, _ := bytes.Cut(exit.Stderr, []byte("\n"))
		err = errors.New(string(first))
	}
	return string(out), err
}

// changelog groups subjects of commits, each preceded by its id.
func changelog(span, commits string) string {
	parts := map[string]string{}
	for line := range strings.Lines(commits) {
		id, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		kind := ""
		if m := subject.FindStringSubmatch(text); m != nil {
			of := m[1]
			for _, k := range kinds {
				if k.word == m[1] && k.word != "" {
					kind, of = k.word, m[2]
				}
			}
			text = m[4]
			if of != "" {
				text = "**" + of + "**: " + text
			}
			if m[3] != "" {
				text = "BREAKING: " + text
			}
		}
		parts[kind] += "- " + text + " (" + id + ")\n"
	}
	var out strings.Builder
	out.WriteString("## " + span + "\n")
	for _, k := range kinds {
		if parts[k.word] != "" {
			out.WriteString("\n### " + k.title + "\n\n" + parts[k.word])
		}
	}
	return out.String()
}
