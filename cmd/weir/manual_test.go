package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/weir-store/weir/worker/plugin/host"
)

// computed stands for a word whose value is known only when the shell runs.
const computed = "\x00"

var (
	fencedBlock = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?\n) *```$")
	codeSpan    = regexp.MustCompile("`((?:bin/|\\./)?weir\\s[^`]+)`")
	// commandLine matches a line that calls weir, with its continuation lines.
	commandLine = regexp.MustCompile(`(?m)^[ $]*(?:\w+=\S* )*(?:\w+=\$\()?(?:bin/|\./)?weir (?:.*\\\n)*.*`)
)

// TestCommandsOfTheManual parses each call of weir on each page. The tests in tests/acceptance also run the blocks marked sh.
func TestCommandsOfTheManual(t *testing.T) {
	t.Parallel()
	repository := os.DirFS("../..")
	pages := []string{"README.md", "deploy/README.release.md"}
	err := fs.WalkDir(repository, "docs", func(file string, _ fs.DirEntry, err error) error {
		if path.Ext(file) == ".md" {
			pages = append(pages, file)
		}
		return err
	})
	if err != nil || len(pages) < 100 {
		t.Fatalf("%d pages: %v", len(pages), err)
	}
	root := newRoot()
	for _, page := range pages {
		t.Run(page, func(t *testing.T) {
			text, err := fs.ReadFile(repository, page)
			if err != nil {
				t.Fatal(err)
			}
			if err := checkPage(root, string(text)); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestMistakesInPagesAreFound(t *testing.T) {
	t.Parallel()
	root := newRoot()
	block := func(language, text string) string { return "```" + language + "\n" + text + "\n```\n" }
	for page, want := range map[string]string{
		block("sh", `id=$(weir object create --type note --data "$data" -o name)`): "",
		block("", "weir object get obj_…\nid  (not for a shell"):                   "",
		"Run `weir object get --org`, or `weir object\nlist`.":                     "",

		block("", "weir share create --object-type doc --object-id 1 \\\n --relation reader --single-use true"): "--single-use=true",
		block("", "weir object got obj_…\nid  (not for a shell"):                                                "has no command",
		block("", "weir object get 'obj_…"):                                                                     "without closing quote",
		block("sh", "if true; then id=$(weir object create --tpye note); fi"):                                   "unknown flag",
		block("sh", "cat > run.sh << 'END'\n#!/bin/sh\nweir object get\nEND"):                                   "takes ID",
		block("sh", "weir object list --limit many"):                                                            "--limit",
		block("sh", "weir scope create"):                                                                        "--name is required",
		"Run `weir object got`.":                                                                                "has no command",
		"Run `weir object get --organisation`.":                                                                 "unknown flag",
	} {
		if err := checkPage(root, page); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q for:\n%s", err, want, page)
		}
	}
}

// checkPage checks the commands in the code blocks of a page, and the commands and flags that its prose names.
func checkPage(root *cobra.Command, page string) error {
	var errs []error
	for _, block := range fencedBlock.FindAllStringSubmatch(page, -1) {
		language, text := block[1], block[2]
		if language != "" && language != "sh" {
			continue
		}
		calls, err := callsIn(text)
		if err != nil && language == "" { // the block also contains output
			calls, err = callsIn(strings.Join(commandLine.FindAllString(text, -1), "\n"))
		}
		errs = append(errs, err)
		for _, args := range calls {
			errs = append(errs, about(args, checkCall(args)))
		}
	}
	for _, span := range codeSpan.FindAllStringSubmatch(fencedBlock.ReplaceAllString(page, ""), -1) {
		calls, err := callsIn(strings.ReplaceAll(span[1], "\n", " "))
		errs = append(errs, about(strings.Fields(span[1])[1:], err))
		for _, args := range calls {
			errs = append(errs, about(args, checkMention(root, args)))
		}
	}
	return errors.Join(errs...)
}

// about adds the command line to an error.
func about(args []string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("weir %s: %w", strings.ReplaceAll(strings.Join(args, " "), computed, "$…"), err)
}

// callsIn returns the arguments of each call of weir in a script, including the scripts that it writes to files.
func callsIn(script string) ([][]string, error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return nil, fmt.Errorf("%w in:\n%s", err, script)
	}
	var calls [][]string
	for node := range syntax.Preorder(file) {
		switch node := node.(type) {
		case *syntax.CallExpr:
			var words []string
			for _, word := range node.Args {
				words = append(words, literal(word))
			}
			if len(words) > 1 && slices.Contains([]string{"$", "sudo", "exec"}, words[0]) {
				words = words[1:]
			}
			if len(words) > 1 && path.Base(words[0]) == "weir" {
				calls = append(calls, words[1:])
			}
		case *syntax.Redirect:
			if node.Hdoc != nil && strings.HasPrefix(node.Hdoc.Lit(), "#!/bin/") {
				inner, err := callsIn(node.Hdoc.Lit())
				if err != nil {
					return nil, err
				}
				calls = append(calls, inner...)
			}
		}
	}
	return calls, nil
}

// literal returns a word without its quotes, or computed.
func literal(word *syntax.Word) string {
	for node := range syntax.Preorder(word) {
		switch node.(type) {
		case *syntax.ParamExp, *syntax.CmdSubst, *syntax.ArithmExp, *syntax.ProcSubst:
			if flag, ok := word.Parts[0].(*syntax.Lit); ok && strings.HasPrefix(flag.Value, "--") {
				name, _, _ := strings.Cut(flag.Value, "=")
				return name + "=" + computed
			}
			return computed
		}
	}
	text, err := expand.Literal(nil, word)
	if err != nil {
		return computed
	}
	return text
}

// findCommand returns the command that the arguments name, and the other arguments. It returns nil if a placeholder stands for
// the name, and for the child process that runs plugins.
func findCommand(root *cobra.Command, args []string) (*cobra.Command, []string, error) {
	if args[0] == host.Command {
		return nil, nil, nil
	}
	c, rest, err := root.Find(args)
	if err != nil {
		return nil, nil, err
	}
	if c.HasSubCommands() && len(rest) > 0 && c.Name() != "help" {
		switch name := rest[0]; {
		case strings.HasPrefix(name, "-"):
		case name == strings.ToUpper(name):
			return nil, nil, nil
		default:
			if err := c.ValidateArgs(rest[:1]); err != nil {
				return nil, nil, err
			}
		}
	}
	c.InitDefaultHelpFlag()
	c.InitDefaultVersionFlag()
	return c, rest, nil
}

// checkMention checks that a command and its flags exist. Prose may omit arguments and values.
func checkMention(root *cobra.Command, args []string) error {
	c, rest, err := findCommand(root, args)
	if c == nil {
		return err
	}
	for _, arg := range rest {
		if arg == "--" {
			break
		}
		if flag, ok := strings.CutPrefix(arg, "--"); ok {
			if name, _, _ := strings.Cut(flag, "="); c.Flag(name) == nil {
				return fmt.Errorf("unknown flag --%s", name)
			}
		}
	}
	return nil
}

// checkCall does what the program does before it runs a command, except for reading files.
func checkCall(args []string) error {
	c, rest, err := findCommand(newRoot(args...), args)
	if c == nil {
		return err
	}
	flags, given := c.Flags(), map[string]bool{}
	err = flags.ParseAll(rest, func(flag *pflag.Flag, value string) error {
		given[flag.Name] = true
		switch {
		case flag.Value.Type() == "string" && flag.Name == "file", flag.Name == "template": // they can replace the arguments
			return flags.Set(flag.Name, value)
		case value == computed || value == "-" || strings.HasPrefix(value, "@") || strings.Contains(value, "…"):
			return nil
		}
		return flags.Set(flag.Name, value)
	})
	if err != nil || given["help"] || slices.Contains(flags.Args(), "…") {
		return err
	}
	var errs []error
	known := slices.DeleteFunc(slices.Clone(flags.Args()), func(arg string) bool { return arg == computed })
	if len(known) == flags.NArg() || c.ValidateArgs(flags.Args()[:max(1, len(known))]) != nil { // a variable can also contain flags
		errs = append(errs, c.ValidateArgs(flags.Args()))
	}
	flags.VisitAll(func(flag *pflag.Flag) {
		supplied := given[flag.Name] || given["clear-"+flag.Name] || given["file"] || given["template"]
		if strings.HasSuffix(flag.Usage, "(required)") && !flag.Hidden && !supplied {
			errs = append(errs, fmt.Errorf("--%s is required", flag.Name))
		}
	})
	return errors.Join(errs...)
}
