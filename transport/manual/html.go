package manual

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"html/template"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
)

// Path is the URL path of the index; each page is at Path/name.
const Path = "/docs"

// Policy is the Content-Security-Policy of all pages: it allows only the embedded style sheet and pictures.
var Policy = func() string {
	sum := sha256.Sum256([]byte(style))
	return "default-src 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'; img-src data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
}()

var layout = template.Must(template.New("page").Parse(`<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1"><title>{{.Title}} · Weir</title><style>{{.Style}}</style></head>
<body>
{{if not .Plain}}<header><a href="` + Path + `">Weir</a><form action="` + Path + `"><input type="search" name="q" value="{{.Query}}" aria-label="search" placeholder="search"></form></header>
{{end}}<main>
{{.Body}}</main>
</body>
</html>
`))

var results = template.Must(template.New("results").Parse(`<h1>{{.Query}}</h1>
{{range .Hits}}<p><a href="` + Path + `/{{.Page}}{{if .Fragment}}#{{.Fragment}}{{end}}">{{.Heading}}</a> <small>{{.Page}}</small><br>{{.Line}}</p>
{{else}}<p>No page has these words.</p>
{{end}}`))

// Layout returns a complete HTML page for a body.
func Layout(title, query string, body template.HTML) ([]byte, error) {
	return render(title, query, body, false)
}

// Plain returns a page without the links to the documentation, for the users of an application.
func Plain(title string, body template.HTML) ([]byte, error) { return render(title, "", body, true) }

func render(title, query string, body template.HTML, plain bool) ([]byte, error) {
	var b bytes.Buffer
	err := layout.Execute(&b, struct {
		Title, Query string
		Style        template.CSS
		Body         template.HTML
		Plain        bool
	}{title, query, template.CSS(style), body, plain})
	return b.Bytes(), err
}

// WithPrefix adds a proxy's path prefix to the links of a page. Quotes in text are escaped, so
// only attributes match.
func WithPrefix(html []byte, prefix string) []byte {
	if prefix == "" {
		return html
	}
	html = bytes.ReplaceAll(html, []byte(`href="/`), []byte(`href="`+prefix+`/`))
	return bytes.ReplaceAll(html, []byte(`action="/`), []byte(`action="`+prefix+`/`))
}

// Index returns the index, or the results of a search.
func (m *Manual) Index(query string) ([]byte, error) {
	if query = strings.TrimSpace(query); query == "" {
		return m.index.HTML()
	}
	var b bytes.Buffer
	err := results.Execute(&b, map[string]any{"Query": query, "Hits": m.Search(query)})
	if err != nil {
		return nil, err
	}
	return Layout("Documentation", query, template.HTML(b.String())) // escaped by the template
}

// HTML returns the page as HTML.
func (p *Page) HTML() ([]byte, error) { return p.html() }

var markdown = goldmark.New(goldmark.WithExtensions(extension.Table), goldmark.WithParserOptions(parser.WithAutoHeadingID()))

func (m *Manual) render(p *Page) ([]byte, error) {
	tree := markdown.Parser().Parse(text.NewReader(p.source), parser.WithContext(parser.NewContext(parser.WithIDs(anchors{}))))
	if err := m.relink(p, tree); err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if folders := path.Dir(p.Name); folders != "." { // each folder has a heading in the index, or an index of its own
		b.WriteString(`<nav><a href="` + Path + `">manual</a>`)
		for folder := range strings.SplitSeq(template.HTMLEscapeString(folders), "/") {
			target := Path + "#" + folder
			if folders == operations && folder == path.Base(operations) {
				target = Path + "/" + operations
			}

			b.WriteString(` / <a href="` + target + `">` + folder + "</a>")
		}
		b.WriteString("</nav>\n")
	}
	if err := markdown.Renderer().Render(&b, p.source, tree); err != nil {
		return nil, err
	}
	return Layout(p.Title, "", template.HTML(b.String())) // safe, because goldmark omits raw HTML
}

// Operations returns one page with the operations of several nouns. It omits the nouns without a page.
func (m *Manual) Operations(title string, nouns []string) ([]byte, error) {
	source := []byte("# " + title + "\n")
	for _, noun := range nouns {
		p, ok := m.Find(operations + "/" + noun)
		if !ok {
			continue
		}

		source = append(source, '\n')
		fenced := false
		for line := range bytes.Lines(p.source) {
			fenced = fenced != bytes.HasPrefix(line, []byte("```"))
			if !fenced && line[0] == '#' {
				source = append(source, '#') // one level below the title
			}

			source = append(source, line...)
		}
	}

	return m.render(&Page{Name: operations + "/" + title, Title: title, source: source})
}

// relink converts links between files to links between pages. It removes links to files
// outside the manual, and embeds pictures.
func (m *Manual) relink(p *Page, tree ast.Node) error {
	var lost []*ast.Link
	err := ast.Walk(tree, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if image, ok := n.(*ast.Image); ok && entering {
			png, err := fs.ReadFile(m.files, path.Join(path.Dir(p.Name), string(image.Destination)))
			image.Destination = base64.StdEncoding.AppendEncode([]byte("data:image/png;base64,"), png)
			return ast.WalkSkipChildren, err
		}

		link, ok := n.(*ast.Link)
		if !ok || !entering {
			return ast.WalkContinue, nil
		}

		target := string(link.Destination)
		if strings.HasPrefix(target, "#") || strings.Contains(target, "://") {
			return ast.WalkContinue, nil
		}

		file, fragment, has := strings.Cut(target, "#")
		name := path.Join(path.Dir(p.Name), strings.TrimSuffix(file, ".md"))
		if page, found := m.Find(name); !found || page.Name != name {
			lost = append(lost, link)
			return ast.WalkContinue, nil
		}

		link.Destination = []byte(Path + "/" + name)
		if has {
			link.Destination = append(link.Destination, "#"+fragment...)
		}

		// Earlier releases had all operations on this page. Their addresses now lead to the link.
		if has && p.Name == operations {
			link.SetAttributeString("id", []byte(fragment))
		}

		return ast.WalkContinue, nil
	})

	for _, link := range lost {
		for child := link.FirstChild(); child != nil; child = link.FirstChild() {
			link.Parent().InsertBefore(link.Parent(), link, child)
		}
		link.Parent().RemoveChild(link.Parent(), link)
	}

	return err
}

// anchors generates the ids of headings in the way other Markdown renderers do, so that links
// with a fragment work in both places: in lower case, with hyphens for spaces, without
// punctuation.
type anchors map[string]int

// Generate implements parser.IDs.
func (a anchors) Generate(value []byte, _ ast.NodeKind) []byte {
	id := strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, strings.TrimSpace(string(value)))
	n := a[id]
	a[id]++
	if n > 0 {
		id += "-" + strconv.Itoa(n)
	}
	return []byte(id)
}

// Put implements parser.IDs.
func (a anchors) Put(value []byte) { a[string(value)]++ }
