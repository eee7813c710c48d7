package wire

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
)

// The batch route, which does not belong to a single operation.
const (
	BatchMethod = http.MethodPost
	BatchPath   = "/v1/batch"
)

// VersionPath returns the version of the program and of its HTTP contract.
const VersionPath = "/v1/version"

// Methods returns the methods that routes may have.
func Methods() []string {
	return []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}
}

// Route maps an operation to HTTP: it defines where each member of the input is sent. Server
// and clients share it.
type Route struct {
	Operation *op.Operation
	Method    string
	// Path is the template, with {name}, or {name...} at the end, for the members in the path.
	Path string
	// Query are the members that may be in the query.
	Query []*op.Field
	// Body are the members that may be in the body.
	Body []*op.Field
	// Header are the members that are in headers.
	Header []*op.Field
	// Whole is the member that is the complete body, if there is one.
	Whole *op.Field
	// Silent routes respond with 204 and without the output.
	Silent bool

	segments []segment
}

// segment is a part of a path: fixed text or a member of the input. The last one may include
// slashes.
type segment struct {
	text  string
	field *op.Field
	rest  bool
}

// Routes returns the routes of an operation, the canonical one first. Operations without HTTP
// access have none. It panics if a declaration cannot be mapped to HTTP.
func Routes(o *op.Operation) []*Route {
	if o.Path == "" || o.Internal {
		return nil
	}
	routes := []*Route{newRoute(o, o.Method, o.Path)}
	for _, alias := range o.Aliases {
		method, path, _ := strings.Cut(alias, " ")
		path, silent := strings.CutSuffix(path, " 204")
		route := newRoute(o, method, path)
		route.Silent = silent
		routes = append(routes, route)
	}
	return routes
}

func newRoute(o *op.Operation, method, path string) *Route {
	r := &Route{Operation: o, Method: method, Path: path}
	fail := func(why string) {
		panic(fmt.Sprintf("wire: %s (%s): %s %s: %s", o.Name, o.Source(), method, path, why))
	}
	if !slices.Contains(Methods(), method) || !strings.HasPrefix(path, "/") {
		fail("not a method and a path")
	}
	for text := range strings.SplitSeq(path[1:], "/") {
		name, ok := strings.CutPrefix(text, "{")
		if !ok {
			r.segments = append(r.segments, segment{text: text})
			continue
		}
		name, rest := strings.CutSuffix(strings.TrimSuffix(name, "}"), "...")
		f, ok := o.Input.Field(name)
		if !ok || !f.Path || !scalar(f) {
			fail("{" + name + "} must be a scalar member with the tag path")
		}
		r.segments = append(r.segments, segment{field: f, rest: rest})
	}
	if i := slices.IndexFunc(o.Input.Fields, func(f *op.Field) bool { return f.Whole }); i >= 0 {
		r.Whole = o.Input.Fields[i]
	}
	for _, f := range o.Input.Fields {
		switch {
		case f.Prepared:
		case f.Header != "":
			r.Header = append(r.Header, f)
		case f.Path:
			if !r.inPath(f.Name) {
				fail(f.Name + " is not in the path")
			}
		default:
			r.place(f, fail)
		}
	}
	return r
}

// place assigns a member to the query or the body. GET requests have no body. With other
// methods, a member tagged query may be in either.
func (r *Route) place(f *op.Field, fail func(string)) {
	bodyless := r.Method == http.MethodGet || r.Whole != nil && r.Whole != f
	if f.Query || bodyless {
		if !scalar(f) {
			fail(f.Name + " must be a scalar to be a query parameter")
		}
		if f.Name == ParamAt || f.Name == ParamConsistency {
			fail("the parameter " + f.Name + " is reserved for all reads")
		}
		r.Query = append(r.Query, f)
	}
	if !bodyless {
		r.Body = append(r.Body, f)
	}
}

// Pattern returns the route in the syntax of http.ServeMux.
func (r *Route) Pattern() string { return r.Method + " " + r.Path }

// InPath returns the members in the path, in their order.
func (r *Route) InPath() []*op.Field {
	var fields []*op.Field
	for _, s := range r.segments {
		if s.field != nil {
			fields = append(fields, s.field)
		}
	}
	return fields
}

func (r *Route) inPath(name string) bool {
	return slices.ContainsFunc(r.segments, func(s segment) bool { return s.field != nil && s.field.Name == name })
}

func scalar(f *op.Field) bool {
	return f.Form == op.FormString || f.Form == op.FormInteger || f.Form == op.FormBoolean
}

func find(fields []*op.Field, name string) (*op.Field, bool) {
	for _, f := range fields {
		if f.Name == name {
			return f, true
		}
	}
	return nil, false
}
