package arch

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/tests/skip"
)

var since = flag.String("since", "", "the commit whose lines TestNewLines accepts as they are")

// TestNewLines checks the lines of this repository that differ from all lines of the commit that added the rules.
func TestNewLines(t *testing.T) {
	commit := *since
	if commit == "" {
		added, err := exec.CommandContext(t.Context(), "git", "log", "-1", "--format=%H", "--diff-filter=A",
			"--", "paragraphs.go").Output()
		if err != nil || len(added) == 0 {
			skip.Unsupported(t, "the history of Git", err)
		}
		commit = strings.TrimSpace(string(added))
	}

	source, err := exec.CommandContext(t.Context(), "git", "-C", "../..", "grep", "-h", "--no-color", "--no-line-number",
		"--no-column", "-e", "", commit, "--", "*.go").Output()
	if err != nil {
		t.Fatalf("read the files of %s: %v", commit, err)
	}

	tree, err := Load("../..")
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range tree.Paragraphs(NewBaseline(source)) {
		t.Error(f)
	}
}

// loadSource returns a tree with one file.
func loadSource(t *testing.T, source string) *Tree {
	t.Helper()

	root := t.TempDir()
	for name, content := range map[string]string{"go.mod": "module example.org/m\n", "p.go": "package p\n" + source} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	tree, err := Load(root)
	if err != nil {
		t.Fatal(err)
	}

	return tree
}

func TestParagraphs(t *testing.T) {
	t.Parallel()

	long := strings.Repeat("x", maxColumns)
	steps := strings.Repeat("step()\n", maxParagraph)

	for _, row := range []struct {
		name, body, old string
		want            []string
	}{
		{name: "long line", body: long + "()", want: []string{"long-line"}},
		{name: "line at the limit", body: "é" + long[3:] + "()"},
		{name: "old long line that moved", body: "\t\t" + long + "()", old: long + "()"},
		{name: "struct tag", body: "type T struct {\nF int `" + long + "`\n}"},
		{name: "raw string of several lines", body: "print(`\n" + long + "x\n`)"},
		{name: "two assignments", body: "a, b = 1, 2", want: []string{"tuple-assignment"}},
		{name: "two declarations", body: "a, b := 1, 2", want: []string{"tuple-assignment"}},
		{name: "old assignments", body: "a, b = 1, 2", old: "a, b = 1, 2"},
		{name: "swap", body: "a, b = b, a"},
		{name: "two results", body: "a, b = f()"},
		{name: "header of an if", body: "if got, want := f(), 2; got != want {\n}"},
		{name: "mixed operators", body: "print(a || b && c)", want: []string{"precedence"}},
		{name: "parentheses", body: "print(a || (b && c))"},
		{name: "message without words", body: `t.Errorf("%+v\n%v", a, b)`, want: []string{"test-message"}},
		{name: "message with words", body: `t.Errorf("got %v, want %v", a, b)`},
		{name: "dense function", body: steps, want: []string{"paragraphs"}},
		{name: "old dense function", body: steps, old: "step()"},
		{name: "changed dense function", body: steps + "more()", old: "step()", want: []string{"paragraphs"}},
		{name: "function with a blank line", body: "first()\n\n" + steps},
		{name: "one switch", body: "switch {\n" + strings.Repeat("case a:\nstep()\n", maxParagraph) + "}"},
	} {
		for _, header := range []string{"func f() {", "var f = func() {"} {
			tree := loadSource(t, header+"\n"+strings.TrimSuffix(row.body, "\n")+"\n}\n")

			var got []string
			for _, f := range tree.Paragraphs(NewBaseline([]byte(header + "\n}\n" + row.old))) {
				got = append(got, f.Rule)
			}

			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("%s after %q: findings (-want +got):\n%s", row.name, header, diff)
			}
		}
	}
}

func TestBlankAndWrappedLinesDoNotCount(t *testing.T) {
	t.Parallel()

	const dense = `func f(a, b int) {
	// A comment.
	if a > 0 && b > 0 {
		g(T{A: a, B: b}, "text")
	}
	rows := []T{
		{A: 1, B: 2},
		{A: 3, B: 4},
	}
}`
	const wrapped = `func f(
	a, b int,
) {
	// A
	// comment.
	if a > 0 &&
		b > 0 {
		g(T{
			A: a,
			B: b,
		}, "te"+
			"xt")
	}

	rows := []T{
		{
			A: 1,
			B: 2,
		},
		{A: 3, B: 4},
	}
}`

	for _, source := range []string{dense, wrapped} {
		tree := loadSource(t, source)
		f := tree.files[0]

		if got, want := tree.countLines(f, f.syntax.Decls[0]), 9; got != want {
			t.Errorf("the function has size %d, want %d:\n%s", got, want, source)
		}

		if got, want := tree.countLines(f, f.syntax), 10; got != want {
			t.Errorf("the file has size %d, want %d:\n%s", got, want, source)
		}
	}
}
