package docs_test

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/docs"
)

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// find returns the groups of each match of a pattern, which must have a match.
func find(t *testing.T, pattern, text string) [][]string {
	t.Helper()
	all := regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1)
	if len(all) == 0 {
		t.Fatal("no match for ", pattern)
	}
	return all
}

// The README quotes the figures of performance.md for 64 clients.
func TestHeadlineFigures(t *testing.T) {
	t.Parallel()
	readme, figures := read(t, "../README.md"), read(t, "performance.md")
	const third = ` \|[^|]+\|[^|]+\| ([\d,]+)<br>([\d.]+)/`
	for row, pattern := range map[string]string{
		"| creates | $1 per second, median $2 ms |":                                   `Weir: create` + third,
		"| linearizable reads by a member of a scope | $1 per second, median $2 ms |": `Weir: get` + third,
		"| disk space for an object | $1 $2 |":                                        `disk space for an object \| ([\d.]+) (\w+)`,
	} {
		m := find(t, pattern, figures)[0]
		if want := strings.NewReplacer("$1", m[1], "$2", m[2]).Replace(row); !strings.Contains(readme, want) {
			t.Errorf("README.md lacks the row %s", want)
		}
	}
}

// The reader of a release archive has its files and the program, but no source tree.
func TestReadmeOfTheArchive(t *testing.T) {
	t.Parallel()
	script := read(t, "../deploy/release.sh")
	readme := read(t, "../"+find(t, `cp (\S+) "\$out/\$name/README\.md"`, script)[0][1])
	for file := range strings.FieldsSeq(find(t, `cp (.+) "\$out/\$name"\n`, script)[0][1]) {
		if !strings.Contains(readme, "| `"+path.Base(file)+"` |") {
			t.Errorf("the README does not list %s", file)
		}
	}
	if m := regexp.MustCompile(`\]\(|\bgo (build|install|run|test)\b|\bmake \w+|\b(bin|deploy|docs)/\w+`).FindString(readme); m != "" {
		t.Errorf("the README has a link or needs the source tree: %s", m)
	}
	for _, m := range find(t, `weir docs show ([\w/-]+)`, readme) {
		if _, err := docs.Files.ReadFile(m[1] + ".md"); err != nil {
			t.Error(err)
		}
	}
}
