package schema

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/server/schema/format"
)

var typeNames = [...]string{canon.Null: "null", canon.Bool: "boolean", canon.Number: "number", canon.String: "string", canon.Array: "array", canon.Object: "object"}

// hasType reports whether a value has one of the types.
func (e *evaluation) hasType(v *canon.Value, types []string) bool {
	if slices.Contains(types, typeNames[v.Kind]) {
		return true
	}
	return v.Kind == canon.Number && slices.Contains(types, "integer") && e.decimal(v).exponent >= 0
}

func expectType(types []string) string { return "must be of type " + strings.Join(types, " or ") }

// values compiles the keywords for values of all types.
func (s *subschema) values() {
	if v := s.keyword("type"); v != nil {
		types := []string{v.Text}
		if v.Kind == canon.Array {
			types = textsOf(v)
		}
		s.types = types
		s.require("type", expectType(types), func(e *evaluation, v *canon.Value) bool { return e.hasType(v, types) })
		if s.resource.dialect == draft4 && slices.Contains(types, "integer") && !slices.Contains(types, "number") {
			s.require("type", expectType(types), isWrittenAsInteger)
		}
	}
	if v := s.keyword("const"); v != nil {
		s.oneOfValues("const", "must be "+excerpt(v), []canon.Value{*v})
	}
	if v := s.keyword("enum"); v != nil {
		s.oneOfValues("enum", "must be one of "+excerpt(v), v.Elems)
	}
}

// isWrittenAsInteger refuses a number with a fraction or an exponent, since 1.0 is not an integer in draft-04.
func isWrittenAsInteger(e *evaluation, v *canon.Value) bool {
	e.spend(2)
	return v.Kind != canon.Number || !strings.ContainsAny(v.Text, ".eE")
}

func textsOf(list *canon.Value) []string {
	return slicesx.Map(list.Elems, func(v canon.Value) string { return v.Text })
}

func (s *subschema) oneOfValues(keyword, expectation string, allowed []canon.Value) {
	keys, kinds, e := map[string]struct{}{}, [len(typeNames)]bool{}, evaluation{left: math.MaxInt}
	for i := range allowed {
		keys[string(e.keyOf(&allowed[i]))], kinds[allowed[i].Kind] = struct{}{}, true
	}
	s.spend(60 + 8*len(allowed) + math.MaxInt - e.left)
	s.require(keyword, expectation, func(e *evaluation, v *canon.Value) bool {
		if !kinds[v.Kind] {
			return false
		}
		_, ok := keys[string(e.keyOf(v))]
		return ok
	})
}

// keyOf returns bytes that are equal for equal values. They are valid until the next call.
func (e *evaluation) keyOf(v *canon.Value) []byte {
	e.key = e.appendKey(e.key[:0], v)
	return e.key
}

func (e *evaluation) appendKey(b []byte, v *canon.Value) []byte {
	e.spend(1)
	b = append(b, byte(v.Kind))
	switch v.Kind {
	case canon.Null:
	case canon.Bool:
		return v.Append(b)
	case canon.Number:
		d := e.decimal(v)
		b = binary.AppendVarint(append(b, byte(d.sign), byte(d.length)), int64(d.exponent))
		return append(b, d.digits[:d.length]...)
	case canon.String:
		return e.appendText(b, v.Text)
	case canon.Array:
		b = binary.AppendUvarint(b, uint64(len(v.Elems)))
		for i := range v.Elems {
			b = e.appendKey(b, &v.Elems[i])
		}
	case canon.Object:
		b = binary.AppendUvarint(b, uint64(len(v.Members)))
		for i := range v.Members {
			b = e.appendKey(e.appendText(b, v.Members[i].Name), &v.Members[i].Value)
		}
	}
	return b
}

func (e *evaluation) appendText(b []byte, text string) []byte {
	e.spend(len(text) / 64)
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// count returns the value of a keyword that counts something, or absent.
func count(v *canon.Value, absent int) int {
	if v == nil {
		return absent
	}
	if n, ok := parseDecimal(v.Text).scaled(0); ok {
		return int(min(n, math.MaxInt32))
	}
	return math.MaxInt32
}

// sizes compiles the keywords that begin with min and max, and limit the size of one kind of values.
func (s *subschema) sizes(suffix, unit string, kind canon.Kind, size func(e *evaluation, v *canon.Value) int) {
	if low := count(s.keyword("min"+suffix), 0); low > 0 {
		s.require("min"+suffix, fmt.Sprintf("must have at least %d %s", low, unit), func(e *evaluation, v *canon.Value) bool { return v.Kind != kind || size(e, v) >= low })
	}
	if high := count(s.keyword("max"+suffix), -1); high >= 0 {
		s.require("max"+suffix, fmt.Sprintf("must have at most %d %s", high, unit), func(e *evaluation, v *canon.Value) bool { return v.Kind != kind || size(e, v) <= high })
	}
}

// texts compiles the keywords for strings.
func (s *subschema) texts() {
	s.sizes("Length", "characters", canon.String, func(e *evaluation, v *canon.Value) int {
		e.spend(len(v.Text) / 16)
		return utf8.RuneCountInString(v.Text)
	})
	if v := s.keyword("pattern"); v != nil {
		program := s.pattern(s.at+"/pattern", v.Text)
		s.require("pattern", "must match the pattern "+excerpt(v), func(e *evaluation, v *canon.Value) bool { return v.Kind != canon.String || e.match(program, v.Text) })
	}
	v := s.keyword("format")
	if v == nil {
		return
	}
	if valid := s.edition.format(v.Text); valid != nil {
		s.require("format", "must have the format "+v.Text, func(e *evaluation, v *canon.Value) bool {
			return v.Kind != canon.String || !e.formats || valid(e, v.Text)
		})
	}
}

// format returns the check of a format, or nil if the edition ignores it.
func (ed *edition) format(name string) func(e *evaluation, text string) bool {
	own, isOwn := format.ByName[name]
	ofLibrary := libraryFormats()[name]
	switch {
	case name == "regex" && ed.ecma:
		return func(e *evaluation, text string) bool { return e.isECMAPattern(text) || e.isRE2Pattern(text) }
	case name == "regex":
		return (*evaluation).isRE2Pattern
	case isOwn && ed.rfcFormats:
		return func(e *evaluation, text string) bool {
			e.spend(own.Steps(text))
			return own.Valid(text)
		}
	case ofLibrary != nil:
		return func(e *evaluation, text string) bool {
			e.spend(16 + 2*len(text))
			return ofLibrary(text) == nil
		}
	}
	return nil
}
