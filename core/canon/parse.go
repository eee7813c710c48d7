package canon

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
)

// Limits for JSON input.
const (
	// MaxDepth is the maximum nesting depth of arrays and objects.
	MaxDepth = 64
	// MaxKeys is the maximum total number of object members.
	MaxKeys = 10_000
	// MaxItems is the maximum total number of array items. It limits the memory of the parsed
	// value, and exceeds what fits into the data of one object.
	MaxItems = 1 << 17
	// MaxContent is the maximum size of the data of one object, in bytes.
	MaxContent = 256 << 10
	// MaxNumber is the maximum length of a number in characters.
	MaxNumber = 64
	// maxPointer is the maximum length of a pointer in a fault. Longer ones are cut off after a
	// complete name.
	maxPointer = 1024
)

// Parse parses one JSON value. It rejects duplicate names, invalid UTF-8, unpaired surrogates and
// trailing data. Syntax errors return the code malformed-request, exceeded limits limit-exceeded;
// the item of the fault contains the location.
func Parse(b []byte) (Value, *fault.Fault) { return (&parser{maxNames: MaxKeys}).parse(b) }

// ParseLarge is Parse for the documents of other systems, which can have as many names as array items.
func ParseLarge(b []byte) (Value, *fault.Fault) { return (&parser{maxNames: MaxItems}).parse(b) }

// ParseObjects is Parse for merge patches and their targets, in which arrays are only compared and copied. Each array has its canonical
// encoding in Text, and no Elems. A long array thus costs a tenth of the time. Compare the result only with others of this function.
func ParseObjects(b []byte) (Value, *fault.Fault) {
	return (&parser{maxNames: MaxKeys, encoded: b}).parse(b)
}

func (p *parser) parse(b []byte) (Value, *fault.Fault) {
	p.src, p.path = string(b), make([]step, 0, 8)
	v, ok := p.document()
	if !ok {
		return Value{}, p.bad
	}
	return v, nil
}

// Canonical returns the canonical encoding of a JSON text. If b is already canonical, it returns b
// itself.
func Canonical(b []byte) ([]byte, *fault.Fault) {
	if IsCanonical(b) {
		return b, nil
	}
	v, f := (&parser{maxNames: MaxKeys, encoded: b, keepsObjects: true}).parse(b)
	if f != nil {
		return nil, f
	}
	return v.Append(make([]byte, 0, len(b))), nil
}

// parser parses a UTF-8 text. Strings and numbers of the result are substrings of src unless they
// contain escapes. Methods return false on failure and set bad.
type parser struct {
	src   string
	pos   int
	names int
	items int
	path  []step
	bad   *fault.Fault

	maxNames int
	// encoded equals src if canonical arrays stay encoded, and is nil otherwise. With keepsObjects, nested objects do too.
	encoded      []byte
	keepsObjects bool
	// rescanned counts the bytes that keep has scanned without success.
	rescanned int
}

// step is one element of the pointer to the current position.
type step struct {
	name  string
	index int
	named bool
}

// document parses the whole text.
func (p *parser) document() (Value, bool) {
	for _, mark := range [...]string{"\uFEFF", "\xFF\xFE", "\xFE\xFF"} { // UTF-8 and UTF-16
		if strings.HasPrefix(p.src, mark) {
			return p.malformed("the text begins with a byte-order mark; save it as UTF-8 without one")
		}
	}
	if !utf8.ValidString(p.src) {
		for r, n := utf8.DecodeRuneInString(p.src); r != utf8.RuneError || n != 1; r, n = utf8.DecodeRuneInString(p.src[p.pos:]) {
			p.pos += n
		}
		return p.malformed("invalid UTF-8")
	}
	v, ok := p.value(0)
	p.space()
	if ok && p.pos < len(p.src) {
		return p.malformed("unexpected data after the value")
	}
	return v, ok
}

func (p *parser) malformed(why string) (Value, bool) {
	return p.fail(fault.MalformedRequest, "malformed-json", why)
}

func (p *parser) exceeds(bound int, what string) (Value, bool) {
	return p.fail(fault.LimitExceeded, "json-bounds", "more than "+strconv.Itoa(bound)+" "+what)
}

func (p *parser) fail(code fault.Code, item, why string) (Value, bool) {
	p.bad = fault.New(code, "invalid JSON at byte %d: %s", p.pos, why).
		At(fault.Item{Pointer: p.pointer(), Code: item, Detail: why})
	return Value{}, false
}

