package integrations

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// Place is the part of an HTTP request that gets a secret; the zero value stands for the headers. Each place needs its own grant,
// because a host can publish other parts of a request, such as the text of a chat message.
type Place struct {
	Kind string
	// At is the start of the path, the name of the parameter or field, or the JSON Pointer.
	At string
}

// The kinds of a Place.
const (
	InPath  = "path"
	InQuery = "query"
	InForm  = "form"
	InJSON  = "json"
)

// AnySegment stands for one segment in the place of a path.
const AnySegment = "*"

const (
	// placeSeparator precedes the place in a permission.
	placeSeparator = "#"
	maxPlace       = 256 // bytes
	maxPlaceDepth  = 8
)

// Problem returns why a place is invalid; empty if it is valid.
func (p Place) Problem() string {
	switch {
	case !slices.Contains([]string{InPath, InQuery, InForm, InJSON}, p.Kind):
		return "must be path, query, form or json"
	case p.At == "" || len(p.At) > maxPlace || strings.ContainsFunc(p.At, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "must have 1 to 256 visible ASCII characters"
	case p.Kind == InQuery || p.Kind == InForm:
		return ""
	case p.At[0] != '/' || strings.Count(p.At, "/") > maxPlaceDepth:
		return "must begin with a slash, and have at most 8"
	case p.Kind == InPath && (strings.HasSuffix(p.At, AnySegment) || canon.PercentEncode(p.At, "/:@=*") != p.At):
		return "must be the path up to the secret, such as /bot or /hooks/*/, without escapes"
	}
	return ""
}

// Permission returns the permission to send a secret to a host in this place.
func (p Place) Permission(name, host string) string {
	return secretPrefix + name + "@" + host + p.suffix()
}

func (p Place) suffix() string {
	if p.Kind == "" {
		return ""
	}
	return placeSeparator + p.Kind + ":" + p.At
}

func (m *Manifest) namesPlaces() bool {
	return slices.ContainsFunc(m.Permissions, func(p string) bool { return strings.Contains(p, placeSeparator) })
}
