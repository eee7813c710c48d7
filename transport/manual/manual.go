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

// Page is a page of the documentation. Its name is that of its file, with the prefix
// reference- for files in that folder.
type Page struct {
	Name  string `json:"name"`
	Title string `json:"title"`

	source []byte
	html   func() ([]byte, error)
}

// Markdown returns the source of the page.
func (p *Page) Markdown() []byte { return p.source }

// Manual is a set of pages.
type Manual struct {
	pages []*Page
	files fs.FS
}

// folders are the folders of the pages, in their order.
var folders = []string{"guide", "reference"}

// Open reads the pages from the folders guide and reference of a file system.
func Open(files fs.FS) (*Manual, error) {
	m := &Manual{files: files}
	for _, folder := range folders {
		names, err := fs.Glob(files, folder+"/*.md")
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			source, err := fs.ReadFile(files, name)
			if err != nil {
				return nil, err
			}
			m.add(nameOf(name), source)
		}
	}
	return m, nil
}

func (m *Manual) add(name string, source []byte) {
	p := &Page{Name: name, Title: name, source: source}
	if _, after, found := bytes.Cut(source, []byte("# ")); found {
		title, _, _ := bytes.Cut(after, []byte("\n"))
		p.Title = strings.ReplaceAll(string(title), "`", "")
	}
	p.html = sync.OnceValues(func() ([]byte, error) { return m.render(p) })
	m.pages = append(m.pages, p)
}

// nameOf returns the page name for a file.
func nameOf(file string) string {
	folder, base := path.Split(strings.TrimSuffix(file, ".md"))
	if folder == folders[0]+"/" {
		return base
	}
	return strings.ReplaceAll(folder, "/", "-") + base
}

// Pages returns all pages, those of the guide first.
func (m *Manual) Pages() []*Page { return slices.Clone(m.pages) }

// Find returns a page by name.
func (m *Manual) Find(name string) (*Page, bool) {
	i := slices.IndexFunc(m.pages, func(p *Page) bool { return p.Name == name })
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
