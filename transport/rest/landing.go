package rest

import (
	"bytes"
	"html/template"
	"maps"
	"net/http"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/console"
	"github.com/weir-store/weir/transport/manual"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// landing is the response at /, with links to the documentation.
type landing struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Status  string `json:"status"`
	Docs    string `json:"docs"`
	OpenAPI string `json:"openapi"`
	Console string `json:"console,omitempty"`
	// Parts are the paths of the OpenAPI parts, Names their names.
	Parts []string `json:"parts"`
	Names []string `json:"-"`
}

// move adds a prefix to all paths.
func (l *landing) move(prefix string) {
	l.Docs, l.OpenAPI = prefix+l.Docs, prefix+l.OpenAPI
	if l.Console != "" {
		l.Console = prefix + l.Console
	}
	for i := range l.Parts {
		l.Parts[i] = prefix + l.Parts[i]
	}
}

var landingPage = template.Must(template.New("landing").Parse(`<h1>{{.Name}}</h1>
<p>Version {{.Version}}. This node is <a href="/readyz">{{.Status}}</a>.</p>
<ul>
{{with .Console}}<li><a href="{{.}}">Console</a></li>
{{end}}<li><a href="{{.Docs}}">Documentation</a></li>
<li><a href="{{.OpenAPI}}">OpenAPI</a></li>
<li>Operations by area:
<ul>
{{range .Names}}<li><a href="{{$.Docs}}/{{.}}">{{.}}</a> (<a href="/v1/openapi/{{.}}.json">OpenAPI</a>)</li>
{{end}}</ul></li>
</ul>
`))

// landingHandler returns the landing page as HTML, or as JSON if the client does not accept
// HTML.
func (s *server) landingHandler(split func() (map[string][]byte, error)) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		parts, err := split()
		if err != nil {
			return err
		}
		l := landing{Name: "Weir", Version: s.Version, Status: "ready", Docs: manual.Path, OpenAPI: "/v1/openapi.json"}
		if s.Console != nil {
			l.Console = console.Path
		}
		if s.Ready != nil && s.Ready() != nil {
			l.Status = "not ready"
		}
		l.Names = slices.Sorted(maps.Keys(parts))
		for _, name := range l.Names {
			l.Parts = append(l.Parts, "/v1/openapi/"+name+".json")
		}
		if !wire.Accepts(r.Header["Accept"], "text/html") {
			l.move(middleware.ExchangeOf(r.Context()).Prefix)
			body, err := op.Marshal(l)
			if err != nil {
				return err
			}
			s.write(w, r, http.StatusOK, wire.JSONType, body)
			return nil
		}
		var b bytes.Buffer
		if err := landingPage.Execute(&b, l); err != nil {
			return err
		}
		html, err := manual.Layout(l.Name, "", template.HTML(b.String())) // escaped by the template
		return s.show(w, r, html, err)
	}
}
