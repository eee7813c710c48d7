package manual_test

import (
	"crypto/sha256"
	"encoding/base64"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/weir-store/weir/docs"
	"github.com/weir-store/weir/transport/manual"
)

func open(t *testing.T) *manual.Manual {
	t.Helper()
	m, err := manual.Open(docs.Files)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestLinksLead checks all links between pages, including fragments.
func TestLinksLead(t *testing.T) {
	m := open(t)
	index, err := m.Index("")
	if err != nil {
		t.Fatal(err)
	}
	pages := map[string]string{manual.Path: string(index)}
	for _, p := range m.Pages() {
		html, err := p.HTML()
		if err != nil {
			t.Fatal(err)
		}
		pages[manual.Path+"/"+p.Name] = string(html)

		list := manual.Path
		if path.Dir(p.Name) == "reference/operations" {
			list += "/reference/operations" // it precedes the pages of the nouns
		}
		if !strings.Contains(pages[list], `href="`+manual.Path+"/"+p.Name+`"`) {
			t.Errorf("%s does not list %s", list, p.Name)
		}
	}
	followed := 0
	for at, html := range pages {
		for _, link := range regexp.MustCompile(`href="([^"]*)"`).FindAllStringSubmatch(html, -1) {
			target, fragment, _ := strings.Cut(link[1], "#")
			if strings.HasPrefix(target, "https://") {
				continue
			}
			if target == "" {
				target = at
			}
			followed++
			there, ok := pages[target]
			if !ok || (fragment != "" && !strings.Contains(there, `id="`+fragment+`"`)) {
				t.Errorf("%s: %s leads nowhere", at, link[1])
			}
		}
	}
	if followed < 100 {
		t.Errorf("only %d links were followed", followed)
	}
}

func TestPicturesAreEmbedded(t *testing.T) {
	p, _ := open(t).Find("console")
	html, err := p.HTML()
	if n := strings.Count(string(html), `<img src="data:image/png;base64,iVBOR`); err != nil || n != 3 {
		t.Errorf("%d pictures: %v", n, err)
	}
}

// TestFilesOfLinksExist checks the links in the Markdown files, some of which point outside
// the manual.
func TestFilesOfLinksExist(t *testing.T) {
	files, err := filepath.Glob("../../docs/*/*.md")
	tasks, _ := filepath.Glob("../../docs/tasks/*/*.md") // the pattern is valid
	files = append(files, tasks...)
	if err != nil || len(files) < 50 {
		t.Fatal(len(files), err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, link := range regexp.MustCompile(`\]\(([^)#:\s]+)(#[^)]*)?\)`).FindAllSubmatch(text, -1) {
			if _, err := os.Stat(filepath.Join(filepath.Dir(file), string(link[1]))); err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
	}
}

// TestPolicyAllowsTheStyle computes the digest of the style sheet like a browser.
func TestPolicyAllowsTheStyle(t *testing.T) {
	html, err := open(t).Index("")
	if err != nil {
		t.Fatal(err)
	}
	_, after, _ := strings.Cut(string(html), "<style>")
	style, _, _ := strings.Cut(after, "</style>")
	sum := sha256.Sum256([]byte(style))
	if digest := base64.StdEncoding.EncodeToString(sum[:]); !strings.Contains(manual.Policy, "'sha256-"+digest+"'") {
		t.Errorf("the digest is %s, the policy %s", digest, manual.Policy)
	}
}

func TestPages(t *testing.T) {
	m, err := manual.Open(fstest.MapFS{
		"start/first.md":      {Data: []byte("# The `first`\n\nSee [that](../reference/second.md#a-b_c) and [this](../DESIGN.md).\n\n<script>alert(1)</script>\n\n| a | b |\n|---|---|\n| 1 | 2 |\n")},
		"reference/second.md": {Data: []byte("# Second\n\n## A: b_c\n\n```\n# no heading\n```\nA tall tree.\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	p, ok := m.Find("first")
	if !ok || p.Title != "The first" {
		t.Fatalf("found %v: %+v", ok, p)
	}
	html, err := p.HTML()
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		`<a href="/docs/reference/second#a-b_c">that</a>`: true, " and this.": true, "<td>1</td>": true, "<script": false,
		`<a href="/docs#start">start</a>`: true,
	} {
		if strings.Contains(string(html), text) != want {
			t.Errorf("%s is there: %v\n%s", text, !want, html)
		}
	}
	if _, ok := m.Find("start/second"); ok {
		t.Error("a page is found in another folder")
	}
	for _, row := range []struct{ query, want string }{
		{"tree TALL", "reference/second#a-b_c"}, {"heading", "reference/second#a-b_c"}, {"second", "reference/second#second"}, {"nowhere", ""}, {" ", ""},
	} {
		got := ""
		if hits := m.Search(row.query); len(hits) > 0 {
			got = hits[0].Page + "#" + hits[0].Fragment
		}
		if got != row.want {
			t.Errorf("%q finds %q, want %q", row.query, got, row.want)
		}
	}
}

func TestOperationsOfSeveralNouns(t *testing.T) {
	m, err := manual.Open(fstest.MapFS{
		"reference/operations.md":   {Data: []byte("# All\n\n| [b](operations/b.md#bmake) |\n|---|\n")},
		"reference/operations/a.md": {Data: []byte("# a\n\nof a\n")},
		"reference/operations/b.md": {Data: []byte("# b\n\n## b.make\n\n```\n## a\n```\n\nof b\n")},
		"reference/operations/c.md": {Data: []byte("# c\n\nof c\n")},
	})
	if err != nil {
		t.Fatal(err)
	}

	html, err := m.Operations("Some", []string{"b", "none", "c"})
	if err != nil {
		t.Fatal(err)
	}

	for text, want := range map[string]bool{
		"<title>Some": true, "of a": false, `<h3 id="bmake"`: true, "<code>## a": true, "of b": true, "of c": true,
		"#b": false,
	} {
		if got := strings.Contains(string(html), text); got != want {
			t.Errorf("the page of b and c contains %s: %t, want %t\n%s", text, got, want, html)
		}
	}
}

func TestPagesOfNouns(t *testing.T) {
	m := open(t)
	for _, row := range []struct{ name, want string }{
		{"operations/object", `<h2 id="objectexport">`},
		{"operations/object", `<a href="/docs/reference/operations">operations</a></nav>`},
		{"cluster", `<a href="/docs#operating">operating</a></nav>`},
		// The fragments of earlier releases.
		{"reference/operations", `<h2 id="object">`},
		{"reference/operations", `<a href="/docs/reference/operations/object#objectexport" id="objectexport">`},
	} {
		p, ok := m.Find(row.name)
		if !ok {
			t.Fatalf("Find(%q) returned no page", row.name)
		}

		html, err := p.HTML()
		if err != nil {
			t.Fatal(err)
		}

		if !strings.Contains(string(html), row.want) {
			t.Errorf("Find(%q) returned %s, which lacks %s", row.name, p.Name, row.want)
		}
	}

	hits := m.Search("object.render")
	if len(hits) == 0 || hits[0].Page != "reference/operations/object" || hits[0].Fragment != "objectrender" {
		t.Errorf("a search for object.render found %+v, want the operation first", hits)
	}
}
