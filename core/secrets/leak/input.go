package leak

import (
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// minText is the length of the shortest value that has a fingerprint.
const minText = 12

// Locate returns the JSON Pointer of the first string, number or member name in a value for which leaks reports true. For a name,
// it is the pointer of the object.
func Locate(v canon.Value, leaks func(text string) bool) (pointer string, found bool) {
	if pointer, found = locate(v, leaks); found && len(pointer) >= minText && leaks(pointer) {
		return "", true // several names form the value
	}
	return pointer, found
}

func locate(v canon.Value, leaks func(text string) bool) (pointer string, found bool) {
	for i := range v.Elems {
		if pointer, found := locate(v.Elems[i], leaks); found {
			return "/" + strconv.Itoa(i) + pointer, true
		}
	}
	for i := range v.Members {
		m := &v.Members[i]
		if len(m.Name) >= minText && leaks(m.Name) {
			return "", true
		}
		if pointer, found := locate(m.Value, leaks); found {
			return "/" + canon.Pointer(m.Name) + pointer, true
		}
	}
	return "", len(v.Text) >= minText && leaks(v.Text)
}

// Redacted replaces a secret in a text that is not refused.
const Redacted = "[redacted]"

// Check searches the input of a command as the caller sent it, which need not be valid. content tells leaks whether the text is
// part of a member of free JSON. If Check finds nothing to refuse, it returns the input to use: a Relief command must not fail
// because of its reason, so secrets are removed from that.
func Check(o *op.Operation, input canon.Value, leaks func(text string, content bool) bool) (clean canon.Value, pointer string, found bool) {
	c := checker{relief: o.Relief, leaks: leaks}
	return c.value(o.Input, input)
}

type checker struct {
	relief bool
	leaks  func(text string, content bool) bool
	// redactions counts the texts that were replaced.
	redactions int
}

func (c *checker) value(s *op.Shape, v canon.Value) (clean canon.Value, pointer string, found bool) {
	switch {
	case s.Form == op.FormObject && v.Kind == canon.Object:
		return c.members(s, v)
	case s.Form == op.FormArray && v.Kind == canon.Array:
		return c.items(s.Elem, v)
	case s.Format != "" && v.Kind == canon.String && (s.Format != "id" || urn.IsValid(urn.ID(v.Text))):
		return v, "", false
	}
	content := s.Form == op.FormJSON
	pointer, found = Locate(v, func(text string) bool { return c.leaks(text, content) })
	return v, pointer, found
}

func (c *checker) items(s *op.Shape, v canon.Value) (clean canon.Value, pointer string, found bool) {
	original := c.redactions
	for i, item := range v.Elems {
		before := c.redactions
		if item, pointer, found = c.value(s, item); found {
			return v, "/" + strconv.Itoa(i) + pointer, true
		}
		if c.redactions > before {
			if before == original {
				v.Elems = append([]canon.Value(nil), v.Elems...) // values share memory
			}
			v.Elems[i] = item
		}
	}
	return v, "", false
}

// members checks only the names of unknown members, which the refusal of the decoder would repeat.
func (c *checker) members(s *op.Shape, v canon.Value) (clean canon.Value, pointer string, found bool) {
	for _, m := range v.Members {
		f, known := s.Field(m.Name)
		if !known && c.leaks(m.Name, false) {
			return v, "", true
		}
		if !known || c.exempt(f) {
			continue
		}
		before := c.redactions
		if c.relief && m.Value.Kind == canon.String && (f.Name == "reason" || f.Name == "text") {
			m.Value.Text = c.redact(m.Value.Text)
		} else if m.Value, pointer, found = c.value(f.Shape, m.Value); found {
			return v, "/" + f.Name + pointer, true
		}
		if c.redactions > before {
			v = v.With(m.Name, m.Value)
		}
	}
	return v, "", false
}

// exempt reports whether a member is declared secret, or names something that exists. A secret with such a name as its value must
// not keep others from using the name, or from revoking it.
func (c *checker) exempt(f *op.Field) bool {
	return f.Secret || f.Enum != nil || f.Format == "id" && (f.Path || f.Name != "id") || c.relief && f.Path
}

// maxWords bounds the words of a text that redact checks one by one.
const maxWords = 1024

// redact replaces the tokens of a text if that suffices, otherwise the words with secrets, otherwise all of it.
func (c *checker) redact(text string) string {
	if !c.leaks(text, false) {
		return text
	}
	c.redactions++
	for _, token := range Tokens(text) {
		text = strings.ReplaceAll(text, token, Redacted)
	}
	if words := strings.Fields(text); len(words) <= maxWords {
		for _, word := range words {
			if len(word) >= minText && c.leaks(word, false) {
				text = strings.ReplaceAll(text, word, Redacted)
			}
		}
	}
	if c.leaks(text, false) {
		return Redacted
	}
	return text
}
