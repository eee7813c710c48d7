package wire

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Parts are the parts of a request that contain an input.
type Parts struct {
	// Path returns a path parameter by name, unescaped.
	Path func(name string) string
	// Query contains only the operation's own parameters.
	Query  url.Values
	Header http.Header
	// Body is JSON, or empty.
	Body []byte
}

// Input is an operation's input as decoded from a request.
type Input struct {
	// Value is the whole input.
	Value canon.Value
	// body contains the names of the members that came from the body.
	body  []string
	route *Route
}

// JSON returns the whole input in canonical form.
func (in *Input) JSON() op.JSON { return in.Value.Append(nil) }

// Decode assembles the input from the parts of a request. Faults name a parameter for errors
// in path or query, and a pointer for errors in the body.
func (r *Route) Decode(p Parts) (*Input, *fault.Fault) {
	in := &Input{route: r}
	v := canon.Value{Kind: canon.Object}
	if len(p.Body) > 0 {
		var f *fault.Fault
		if v, f = op.ParseFor(r.Operation, p.Body); f != nil {
			return nil, f
		}
		if r.Whole != nil {
			v = canon.Value{Kind: canon.Object, Members: []canon.Member{{Name: r.Whole.Name, Value: v}}}
		}
		if f := in.read(v); f != nil {
			return nil, f
		}
	}
	for _, s := range r.segments {
		if s.field == nil {
			continue
		}
		value, f := parameter(s.field, p.Path(s.field.Name))
		if f != nil {
			return nil, f
		}
		v = v.With(s.field.Name, value)
	}
	for _, name := range slices.Sorted(maps.Keys(p.Query)) {
		value, f := in.parameter(name, p.Query[name])
		if f != nil {
			return nil, f
		}
		if value.Kind != canon.Null {
			v = v.With(name, value)
		}
	}
	var f *fault.Fault
	if in.Value, f = r.readHeaders(v, p.Header); f != nil {
		return nil, f
	}
	return in, nil
}

// read adds the members of the body.
func (in *Input) read(v canon.Value) *fault.Fault {
	if v.Kind != canon.Object {
		return fault.New(fault.ValidationFailed, "the body must be a JSON object")
	}
	for _, m := range v.Members {
		if in.route.inPath(m.Name) {
			at := "/" + canon.Pointer(m.Name)
			return fault.New(fault.ValidationFailed, "%s is part of the path and must not be repeated in the body", m.Name).
				At(fault.Item{Pointer: at, Code: "unknown-field", Detail: "already set by the path"})
		}
		if f, ok := find(in.route.Header, m.Name); ok {
			return fault.InvalidAs("/"+m.Name, "unknown-field", "belongs in the header "+f.Header)
		}
		in.body = append(in.body, m.Name)
	}
	return nil
}

// parameter parses a query parameter. A null value counts as omitted.
func (in *Input) parameter(name string, values []string) (canon.Value, *fault.Fault) {
	f, ok := find(in.route.Query, name)
	switch {
	case !ok:
		return canon.Value{}, badParameter(name, "unknown-parameter", "unknown parameter")
	case len(values) > 1:
		return canon.Value{}, badParameter(name, "repeated-parameter", "the parameter must not be repeated")
	case slices.Contains(in.body, name):
		return canon.Value{}, badParameter(name, "repeated-parameter", "the query and the body must not both set this field")
	}
	if f.Blank && values[0] == "" {
		return canon.Value{}, nil
	}
	return parameter(f, values[0])
}

func badParameter(name, code, why string) *fault.Fault {
	if len(name) > 64 || !utf8.ValidString(name) {
		name = "?"
	}
	return fault.New(fault.MalformedRequest, "%s: %s", name, why).At(fault.Item{Parameter: name, Code: code, Detail: why})
}

// parameter parses a scalar value.
func parameter(f *op.Field, text string) (canon.Value, *fault.Fault) {
	switch f.Form {
	case op.FormInteger:
		if !integer(text) {
			return canon.Value{}, badParameter(f.Name, "not-a-number", "must be a whole number")
		}
		return canon.Value{Kind: canon.Number, Text: text}, nil
	case op.FormBoolean:
		if text != "true" && text != "false" {
			return canon.Value{}, badParameter(f.Name, "not-a-boolean", "must be true or false")
		}
		return canon.Value{Kind: canon.Bool, Bool: text == "true"}, nil
	}
	if !utf8.ValidString(text) {
		return canon.Value{}, badParameter(f.Name, "not-utf-8", "must be UTF-8")
	}
	return canon.Value{Kind: canon.String, Text: text}, nil
}

// integer reports whether a text is a JSON number without fraction and exponent, short enough
// for all parsers.
func integer(text string) bool {
	digits := strings.TrimPrefix(text, "-")
	if digits == "" || len(digits) > 20 || (digits[0] == '0' && len(digits) > 1) {
		return false
	}
	return !strings.ContainsFunc(digits, func(r rune) bool { return r < '0' || r > '9' })
}

// Relocate converts a fault about the input to one about the request: errors in the path or
// query name a parameter, and the request as a whole is then malformed.
func (in *Input) Relocate(f *fault.Fault) {
	moved := false
	for i := range f.Items {
		name, below, _ := strings.Cut(strings.TrimPrefix(f.Items[i].Pointer, "/"), "/")
		if w := in.route.Whole; w != nil && name == w.Name {
			f.Items[i].Pointer = strings.TrimPrefix(f.Items[i].Pointer, "/"+name)
			continue
		}
		if field, ok := find(in.route.Header, name); ok {
			f.Items[i].Pointer, f.Items[i].Header = "", field.Header
			continue
		}
		if name == "" || below != "" || !in.outside(name) {
			continue
		}
		f.Items[i].Pointer, f.Items[i].Parameter = "", name
		moved = true
	}
	if !moved {
		return
	}
	slices.SortStableFunc(f.Items, func(a, b fault.Item) int { return place(a) - place(b) })
	if f.Code == fault.ValidationFailed {
		f.Code = fault.MalformedRequest
	}
}