func (p *parser) pointer() string {
	pointer := ""
	for _, s := range p.path {
		token := strconv.Itoa(s.index)
		if s.named {
			token = Pointer(s.name)
		}
		if len(pointer)+1+len(token) > maxPointer {
			break
		}
		pointer += "/" + token
	}
	return pointer
}

func (p *parser) space() {
	for p.pos < len(p.src) {
		switch p.src[p.pos] {
		case ' ', '\t', '\n', '\r':
			p.pos++
		default:
			return
		}
	}
}

// skip consumes c, if it is the next character after white space.
func (p *parser) skip(c byte) bool {
	p.space()
	if p.pos == len(p.src) || p.src[p.pos] != c {
		return false
	}
	p.pos++
	return true
}

func (p *parser) value(depth int) (Value, bool) {
	p.space()
	if p.pos == len(p.src) {
		return p.malformed("expected a value")
	}
	switch p.src[p.pos] {
	case '{':
		return p.container(Object, depth)
	case '[':
		return p.container(Array, depth)
	case '"':
		s, ok := p.text()
		return Value{Kind: String, Text: s}, ok
	case 't':
		return p.word("true", Value{Kind: Bool, Bool: true})
	case 'f':
		return p.word("false", Value{Kind: Bool})
	case 'n':
		return p.word("null", Value{})
	case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
		return p.number()
	}
	return p.malformed("expected a value")
}

func (p *parser) word(w string, v Value) (Value, bool) {
	if len(p.src)-p.pos < len(w) || p.src[p.pos:p.pos+len(w)] != w {
		return p.malformed("expected a value")
	}
	p.pos += len(w)
	return v, true
}

// keep skips an array or object that is canonical already, and returns its text. Nested values that are not canonical would be scanned
// once for each level, so it gives up after as many bytes as the whole text has.
func (p *parser) keep(depth int) (text string, ok bool) {
	s := scanner{src: p.encoded, pos: p.pos, names: p.names, items: p.items}
	if p.rescanned > len(p.src) || !s.value(depth) {
		p.rescanned += s.pos - p.pos
		return "", false
	}
	text = p.src[p.pos:s.pos]
	p.pos, p.names, p.items = s.pos, s.names, s.items
	return text, true
}

// container parses an array or an object, starting at its opening character.
func (p *parser) container(kind Kind, depth int) (Value, bool) {
	if depth == MaxDepth {
		return p.exceeds(MaxDepth, "levels")
	}
	if p.encoded != nil && (kind == Array || p.keepsObjects && depth > 0) {
		if text, ok := p.keep(depth); ok {
			return Value{Kind: kind, Text: text}, true
		}
	}
	p.pos++
	if kind == Object {
		return p.object(depth)
	}
	v, ok := p.array(depth)
	if p.encoded != nil && !p.keepsObjects && !p.inArray() { // encoding inner arrays too would copy them once for each level
		v = Value{Kind: Array, Text: string(v.Append(nil))}
	}
	return v, ok
}

// inArray reports whether the current value is at any depth within an array.
func (p *parser) inArray() bool {
	return slices.ContainsFunc(p.path, func(s step) bool { return !s.named })
}

// array parses an array after its opening bracket.
func (p *parser) array(depth int) (Value, bool) {
	v := Value{Kind: Array, Elems: []Value{}}
	if p.skip(']') {
		return v, true
	}
	for at := len(p.path); ; {
		p.path = append(p.path[:at], step{index: len(v.Elems)})
		p.items++
		if p.items > MaxItems {
			return p.exceeds(MaxItems, "array items")
		}
		e, ok := p.value(depth + 1)
		if !ok {
			return Value{}, false
		}
		if len(v.Elems) == cap(v.Elems) { // append would grow a long array by only a quarter, and copy it five times in all
			v.Elems = slices.Grow(v.Elems, len(v.Elems))
		}
		v.Elems = append(v.Elems, e)
		if p.skip(']') {
			p.path = p.path[:at]
			return v, true
		}
		if !p.skip(',') {
			return p.malformed("expected a comma or the end of the array")
		}
	}
}

