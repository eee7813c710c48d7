package sdk

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/transport/wire"
)

// document contains the parts of the OpenAPI document that clients need.
type document struct {
	Info       struct{ Version string }
	Tags       []noun
	Paths      map[string]map[string]*operation
	Components struct{ Schemas map[string]*schema }
}

// noun is a tag with its operations.
type noun struct {
	Name, Description string
	// Feeds are the operations that respond with server-sent events, Operations the others.
	Operations, Feeds []*operation `json:"-"`
}

type operation struct {
	ID          string `json:"operationId"`
	Name        string `json:"x-operation"`
	Idempotency string `json:"x-idempotency"`
	// Item is set for feeds.
	Item        *schema `json:"x-item"`
	Summary     string
	Description string
	Parameters  []parameter
	Body        *struct {
		Content map[string]content
	} `json:"requestBody"`
	Responses map[string]struct {
		Content map[string]content
	}
	Method string `json:"-"`
	Path   string `json:"-"`
}

type content struct {
	Schema  *schema
	Example json.RawMessage
}

type parameter struct {
	Name, In, Description string
	Required              bool
	Example               json.RawMessage
	Schema                *schema
	// Member is the name of the argument, if it does not follow from the name of the parameter.
	Member string `json:"x-member"`
}

type schema struct {
	Ref          string `json:"$ref"`
	Type         types
	Format       string
	Description  string
	Items        *schema
	Properties   map[string]*schema
	Required     []string
	AllOf, AnyOf []*schema
	Additional   json.RawMessage `json:"additionalProperties"`
	// Member is the name of the argument that is the complete body, if there is one.
	Member string `json:"x-member"`
	// Prefixes is set for an ID.
	Prefixes []string `json:"x-prefixes"`
}

// types is one type or a list of types.
type types []string

// UnmarshalJSON implements json.Unmarshaler.
func (t *types) UnmarshalJSON(b []byte) error {
	if len(b) > 0 && b[0] == '"' {
		*t = types{""}
		return json.Unmarshal(b, &(*t)[0])
	}
	return json.Unmarshal(b, (*[]string)(t))
}

func read(raw []byte) (*document, error) {
	d := &document{}
	if err := json.Unmarshal(raw, d); err != nil {
		return nil, fmt.Errorf("sdk: the document: %w", err)
	}
	for i := range d.Tags {
		d.Tags[i].Operations, d.Tags[i].Feeds = d.operations(d.Tags[i].Name, false), d.operations(d.Tags[i].Name, true)
	}
	return d, nil
}

// Nouns returns the tags that have operations.
func (d *document) Nouns() []noun {
	return slices.DeleteFunc(slices.Clone(d.Tags), func(n noun) bool { return len(n.Operations) == 0 })
}