// place sorts parameters before the body.
func place(i fault.Item) int {
	if i.Parameter != "" {
		return 0
	}
	return 1
}

// outside reports whether a member belongs to the path or query.
func (in *Input) outside(name string) bool {
	if slices.Contains(in.body, name) {
		return false
	}
	f, ok := in.route.Operation.Input.Field(name)
	if !ok {
		return false
	}
	if strings.HasSuffix(in.route.Path, FilesSegment+"{"+name+"...}") {
		return false // the key of a file is content, so an invalid one is 422 as in a body
	}
	_, query := find(in.route.Query, name)
	return f.Path || query
}

// Encode distributes an input over the parts of a request. It returns the path with the query,
// and the body, which is nil if there is none. See also EncodeHeaders.
func (r *Route) Encode(input op.JSON) (target string, body []byte, f *fault.Fault) {
	v := canon.Value{Kind: canon.Object}
	if len(r.Query) == 0 && len(r.Header) == 0 && len(r.Body) > 0 && r.Whole == nil && !r.Operation.Signed && bytes.HasPrefix(input, []byte(`{"`)) {
		if target, f = r.expand(v); f == nil { // all members are in the body, so a canonical input needs no tree
			body, f = canon.Canonical(input)
			return target, body, f
		}
	}
	if len(input) > 0 {
		if v, f = op.ParseFor(r.Operation, input); f != nil {
			return "", nil, f
		}
	}
	if v.Kind != canon.Object {
		return "", nil, fault.New(fault.ValidationFailed, "the input must be a JSON object")
	}
	if target, f = r.expand(v); f != nil {
		return "", nil, f
	}
	rest := canon.Value{Kind: canon.Object}
	query := url.Values{}
	for _, m := range v.Members {
		if _, inHeader := find(r.Header, m.Name); inHeader || r.inPath(m.Name) {
			continue
		}
		_, inQuery := find(r.Query, m.Name)
		text, ok := textOf(m.Value)
		switch {
		case inQuery && ok:
			query.Set(m.Name, text)
		case inQuery && m.Value.Kind == canon.Null:
		case len(r.Body) == 0:
			return "", nil, unplaced(m.Name)
		default:
			rest.Members = append(rest.Members, r.asWritten(input, m))
		}
	}
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	return target, r.encodeBody(rest), nil
}

// KeepsOrder reports whether the body has a member whose names must stay in the order in which the caller wrote them.
func (r *Route) KeepsOrder() bool {
	return slices.ContainsFunc(r.Body, func(f *op.Field) bool { return f.Ordered })
}

// asWritten returns a member of an input, with its text in place of its sorted members if their order has a meaning.
func (r *Route) asWritten(input op.JSON, m canon.Member) canon.Member {
	if f, ok := find(r.Body, m.Name); !ok || !f.Ordered || m.Value.Kind != canon.Object {
		return m
	}
	var members map[string]json.RawMessage
	var text bytes.Buffer
	if json.Unmarshal(input, &members) == nil && json.Compact(&text, members[m.Name]) == nil {
		m.Value = canon.Value{Kind: canon.Object, Text: text.String()}
	}
	return m
}

// encodeBody returns the body for the members that are not in the path or the query.
func (r *Route) encodeBody(rest canon.Value) []byte {
	switch {
	case len(rest.Members) == 0:
		return nil
	case r.Operation.Signed:
		body, _ := rest.Get(SignedBody)
		return []byte(body.Text)
	case r.Whole != nil:
		return rest.Members[0].Value.Append(nil)
	}
	return rest.Append(nil)
}

func unplaced(name string) *fault.Fault {
	return fault.New(fault.ValidationFailed, "this operation has no parameter %s", name).
		At(fault.Item{Pointer: "/" + canon.Pointer(name), Code: "unknown-field", Detail: "unknown parameter"})
}

// expand returns the path with its parameters filled in.
func (r *Route) expand(v canon.Value) (string, *fault.Fault) {
	var b strings.Builder
	for _, s := range r.segments {
		b.WriteByte('/')
		if s.field == nil {
			b.WriteString(s.text)
			continue
		}
		value, _ := v.Get(s.field.Name)
		text, ok := textOf(value)
		pieces := []string{text}
		if s.rest {
			pieces = strings.Split(text, "/")
		}
		for i, piece := range pieces {
			if !ok || unroutable(piece) {
				item := fault.Item{Parameter: s.field.Name, Code: "required", Detail: "is required for the path"}
				if s.rest && text != "" {
					item.Detail = "must not have an empty, . or .. segment"
				}
				return "", fault.New(fault.ValidationFailed, "the path requires %s, without characters that a path cannot contain", s.field.Name).At(item)
			}
			if i > 0 {
				b.WriteByte('/')
			}
			b.WriteString(url.PathEscape(piece))
		}
	}
	return b.String(), nil
}

// unroutable reports whether a server would normalize a path segment away, regardless of its
// escaping.
func unroutable(piece string) bool {
	return piece == "" || piece == "." || piece == ".." || strings.Contains(piece, "/")
}

// textOf formats a scalar for the path or query.
func textOf(v canon.Value) (string, bool) {
	switch v.Kind {
	case canon.String, canon.Number:
		return v.Text, true
	case canon.Bool:
		if v.Bool {
			return "true", true
		}
		return "false", true
	}
	return "", false
}
