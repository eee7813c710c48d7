// Package manual contains the documentation for use in programs: pages as Markdown or HTML,
// and a full-text search.
package manual

import (
	"bytes"
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
)

// Page is a page of the documentation. Its name is the path of its file without .md, such as start/concepts.
type Page struct {
	Name  string `json:"name"`
	Title string `json:"title"`

	source []byte
	html   func() ([]byte, error)
}

// Markdown returns the source of the page.
func (p *Page) Markdown() []byte { return p.source }

// operations is the index of the operations, and the folder with the page of each noun.
const operations = "reference/operations"

// ShortName returns the name without folders. The page of a noun keeps one, as in operations/cluster, because many
// nouns are also names of guides.
func (p *Page) ShortName() string {
	if path.Dir(p.Name) == operations {
		return "operations/" + path.Base(p.Name)
	}

	return path.Base(p.Name)
}

// Manual is a set of pages.
type Manual struct {
	pages []*Page
	index *Page
	files fs.FS
}

// Open reads the Markdown files of a file system. README.md is the index, and its links determine the order of the pages.
func Open(files fs.FS) (*Manual, error) {
	m := &Manual{files: files}
	m.index = m.newPage("", nil)
	err := fs.WalkDir(files, ".", func(file string, _ fs.DirEntry, err error) error {
		name, ok := strings.CutSuffix(file, ".md")
		if err != nil || !ok {
			return err
		}
		source, err := fs.ReadFile(files, file)
		if name == "README" {
			m.index = m.newPage(name, source)
		} else {
			m.pages = append(m.pages, m.newPage(name, source))
		}
		return err
	})

	slices.SortFunc(m.pages, func(a, b *Page) int {
		return cmp.Or(cmp.Compare(m.position(a), m.position(b)), cmp.Compare(a.Name, b.Name))
	})

	return m, err
}

// position returns the offset of the link to a page in the index. The pages of nouns follow their own index.
func (m *Manual) position(p *Page) uint {
	name := p.Name
	if path.Dir(name) == operations {
		name = operations
	}

	// As unsigned numbers, the positions of pages without a link are the highest.
	return uint(bytes.Index(m.index.source, []byte("("+name+".md)")))
}

func (m *Manual) newPage(name string, source []byte) *Page {
	p := &Page{Name: name, Title: name, source: source}
	if _, after, found := bytes.Cut(source, []byte("# ")); found {
		title, _, _ := bytes.Cut(after, []byte("\n"))
		p.Title = strings.ReplaceAll(string(title), "`", "")
	}
	p.html = sync.OnceValues(func() ([]byte, error) { return m.render(p) })
	return p
}

// Pages returns all pages in the order of the index.
func (m *Manual) Pages() []*Page { return slices.Clone(m.pages) }

// renamed maps the names of pages in earlier releases to the current ones.
var renamed = map[string]string{
	"event-details":              "events",
	"relationships":              "tuples",
	"start/glossary":             "glossary",
	"tasks/access/relationships": "tuples",
	"time-travel":                "history",
	"trail":                      "audit-trail",
}

// Find returns a page by its name, by a name from an earlier release, or by its short name. If several pages have that
// name, it returns the first page.
func (m *Manual) Find(name string) (*Page, bool) {
	name = strings.Replace(cmp.Or(renamed[name], name), "reference-", "reference/", 1)
	i := slices.IndexFunc(m.pages, func(p *Page) bool { return p.Name == name || p.ShortName() == name })
	if i < 0 {
		return nil, false
	}
	return m.pages[i], true
}

// Hit is a section of a page that contains all words of a search.
type Hit struct {
	Page    string `json:"page"`
	Heading string `json:"heading"`
	// Fragment is the URL fragment of the heading.
	Fragment string `json:"fragment"`
	// Line is the first line that contains one of the words.
	Line string `json:"line"`

	inTitle bool
}

// maxHits limits the results of a search.
const maxHits = 50

// Search returns the sections that contain all words, ignoring case. Matches in a heading come
// first.
func (m *Manual) Search(text string) []Hit {
	hits := []Hit{}
	words := strings.Fields(strings.ToLower(text))
	if len(words) == 0 {
		return hits
	}
	for _, p := range m.pages {
		for _, part := range parts(p) {
			if hit, ok := part.find(words); ok {
				hits = append(hits, hit)
			}
		}
	}
	slices.SortStableFunc(hits, func(a, b Hit) int { return -cmp.Compare(rank(a), rank(b)) })
	return hits[:min(len(hits), maxHits)]
}

func rank(h Hit) int {
	if h.inTitle {
		return 1
	}
	return 0
}

// part is a section: a heading and the text below it.
type part struct {
	page, heading, fragment string
	lines                   []string
}

func parts(p *Page) []part {
	var all []part
	ids, fenced := anchors{}, false
	for line := range strings.Lines(string(p.source)) {
		line = strings.TrimSpace(line)
		fenced = fenced != strings.HasPrefix(line, "```")
		marks, heading, found := strings.Cut(line, " ")
		if found && !fenced && marks != "" && strings.Trim(marks, "#") == "" {
			heading = strings.ReplaceAll(heading, "`", "")
			all = append(all, part{page: p.Name, heading: heading, fragment: string(ids.Generate([]byte(heading), 0))})
			continue
		}
		if len(all) > 0 {
			last := &all[len(all)-1]
			last.lines = append(last.lines, line)
		}
	}
	return all
}

func (p *part) find(words []string) (Hit, bool) {
	heading := strings.ToLower(p.heading)
	text := heading + "\n" + strings.ToLower(strings.Join(p.lines, "\n"))
	hit := Hit{Page: p.page, Heading: p.heading, Fragment: p.fragment, inTitle: true}
	for _, w := range words {
		if !strings.Contains(text, w) {
			return hit, false
		}
		hit.inTitle = hit.inTitle && strings.Contains(heading, w)
	}
	for _, line := range p.lines {
		low := strings.ToLower(line)
		if slices.ContainsFunc(words, func(w string) bool { return strings.Contains(low, w) }) {
			hit.Line = line
			break
		}
	}
	return hit, true
}
