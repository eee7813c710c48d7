package search

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// The limits of the parameters that name fields and relations.
const (
	maxFields    = 32
	maxExpanded  = 8
	maxReferrers = 4
)

// ParseFields parses the paths that an answer keeps. place is the name of the parameter. The tree is nil for an empty text.
func ParseFields(text, place string) (Fields, *fault.Fault) {
	paths, f := ParseFieldPaths(text, place)
	if paths == nil || f != nil {
		return nil, f
	}

	return FieldsOf(paths), nil
}

// ParseFieldPaths returns the paths of ParseFields.
func ParseFieldPaths(text, place string) (paths []Path, _ *fault.Fault) {
	if text == "" {
		return nil, nil
	}

	s := newScanner(text, place)
	s.entries(maxFields, "paths", "data.title,data.address.city", func() {
		paths = append(paths, s.path())
		if s.atArrow() {
			s.fail(s.at, "a field belongs to one object; to get its targets, use expand and expand_fields")
		}
	})

	return paths, s.fault
}

// ParseExpand parses the routes whose paths have IDs of objects.
func ParseExpand(text string) (routes []Route, _ *fault.Fault) {
	if text == "" {
		return nil, nil
	}

	s := newScanner(text, "expand")
	s.entries(maxExpanded, "paths", "data.author,data.tags", func() {
		start := s.skipSpace()
		r := s.route()
		s.requireData(start, r[0])
		routes = append(routes, r)
	})

	return routes, s.fault
}

// Referrer describes the objects of a type that refer to other objects at a path.
type Referrer struct {
	// Name is the text from which it was parsed.
	Name string
	Type string
	Path Path
}

// ParseReferrers parses entries such as vote:data.idea, and omits repeated ones.
func ParseReferrers(text string) (all []Referrer, _ *fault.Fault) {
	if text == "" {
		return nil, nil
	}
	s := newScanner(text, "referrers")
	s.entries(maxReferrers, "entries", "vote:data.idea,comment:data.idea", func() {
		r := s.referrer()
		if !slices.ContainsFunc(all, func(earlier Referrer) bool { return earlier.Name == r.Name }) {
			all = append(all, r)
		}
	})
	return all, s.fault
}

func (s *scanner) referrer() Referrer {
	start := s.skipSpace()
	r := Referrer{Type: s.typeName()}
	if !s.take(":") {
		s.fail(s.at, "write a type, a colon and a path, such as vote:data.idea; "+
			"put a type with spaces or punctuation in backquotes")
	}

	at := s.skipSpace()
	r.Path = s.path()
	s.requireData(at, r.Path)
	r.Name = strings.TrimSpace(s.text[start:s.at])

	return r
}

// Mention returns the mention of the referrers in a parameter.
func (r Referrer) Mention(parameter string) Mention {
	return Mention{Parameter: parameter, Type: r.Type, Route: Route{r.Path}, Role: Followed}
}

// entries scans the whole text as entries with commas between them. kind and example describe them in faults.
func (s *scanner) entries(limit int, kind, example string, entry func()) {
	for n, more := 0, true; more; n, more = n+1, s.take(",") {
		if n == limit {
			s.fail(s.skipSpace(), fmt.Sprintf("name at most %d %s", limit, kind))
		}
		entry()
	}
	s.end("put commas between the " + kind + ", such as " + example + "; put a name with other characters than letters, digits and _ in backquotes")
}

// requireData fails unless an object can refer to others at a path, which begins at start.
func (s *scanner) requireData(start int, p Path) {
	if !p.InData() {
		s.fail(start, "name a path into the data whose values are IDs of objects, such as data.author")
	}
}

// TextsAt returns the texts at some paths into the data, path by path. The texts of a list are distinct and sorted.
func TextsAt(data []byte, paths []Path) (texts []string) {
	parsed, _ := canon.ParseLarge(FieldsOf(paths).Keep(data)) // absent data have no members
	for _, p := range paths {
		texts = slices.AppendSeq(texts, p.Lookup(parsed).Texts())
	}
	return texts
}

// Texts returns the value if it is a text, or the distinct texts of a list.
func (v Value) Texts() iter.Seq[string] {
	return func(yield func(string) bool) {
		for e := range v.elements() {
			if e.tag() == tagText && !yield(string(e[1:])) {
				return
			}
		}
	}
}