// operations returns the feeds or the other operations of a noun, sorted by name and without aliases.
// It omits calls whose body is neither JSON nor a file, and those of tus, which has its own clients.
func (d *document) operations(noun string, feeds bool) []*operation {
	var all []*operation
	for path, item := range d.Paths {
		for method, o := range item {
			supported := (o.Body == nil || o.Body.Content["application/json"].Schema != nil || o.Uploads()) &&
				!slices.ContainsFunc(o.Parameters, func(p parameter) bool { return p.Name == wire.HeaderTus })
			if o.Name == o.ID && (o.Item != nil) == feeds && supported && strings.HasPrefix(o.Name, noun+".") {
				o.Method, o.Path = strings.ToUpper(method), path
				o.nameArguments()
				all = append(all, o)
			}
		}
	}
	slices.SortFunc(all, func(a, b *operation) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// nameArguments gives path parameters the names of their arguments.
func (o *operation) nameArguments() {
	for i := range o.Parameters {
		if p := &o.Parameters[i]; p.Member != "" && p.In == "path" {
			o.Path, p.Name = strings.Replace(o.Path, "{"+p.Name+"}", "{"+p.Member+"}", 1), p.Member
		}
	}
}

// Verb returns the name without its noun.
func (o *operation) Verb() string { return o.Name[strings.Index(o.Name, ".")+1:] }

// Keyed reports whether the operation accepts an idempotency key.
func (o *operation) Keyed() bool { return o.Idempotency == "key" }

// SafeWithoutGet reports whether the operation changes nothing, although its method is not GET.
func (o *operation) SafeWithoutGet() bool { return !o.Keyed() && o.Method != http.MethodGet }

// anyMedia is the media type of files.
const anyMedia = "*/*"

// Uploads reports whether the body of the request is a file.
func (o *operation) Uploads() bool { return o.Body != nil && o.Body.Content[anyMedia].Schema != nil }

// Downloads reports whether the body of the response is a file.
func (o *operation) Downloads() bool { return o.Responses["200"].Content[anyMedia].Schema != nil }

func (o *operation) in(place string) []parameter {
	return slices.DeleteFunc(slices.Clone(o.Parameters), func(p parameter) bool { return p.In != place })
}

// InPath returns the path parameters.
func (o *operation) InPath() []parameter { return o.in("path") }

// InQuery returns the query parameters that are not also members of the body. A client has a token, and so needs no link.
func (o *operation) InQuery() []parameter {
	body := o.InBody()
	return slices.DeleteFunc(o.in("query"), func(p parameter) bool {
		return p.Name == wire.ParamLink && (o.Uploads() || o.Downloads()) || slices.ContainsFunc(body, func(b parameter) bool { return b.Name == p.Name })
	})
}

// InHeader returns the headers that differ between calls.
func (o *operation) InHeader() (list []parameter) {
	if o.Uploads() { // OpenAPI has no parameter for it
		list = []parameter{{Name: "Content-Type", Description: "the media type; detected from the first bytes if absent", Schema: &schema{Type: types{"string"}}}}
	}
	for _, p := range o.in("header") {
		if p.Member == "metadata" { // the clients encode it
			p.Schema = &schema{Type: types{"object"}}
		}
		if p.Member != "" || p.Name == "If-Match" || p.Name == "Weir-Min-Revision" || p.Name == "If-None-Match" && o.Uploads() {
			list = append(list, p)
		}
	}
	return list
}

// binary is the type of the argument with the bytes of a file.
const binary = "binary"

// whole is the place of an argument that is the complete body.
const whole = "whole"

// Whole returns the name of the argument that is the complete body, if there is one.
func (o *operation) Whole() string {
	switch {
	case o.Body == nil:
		return ""
	case o.Uploads():
		return "content"
	}
	return o.Body.Content["application/json"].Schema.Member
}

// InBody returns the members of the body, the required ones first, each sorted by name.
func (o *operation) InBody() []parameter {
	if o.Body == nil {
		return nil
	}
	body := o.Body.Content["application/json"].Schema
	if o.Uploads() {
		body = &schema{Type: types{binary}, Description: "the bytes of the file"}
	}
	if name := o.Whole(); name != "" {
		return []parameter{{Name: name, In: whole, Description: body.Description, Schema: body, Required: true}}
	}
	var must, may []parameter
	for _, name := range slices.Sorted(maps.Keys(body.Properties)) {
		s := body.Properties[name]
		p := parameter{Name: name, In: "body", Description: s.Description, Schema: s, Required: slices.Contains(body.Required, name)}
		if p.Required {
			must = append(must, p)
		} else {
			may = append(may, p)
		}
	}
	return append(must, may...)
}

// Named returns all parameters except those in the path.
func (o *operation) Named() []parameter { return slices.Concat(o.InBody(), o.InQuery(), o.InHeader()) }

// Demands reports whether a parameter outside the path is required.
func (o *operation) Demands() bool {
	return slices.ContainsFunc(o.Named(), func(p parameter) bool { return p.Required })
}

// Requires reports whether a member is required.
func (s *schema) Requires(member string) bool { return slices.Contains(s.Required, member) }

// PageOf returns the schema of the items if the schema is a page of a list.
func (s *schema) PageOf() *schema {
	if s.Properties["items"] == nil || !s.Requires("next_cursor") { // a command that works in steps has an optional cursor
		return nil
	}
	return s.Properties["items"].Items
}
