//go:build e2e

package acceptance_test

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
)

// route is a route in the OpenAPI document.
type route struct {
	method, path string
	*openapi3.Operation
	// media is the media type of the body, body the example, and schema its schema; all are
	// empty without a body. Text has no object as its example.
	media  string
	body   object
	schema *openapi3.Schema
}

// routes returns all routes in the document.
func routes(t *testing.T) []route {
	t.Helper()
	var all []route
	described(func(method, path string, o *openapi3.Operation) {
		if slices.Contains(o.Tags, "oauth") {
			return // they need --api-url, with which the nodes would fetch the client of an example
		}
		r := route{method: method, path: path, Operation: o}
		if o.RequestBody != nil {
			content := o.RequestBody.Value.Content
			for _, r.media = range slices.Sorted(maps.Keys(content)) {
				break // JSON, where there is a choice
			}
			r.schema = content[r.media].Schema.Value
			text, _ := content[r.media].Example.(string)
			if r.body, _ = content[r.media].Example.(object); r.body == nil && text == "" {
				t.Errorf("%s %s has no example of its body", method, path)
			}
		}
		if strings.HasPrefix(path, "/v1/webhooks") && r.body["url"] != nil { // the nodes would call the example
			r.body = maps.Clone(r.body)
			r.body["url"] = sink.URL
		}
		all = append(all, r)
	})
	slices.SortFunc(all, func(a, b route) int { return strings.Compare(a.path+" "+a.method, b.path+" "+b.method) })
	if len(all) < 300 {
		t.Fatalf("the document has %d routes", len(all))
	}
	return all
}

// example returns the example value of a parameter.
func example(p *openapi3.Parameter) string {
	switch p.Name {
	case "sequence":
		return "1"
	case "code":
		return "not-found"
	}
	if p.Example != nil {
		return fmt.Sprint(p.Example)
	}
	return ""
}

// fill inserts example values for the path parameters.
func (r route) fill(values map[string]string) string {
	path := r.path
	for _, p := range r.Parameters {
		if p.Value.In != "path" {
			continue
		}
		value := values[p.Value.Name]
		if value == "" {
			value = example(p.Value)
		}
		path = strings.Replace(path, "{"+p.Value.Name+"}", value, 1)
	}
	return path
}

// query returns the query parameters of the example that are not in the body, and others by
// name and value.
func (r route) query(more ...string) string {
	all := url.Values{}
	if r.path == "/v1/events/stream" { // it would not end
		all.Set("until", "2020-01-01T00:00:00Z")
	}
	for _, p := range r.Parameters {
		if value := example(p.Value); p.Value.In == "query" && value != "" && r.body[p.Value.Name] == nil {
			all.Set(p.Value.Name, value)
		}
	}
	for i := 0; i+1 < len(more); i += 2 {
		all.Set(more[i], more[i+1])
	}
	if len(all) == 0 {
		return ""
	}
	return "?" + all.Encode()
}

// input returns the example body.
func (r route) input() any {
	switch {
	case r.schema == nil:
		return nil
	case r.media != "application/json":
		form := url.Values{}
		for name, value := range r.body {
			form.Set(name, fmt.Sprint(value))
		}
		return form.Encode()
	}
	return r.body
}

// private reports whether the route requires authentication, at least outside of public scopes.
func (r route) private() bool {
	anybody := r.Security != nil && (len(*r.Security) == 0 || slices.ContainsFunc(*r.Security, func(s openapi3.SecurityRequirement) bool { return len(s) == 0 }))
	readsPublicScopes := anybody && len(*r.Security) > 1 && r.Extensions["x-kind"] == "query"
	return strings.HasPrefix(r.path, "/v1/") && (!anybody || readsPublicScopes)
}