// object parses an object after its opening brace.
func (p *parser) object(depth int) (Value, bool) {
	v := Value{Kind: Object, Members: []Member{}}
	if p.skip('}') {
		return v, true
	}
	v.Members = make([]Member, 0, 2) // enough for most objects
	sorted := true
	for at := len(p.path); ; {
		p.path = p.path[:at]
		p.space()
		if p.pos == len(p.src) || p.src[p.pos] != '"' {
			return p.malformed("expected a name")
		}
		name, ok := p.text()
		if !ok {
			return Value{}, false
		}
		p.path = append(p.path, step{name: name, named: true})
		p.names++
		if p.names > p.maxNames {
			return p.exceeds(p.maxNames, "names")
		}
		if !p.skip(':') {
			return p.malformed("expected a colon")
		}
		value, ok := p.value(depth + 1)
		if !ok {
			return Value{}, false
		}
		if n := len(v.Members); n > 0 && compare(v.Members[n-1].Name, name) >= 0 {
			sorted = false
		}
		v.Members = append(v.Members, Member{name, value})
		if p.skip('}') {
			p.path = p.path[:at]
			return p.ordered(v, sorted)
		}
		if !p.skip(',') {
			return p.malformed("expected a comma or the end of the object")
		}
	}
}

// ordered sorts the members and rejects duplicate names.
func (p *parser) ordered(v Value, sorted bool) (Value, bool) {
	if sorted {
		return v, true
	}
	slices.SortFunc(v.Members, func(a, b Member) int { return compare(a.Name, b.Name) })
	for i := 1; i < len(v.Members); i++ {
		if v.Members[i].Name == v.Members[i-1].Name {
			p.path = append(p.path, step{name: v.Members[i].Name, named: true})
			return p.malformed("duplicate name in an object")
		}
	}
	return v, true
}

func (p *parser) number() (Value, bool) {
	start := p.pos
	end, wrong := lexeme(p.src, start)
	p.pos = end
	if wrong != "" {
		return p.malformed(wrong)
	}
	if end-start > MaxNumber {
		return p.exceeds(MaxNumber, "characters in a number")
	}
	return Value{Kind: Number, Text: p.src[start:end]}, true
}

// text parses a string, starting at its opening quote.
func (p *parser) text() (string, bool) {
	p.pos++
	for start := p.pos; p.pos < len(p.src); p.pos++ {
		switch c := p.src[p.pos]; {
		case c == '"':
			p.pos++
			return p.src[start : p.pos-1], true
		case c == '\\':
			return p.escaped(start)
		case c < 0x20:
			_, ok := p.malformed("unescaped control character in a string")
			return "", ok
		}
	}
	_, ok := p.malformed("unterminated string")
	return "", ok
}

// escaped continues to parse a string at its first escape. start is the position after the opening
// quote.
func (p *parser) escaped(start int) (string, bool) {
	out := []byte(p.src[start:p.pos])
	for p.pos < len(p.src) {
		switch c := p.src[p.pos]; {
		case c == '"':
			p.pos++
			return string(out), true
		case c == '\\':
			r, ok := p.escape()
			if !ok {
				_, ok = p.malformed("invalid escape or unpaired surrogate in a string")
				return "", ok
			}
			out = utf8.AppendRune(out, r)
		case c < 0x20:
			_, ok := p.malformed("unescaped control character in a string")
			return "", ok
		default:
			out = append(out, c)
			p.pos++
		}
	}
	_, ok := p.malformed("unterminated string")
	return "", ok
}

// escape parses one escape sequence, or both of a surrogate pair.
func (p *parser) escape() (rune, bool) {
	if p.pos+1 == len(p.src) {
		return 0, false
	}
	if c := p.src[p.pos+1]; c != 'u' {
		p.pos += 2
		if c == '/' {
			return '/', true
		}
		for i := range len(letters) {
			if letters[i] == c {
				return rune(short[i]), true
			}
		}
		return 0, false
	}
	r, ok := p.unit()
	if !ok || !utf16.IsSurrogate(r) {
		return r, ok
	}
	low, ok := p.unit()
	r = utf16.DecodeRune(r, low)
	return r, ok && r != utf8.RuneError
}

// unit parses \uXXXX.
func (p *parser) unit() (rune, bool) {
	if p.pos+6 > len(p.src) || p.src[p.pos:p.pos+2] != `\u` {
		return 0, false
	}
	n, err := strconv.ParseUint(p.src[p.pos+2:p.pos+6], 16, 16)
	p.pos += 6
	return rune(n), err == nil
}
