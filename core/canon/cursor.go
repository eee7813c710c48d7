package canon

import (
	"bytes"
	"strings"
)

// Cursor reads canonical JSON from left to right without building values. It does not validate the text.
type Cursor struct {
	src  []byte
	pos  int
	name []byte
}

// NewCursor returns a cursor at the start of a canonical text.
func NewCursor(canonical []byte) *Cursor { return &Cursor{src: canonical} }

// Skip moves past the next value, and returns its text.
func (c *Cursor) Skip() []byte {
	start := c.pos
	c.pos = pastValue(c.src, start)
	return c.src[start:c.pos]
}

// AtArray reports whether the next value is an array.
func (c *Cursor) AtArray() bool { return c.pos < len(c.src) && c.src[c.pos] == '[' }

// Enter moves past an opening bracket or brace, and reports whether the next value starts with it.
func (c *Cursor) Enter(opening byte) bool {
	if c.pos == len(c.src) || c.src[c.pos] != opening {
		return false
	}
	c.pos++
	return true
}

// More reports whether the array or object that was entered has another element or member, which the caller must then move past.
// Otherwise it leaves the array or object.
func (c *Cursor) More() bool {
	if c.pos == len(c.src) {
		return false
	}
	switch c.src[c.pos] {
	case ']', '}':
		c.pos++
		return false
	case ',':
		c.pos++
	}
	return true
}

// Name moves to the value of a member. It returns the text before that value, and the decoded name, which is valid until the next call.
func (c *Cursor) Name() (text, name []byte) {
	start, colon := c.pos, pastText(c.src, c.pos)
	c.pos = min(colon+1, len(c.src))
	c.name = appendUnescaped(c.name[:0], bytes.TrimSuffix(bytes.TrimPrefix(c.src[start:colon], quote), quote))
	return c.src[start:c.pos], c.name
}

var quote = []byte{'"'}

// Unquote returns the content of a canonical string, and false for any other value.
func Unquote(value []byte) (string, bool) {
	if len(value) < 2 || value[0] != '"' {
		return "", false
	}
	return string(appendUnescaped(nil, value[1:len(value)-1])), true
}

// appendUnescaped reverses AppendString for the text between the quotes.
func appendUnescaped(dst, text []byte) []byte {
	for {
		at := bytes.IndexByte(text, '\\')
		if at < 0 || at == len(text)-1 {
			return append(dst, text...)
		}
		dst, text = append(dst, text[:at]...), text[at+1:]
		if letter := strings.IndexByte(letters, text[0]); letter >= 0 {
			dst, text = append(dst, short[letter]), text[1:]
		} else if len(text) >= len("u0000") {
			code := strings.IndexByte(hexDigits, text[3])<<4 | strings.IndexByte(hexDigits, text[4])
			dst, text = append(dst, byte(code&0xff)), text[len("u0000"):]
		}
	}
}
