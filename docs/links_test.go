package docs_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

var (
	link    = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ +(.+)$`)
	page    = regexp.MustCompile(`\bdocs/[a-z/-]+\.md\b`)
)

// TestLinks follows the links between all Markdown files, to the file and the heading, and the paths of
// pages in comments.
func TestLinks(t *testing.T) {
	found, known := 0, anchors{}
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if name := d.Name(); name == "testdata" || name == "bin" || strings.HasPrefix(name, ".") && name != ".." {
				return fs.SkipDir
			}
			return nil
		}
		markdown := strings.HasSuffix(path, ".md")
		if !markdown && !strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, ".yml") {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if !markdown && bytes.Contains(text, []byte("docs/")) {
			for _, name := range page.FindAllString(string(text), -1) {
				if _, err := os.Stat(filepath.Join("..", name)); err != nil {
					t.Errorf("%s: %v", path, err)
				}
			}
		}
		if !markdown {
			return nil
		}
		for _, m := range link.FindAllStringSubmatch(string(text), -1) {
			if strings.Contains(m[1], ":") {
				continue
			}
			found++
			file, fragment, _ := strings.Cut(m[1], "#")
			target := path
			if file != "" {
				target = filepath.Join(filepath.Dir(path), file)
			}
			if !known.leads(target, fragment) {
				t.Errorf("%s: the link %s has no target", path, m[1])
			}
		}
		return nil
	})
	if err != nil || found < 200 {
		t.Fatalf("%d links: %v", found, err)
	}
}

// anchors caches the IDs of the headings of each file.
type anchors map[string][]string

// leads reports whether a file exists and has a heading with this fragment, if there is one.
func (a anchors) leads(file, fragment string) bool {
	if a[file] == nil {
		text, err := os.ReadFile(file)
		if err != nil {
			return false
		}
		a[file] = []string{""}
		for _, m := range heading.FindAllStringSubmatch(string(text), -1) {
			a[file] = append(a[file], anchor(m[1]))
		}
	}
	return slices.Contains(a[file], fragment)
}

// anchor returns the ID that GitHub gives to a heading.
func anchor(heading string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
}
