//go:build e2e

package webapps_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var release = flag.String("release", "", "commit whose examples are written to testdata/released/COMMIT")

var (
	codeBlock  = regexp.MustCompile("(?ms)^```(python|ts|sh)\n(.*?\n)```")
	usesClient = regexp.MustCompile(`(?m)^(import (.*, )?|from )weir\b|"weir\.django"| from "weir"`)
	extensions = map[string]string{"python": ".py", "ts": ".mts", "sh": ".sh"}
)

// TestRecordExamples stores the examples for the generated clients that the manual of a commit has added or changed,
// with their output. The program must be built from that commit:
//
//	go test -tags e2e ./tests/webapps -run TestRecordExamples -release $(git rev-parse --short HEAD)
func TestRecordExamples(t *testing.T) {
	if *release == "" {
		t.Skip("-release names no commit")
	}

	storeExamples(t, *release)
	examples, err := filepath.Glob(filepath.Join(released, *release, "*"))
	check(t, err)

	p := projectFor(t, examples)
	for _, example := range examples {
		if filepath.Ext(example) != ".want" {
			check(t, os.WriteFile(example+".want", []byte(p.runExample(t, example)), 0o600))
		}
	}
}

func storeExamples(t *testing.T, commit string) {
	t.Helper()
	stored := map[string]bool{}
	for _, example := range releasedExamples(t) {
		stored[string(readFile(t, example))] = true
	}

	for page := range strings.FieldsSeq(git(t, "ls-tree", "-r", "--name-only", commit, "docs")) {
		if filepath.Ext(page) != ".md" {
			continue
		}

		name := strings.ReplaceAll(strings.TrimSuffix(strings.TrimPrefix(page, "docs/"), ".md"), "/", "_")
		for i, block := range codeBlock.FindAllStringSubmatch(git(t, "show", commit+":"+page), -1) {
			source := block[2]
			if stored[source] || !usesClient.MatchString(source) {
				continue
			}

			stored[source] = true
			file := filepath.Join(released, commit, fmt.Sprint(name, "_", i+1, extensions[block[1]]))
			check(t, os.MkdirAll(filepath.Dir(file), 0o700))
			check(t, os.WriteFile(file, []byte(source), 0o600))
		}
	}
}

func git(t *testing.T, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), "git", args...)
	c.Dir = "../.."

	out, err := c.Output()
	if err != nil {
		t.Fatalf("git %q: %v", args, err)
	}
	return string(out)
}
