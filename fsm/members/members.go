// Package members finds the large members of an encoded input or output, without decoding it.
package members

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Member is a member of an encoded input or output.
type Member struct {
	Name, Path string
	Value      []byte
	// Start and End enclose the name and the value.
	Start, End int
	// ID is the nearest member "id" before it, in its own object or in one around it.
	ID urn.ID
	// Prepared is set for the members of an input that the receiving node has added.
	Prepared bool
	// Content is op.Field.Content.
	Content bool
}

// Large returns the members of a document whose values have at least a size and are not divided further by its shape.
// The document must be JSON without white space; for other text the result is undefined.
func Large(s *op.Shape, doc []byte, size int) []Member {
	if len(doc) < size {
		return nil
	}
	w := walker{doc: doc, size: size}
	w.value(s, nil, false)
	return w.found
}

// walker reads a document once, from the position at.
type walker struct {
	doc      []byte
	at, size int
	path     []step
	found    []Member
}

// step is a field, or else an index in an array.
type step struct {
	field *op.Field
	index int
}

// accept passes a character if it is the next one.
func (w *walker) accept(c byte) bool {
	ok := w.at < len(w.doc) && w.doc[w.at] == c
	if ok {
		w.at++
	}
	return ok
}

// value passes a value, and reports whether it has looked at its parts.
func (w *walker) value(s *op.Shape, id []byte, prepared bool) (divided bool) {
	switch {
	case s.Form == op.FormObject && w.accept('{'):
		for first := true; first || w.accept(','); first = false {
			id = w.member(s, id, prepared)
		}
		w.accept('}')
	case s.Form == op.FormArray && s.Elem.Form == op.FormObject && w.accept('['):
		for i := 0; i == 0 || w.accept(','); i++ {
			w.path = append(w.path, step{index: i})
			w.value(s.Elem, id, prepared)
			w.path = w.path[:len(w.path)-1]
		}
		w.accept(']')
	default:
		w.skip()
		return false
	}
	return true
}

// member passes a member of an object, and returns the ID that applies to the following ones.
func (w *walker) member(s *op.Shape, id []byte, prepared bool) []byte {
	start := w.at
	w.skipString()
	name := bytes.Trim(w.doc[start:w.at], `"`)
	w.accept(':')
	from := w.at
	if !w.opens() {
		w.skip()
		if string(name) == "id" {
			return w.doc[from:w.at]
		}
		if w.at-from < w.size {
			return id // most members end here, without a search for their field
		}
		w.at = from
	}
	f, known := s.Field(string(name))
	if !known {
		w.skip()
		return id
	}
	w.path, prepared = append(w.path, step{field: f}), prepared || f.Prepared
	if !w.value(f.Shape, id, prepared) && w.at-from >= w.size {
		w.found = append(w.found, Member{f.Name, w.pointer(), w.doc[from:w.at], start, w.at, urn.ID(bytes.Trim(id, `"`)), prepared, f.Content})
	}
	w.path = w.path[:len(w.path)-1]
	return id
}

func (w *walker) opens() bool { return w.at < len(w.doc) && (w.doc[w.at] == '{' || w.doc[w.at] == '[') }

// pointer returns the JSON Pointer of the current value.
func (w *walker) pointer() string {
	var p strings.Builder
	for _, s := range w.path {
		if s.field != nil {
			p.WriteString("/" + s.field.Name)
		} else {
			p.WriteString("/" + strconv.Itoa(s.index))
		}
	}
	return p.String()
}

// skip passes a value without looking at its members.
func (w *walker) skip() {
	for depth := 0; w.at < len(w.doc); {
		switch c := w.doc[w.at]; {
		case c == '"':
			w.skipString()
			continue
		case depth == 0 && (c == ',' || c == '}' || c == ']'):
			return
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
		w.at++
	}
}

func (w *walker) skipString() {
	for escaped := w.accept('"'); escaped; {
		text, _, closed := bytes.Cut(w.doc[w.at:], []byte{'"'})
		w.at = min(w.at+len(text)+1, len(w.doc))
		escaped = closed && (len(text)-len(bytes.TrimRight(text, `\`)))%2 == 1
	}
}
