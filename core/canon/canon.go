// Package canon implements a canonical form of JSON: members are ordered and strings escaped as in
// RFC 8785, but numbers keep the digits that the caller wrote, because floating point cannot
// represent all of them.
package canon

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Kind is the type of a JSON value.
type Kind uint8

// JSON types.
const (
	Null Kind = iota
	Bool
	Number
	String
	Array
	Object
)

// Value is a parsed JSON value. It must not be modified, since values share memory.
type Value struct {
	Kind Kind
	Bool bool
	// Text is the content of a string, the digits of a number as written, or an array or object that the parser has kept encoded.
	Text string
	// Elems are the items of an array, Members the members of an object. Members are in canonical order
	// and have unique names.
	Elems   []Value
	Members []Member
}

// Member is a named value of an object.
type Member struct {
	Name  string
	Value Value
}

// Get returns a member of an object.
func (v Value) Get(name string) (Value, bool) {
	at, found := v.find(name)
	if !found {
		return Value{}, false
	}
	return v.Members[at].Value, true
}

// With returns a copy of an object with a member added or replaced. It copies all members, so use Merge for many.
func (v Value) With(name string, value Value) Value {
	at, found := v.find(name)
	members := slices.Clone(v.Members)
	if found {
		members[at].Value = value
	} else {
		members = slices.Insert(members, at, Member{name, value})
	}
	v.Members = members
	return v
}

func (v Value) find(name string) (at int, found bool) {
	return slices.BinarySearchFunc(v.Members, name, func(m Member, name string) int { return compare(m.Name, name) })
}

// MinSize returns the length of the canonical encoding without the escapes of its strings. It is much faster than Append, whose
// buffer would otherwise be copied many times while it grows.
func (v *Value) MinSize() int {
	switch v.Kind {
	case Null:
		return len("null")
	case Bool:
		return len(strconv.FormatBool(v.Bool))
	case Number:
		return len(v.Text)
	case String:
		return len(v.Text) + len(`""`)
	}
	size := len("[]") + max(len(v.Elems)+len(v.Members)-1, 0) // with the commas
	for i := range v.Elems {
		size += v.Elems[i].MinSize()
	}
	for i := range v.Members {
		size += len(v.Members[i].Name) + len(`"":`) + v.Members[i].Value.MinSize()
	}
	return size
}

// Append appends the canonical encoding of the value to dst.
func (v Value) Append(dst []byte) []byte {
	if v.Text != "" && (v.Kind == Array || v.Kind == Object) { // the parser has kept it encoded
		return append(dst, v.Text...)
	}
	switch v.Kind {
	case Null:
		return append(dst, "null"...)
	case Bool:
		if v.Bool {
			return append(dst, "true"...)
		}
		return append(dst, "false"...)
	case Number:
		return append(dst, v.Text...)
	case String:
		return AppendString(dst, v.Text)
	case Array:
		dst = append(dst, '[')
		for i, e := range v.Elems {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = e.Append(dst)
		}
		return append(dst, ']')
	}
	dst = append(dst, '{')
	for i, m := range v.Members {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(AppendString(dst, m.Name), ':')
		dst = m.Value.Append(dst)
	}
	return append(dst, '}')
}

const (
	hexDigits = "0123456789abcdef"
	// short lists the characters with a one-letter escape, and letters the corresponding letters.
	short   = "\"\\\b\f\n\r\t"
	letters = `"\bfnrt`
)

// AppendString appends a string in the encoding of RFC 8785, section 3.2.2.2. Invalid UTF-8 is
// replaced by U+FFFD, so that the result is always valid JSON.
func AppendString(dst []byte, s string) []byte {
	if !utf8.ValidString(s) {
		s = strings.ToValidUTF8(s, "\uFFFD")
	}
	dst = append(dst, '"')
	start := 0
	for i := range len(s) {
		b := s[i]
		if b >= 0x20 && b != '"' && b != '\\' {
			continue
		}
		dst = append(dst, s[start:i]...)
		start = i + 1
		if at := strings.IndexByte(short, b); at >= 0 {
			dst = append(dst, '\\', letters[at])
			continue
		}
		dst = append(dst, '\\', 'u', '0', '0', hexDigits[b>>4], hexDigits[b&15])
	}
	return append(append(dst, s[start:]...), '"')
}

// SortMembers puts the members of an object into canonical order.
func SortMembers(members []Member) {
	slices.SortFunc(members, func(a, b Member) int { return compare(a.Name, b.Name) })
}

// compare orders UTF-8 names by their UTF-16 code units, as RFC 8785 requires. This equals the
// order of the bytes, except that characters above U+FFFF (first byte F0 or higher) are encoded as
// surrogates and therefore precede U+E000 to U+FFFF (first byte EE or EF).
func compare[A, B string | []byte](a A, b B) int {
	for i := range min(len(a), len(b)) {
		x, y := a[i], b[i]
		switch {
		case x == y:
			continue
		case x >= 0xEE && y >= 0xEE && (x >= 0xF0) != (y >= 0xF0):
			return int(y) - int(x)
		}
		return int(x) - int(y)
	}
	return len(a) - len(b)
}

// Commit returns a commitment to canonical bytes that does not reveal them: their HMAC-SHA256 with
// a random salt as the key.
func Commit(salt [32]byte, canonical []byte) [32]byte {
	return HMAC(salt[:], canonical)
}

// maxShownName is the maximum length of a name in a pointer.
const maxShownName = 64

// Pointer escapes a name for use in a JSON Pointer (RFC 6901), without the leading slash. Pointers
// appear in faults, which must not repeat the caller's input, so a name that is too long for any
// field is replaced by a question mark.
func Pointer(name string) string {
	if len(name) > maxShownName {
		return "?"
	}
	return strings.ReplaceAll(strings.ReplaceAll(name, "~", "~0"), "/", "~1")
}

// PointerName returns the name that one token of a JSON Pointer stands for.
func PointerName(token string) string {
	return strings.ReplaceAll(strings.ReplaceAll(token, "~1", "/"), "~0", "~")
}

// OrEmptyObject returns a JSON text, or an empty object if there is none.
func OrEmptyObject(text []byte) []byte {
	if len(text) == 0 {
		return []byte("{}")
	}
	return text
}
