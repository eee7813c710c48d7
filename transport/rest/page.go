package rest

import (
	"bytes"
	"encoding/json"
	"html/template"
	"net/http"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/manual"
	"github.com/weir-store/weir/transport/middleware"
)

// pages lists the pages of the documentation, or the results of a search.
func (s *server) pages(w http.ResponseWriter, r *http.Request) error {
	html, err := s.manual.Index(r.URL.Query().Get("q"))
	return s.show(w, r, html, err)
}

// page returns a page of the documentation, or the reference of the operations in a part of
// the OpenAPI document. Other names of a page redirect to it, unless a part has that name.
func (s *server) page(split func() (map[string][]byte, error)) handler {
	cut := sync.OnceValues(func() (map[string][]byte, error) { return partPages(s.manual, split) })
	return func(w http.ResponseWriter, r *http.Request) error {
		name := r.PathValue("page")
		if p, ok := s.manual.Find(name); ok {
			if parts, _ := split(); p.Name != name && parts[name] == nil { // the page is also useful without the parts
				http.Redirect(w, r, manual.Path+"/"+p.Name, http.StatusMovedPermanently)
				return nil
			}
			html, err := p.HTML()
			return s.show(w, r, html, err)
		}
		pages, err := cut()
		if html, ok := pages[name]; ok || err != nil {
			return s.show(w, r, html, err)
		}
		return fault.New(fault.NotFound, "page not found; see the list at %s", manual.Path)
	}
}

// partPages returns a reference page for each part of the OpenAPI document.
func partPages(m *manual.Manual, split func() (map[string][]byte, error)) (map[string][]byte, error) {
	parts, err := split()
	if err != nil {
		return nil, err
	}

	pages := make(map[string][]byte, len(parts))
	for name, text := range parts {
		var part struct{ Tags []struct{ Name string } }
		if err := json.Unmarshal(text, &part); err != nil {
			return nil, err
		}
		nouns := make([]string, len(part.Tags))
		for i, tag := range part.Tags {
			nouns[i] = tag.Name
		}
		if pages[name], err = m.Operations("Operations: "+name, nouns); err != nil {
			return nil, err
		}
	}

	return pages, nil
}

var explanation = template.Must(template.New("problem").Parse(`<h1>{{.Title}}</h1>
<p>Code <code>{{.Code}}</code>, status {{.Status}}{{if .Also}} or {{.Also}}{{end}}. {{if .Retryable}}The same call may succeed later.{{else}}The same call will fail again.{{end}}</p>
<p>{{.Next}}</p>
<p><a href="` + manual.Path + `/reference/faults">All codes</a></p>
`))

// problemPage returns the page to which the type of a problem document links.
func (s *server) problemPage(w http.ResponseWriter, r *http.Request) error {
	info, ok := fault.Lookup(fault.Code(r.PathValue("code")))
	if !ok {
		return fault.New(fault.NotFound, "this version of Weir has no such code")
	}
	var b bytes.Buffer
	if err := explanation.Execute(&b, info); err != nil {
		return err
	}
	html, err := manual.Layout(info.Title, "", template.HTML(b.String())) // escaped by the template
	return s.show(w, r, html, err)
}

// show sends an HTML page.
func (s *server) show(w http.ResponseWriter, r *http.Request, html []byte, err error) error {
	if err != nil {
		return err
	}
	w.Header().Set("Content-Security-Policy", manual.Policy)
	html = manual.WithPrefix(html, middleware.ExchangeOf(r.Context()).Prefix)
	s.write(w, r, http.StatusOK, "text/html; charset=utf-8", html)
	return nil
}
