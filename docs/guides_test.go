package docs_test

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/docs"
)

const (
	// maxWords limits the pages in start and tasks together, and maxPageWords each guide. Both include code.
	maxWords     = 40_000
	maxPageWords = 900
)

// plainStart matches the start of a node that has the address of the development node and no special flags.
var plainStart = regexp.MustCompile(`weir dev --data \S+( --listen 127.0.0.1:8420)? [>&]`)

// pages returns the embedded pages that match the patterns.
func pages(t *testing.T, patterns ...string) []string {
	t.Helper()
	var all []string
	for _, pattern := range patterns {
		found, err := fs.Glob(docs.Files, pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		all = append(all, found...)
	}
	return all
}

func TestGuidesAreShort(t *testing.T) {
	t.Parallel()
	total := 0
	for _, file := range pages(t, "start/*.md", "tasks/*/*.md", "operating/*.md") {
		words := len(strings.Fields(read(t, file)))
		if words > maxPageWords {
			t.Errorf("%s has %d words, want at most %d; move exact rules to its reference page", file, words, maxPageWords)
		}
		if !strings.HasPrefix(file, "operating/") {
			total += words
		}
	}
	if total > maxWords {
		t.Errorf("the pages in start and tasks have %d words, want at most %d", total, maxWords)
	}
}

func TestGuidesDescribeTheCurrentRelease(t *testing.T) {
	t.Parallel()
	rules := []struct {
		pattern *regexp.Regexp
		fix     string
	}{
		{regexp.MustCompile(`(?i)\bfeature[\s-]level|\blevel\s\d+|\b(earlier|older)\sreleases?\b`), "move it to upgrading.md"},
		{regexp.MustCompile("[\\s(`]([a-f]+\\d|\\d+[a-f])[0-9a-f]{4,6}[\\s.,;:)`]"), "name a release by its number, in upgrading.md"},
		{regexp.MustCompile("`Test[A-Z]\\w+`|-run Test|\\.ci/run"), "move it to internals/reliability.md"},
		{regexp.MustCompile(`tests/bench|(?m)^#+ Figures`), "move it to performance.md"},
		{regexp.MustCompile(`weir scope (un)?project\b`), "use weir object share or unshare"},
	}
	for _, file := range pages(t, "start/*.md", "tasks/*/*.md", "operating/*.md", "reference/*/*.md") {
		if strings.HasPrefix(file, "reference/operations/") {
			continue // generated from the declarations, which name feature levels
		}

		text := read(t, file)
		for _, rule := range rules {
			if found := rule.pattern.FindString(text); found != "" {
				t.Errorf("%s contains %q; %s", file, found, rule.fix)
			}
		}
		if plainStart.MatchString(text) && file != "start/node.md" {
			t.Errorf("%s starts the development node; link to start/node.md instead", file)
		}
	}
}
