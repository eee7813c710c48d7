package state

import (
	"encoding/binary"
	"math"
	"unicode/utf8"
)

// Types that are encoded very often have a codec of their own, because Marshal and Unmarshal use
// reflection. It is built from MemberWriter and MemberReader, and a test compares it with them.

// RowEncoder is implemented by rows that encode themselves for speed, with a MemberWriter. The bytes
// must equal the output of Marshal.
type RowEncoder interface{ EncodeRow() []byte }

// RowDecoder is implemented by rows that decode themselves for speed, with a MemberReader. The row must not refer to b afterwards. If
// DecodeRow returns false, Unmarshal decodes another row.
type RowDecoder interface{ DecodeRow(b []byte) bool }

// MemberWriter appends the encoding of a struct with numbered fields, as Marshal returns it. The
// fields must be written in ascending order, and there can be at most 23.
type MemberWriter struct {
	// Encoded is the encoding so far.
	Encoded []byte
	// head is the position of the byte that contains the number of fields.
	head int
}

// NewMemberWriter returns a writer that appends to b.
func NewMemberWriter(b []byte) MemberWriter {
	return MemberWriter{Encoded: append(b, cborMap<<5), head: len(b)}
}

// Field starts a field. Its value must be appended to Encoded.
func (w *MemberWriter) Field(number uint64) {
	w.Encoded[w.head]++
	w.Encoded = appendHead(w.Encoded, cborUint, number)
}

// Uint writes a field with an unsigned integer.
func (w *MemberWriter) Uint(number, value uint64) {
	w.Field(number)
	w.Encoded = appendHead(w.Encoded, cborUint, value)
}

// Time writes a field with a time.
func (w *MemberWriter) Time(number uint64, t Time) {
	w.Field(number)
	if t < 0 {
		w.Encoded = appendHead(w.Encoded, cborNegative, uint64(-1-t))
		return
	}
	w.Encoded = appendHead(w.Encoded, cborUint, uint64(t))
}

// Null writes a field without a value.
func (w *MemberWriter) Null(number uint64) {
	w.Field(number)
	w.Encoded = append(w.Encoded, cborNull)
}

// Text writes a field with a text.
func (w *MemberWriter) Text(number uint64, text string) {
	w.Field(number)
	w.Encoded = append(appendHead(w.Encoded, cborText, uint64(len(text))), text...)
}

// Bytes writes a field with a byte string.
func (w *MemberWriter) Bytes(number uint64, b []byte) {
	if b == nil {
		w.Null(number)
		return
	}
	w.Field(number)
	w.Encoded = append(appendHead(w.Encoded, cborBytes, uint64(len(b))), b...)
}

// True writes a field with the value true.
func (w *MemberWriter) True(number uint64) {
	w.Field(number)
	w.Encoded = append(w.Encoded, cborTrue)
}

// Array starts a field with an array of n values, which must be appended to Encoded.
func (w *MemberWriter) Array(number uint64, n int) {
	w.Field(number)
	w.Encoded = appendHead(w.Encoded, cborArray, uint64(n))
}

// appendHead appends the head of a CBOR value in its shortest form.
func appendHead(b []byte, kind byte, n uint64) []byte {
	kind <<= 5
	switch {
	case n < 24:
		return append(b, kind|byte(n))
	case n <= math.MaxUint8:
		return append(b, kind|24, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, kind|25), uint16(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, kind|26), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, kind|27), n)
}

// MemberReader decodes the output of a MemberWriter. It fails for everything else, including valid
// encodings that it does not support; Unmarshal then returns the value or the error.
type MemberReader struct {
	all, rest []byte
	// text is a copy of all bytes, of which the decoded texts are parts. It is made for the first one.
	text   string
	failed bool
}

// NewMemberReader returns a reader of b. Decoded byte strings are parts of b, which must not change.
func NewMemberReader(b []byte) MemberReader { return MemberReader{all: b, rest: b} }

// Fail makes Done return false.
func (r *MemberReader) Fail() { r.failed, r.rest = true, nil }

// Done reports whether all bytes were decoded.
func (r *MemberReader) Done() bool { return !r.failed && len(r.rest) == 0 }

// Fields calls fn with the number of each field of a struct. fn must decode the value.
func (r *MemberReader) Fields(fn func(number uint64)) {
	last := uint64(0)
	for i := range r.head(cborMap) {
		number := r.Uint()
		if i > 0 && number <= last {
			r.Fail()
		}
		if r.failed {
			return
		}
		last = number
		fn(number)
	}
}

// Uint decodes an unsigned integer.
func (r *MemberReader) Uint() uint64 { return r.head(cborUint) }

// Time decodes a time.
func (r *MemberReader) Time() Time {
	n := r.head(cborUint)
	if n > math.MaxInt64 {
		r.Fail()
	}
	return Time(n)
}

// Text decodes a text.
func (r *MemberReader) Text() string {
	n := r.length(cborText)
	if r.text == "" {
		r.text = string(r.all)
	}
	at := len(r.all) - len(r.rest)
	text := r.text[at : at+n]
	if !utf8.ValidString(text) {
		r.Fail()
		return ""
	}
	r.rest = r.rest[n:]
	return text
}

// CopiedText is Text for a row that consists mostly of byte strings: it copies only the text.
func (r *MemberReader) CopiedText() string {
	b := r.RawText()
	if !utf8.Valid(b) {
		r.Fail()
		return ""
	}
	return string(b)
}

// Bytes decodes a byte string.
func (r *MemberReader) Bytes() []byte { return r.take(cborBytes) }

// RawText decodes a text like a byte string, without a copy of the row and without a check of its UTF-8.
func (r *MemberReader) RawText() []byte { return r.take(cborText) }

func (r *MemberReader) take(kind byte) []byte {
	n := r.length(kind)
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

// Hash decodes a byte string of 32 bytes.
func (r *MemberReader) Hash() (h [32]byte) {
	b := r.Bytes()
	if len(b) != len(h) {
		r.Fail()
		return h
	}
	return [32]byte(b)
}

// True decodes the value true.
func (r *MemberReader) True() bool {
	if len(r.rest) == 0 || r.rest[0] != cborTrue {
		r.Fail()
		return false
	}
	r.rest = r.rest[1:]
	return true
}

// Skip skips an integer, a text or a byte string.
func (r *MemberReader) Skip() {
	kind, n, rest, ok := item(r.rest)
	isString := kind == cborText || kind == cborBytes
	if !ok || kind > cborText || isString && n > uint64(len(rest)) {
		r.Fail()
		return
	}
	if isString {
		rest = rest[n:]
	}
	r.rest = rest
}

// Array decodes the length of an array. The caller must decode the values.
func (r *MemberReader) Array() int {
	n := r.length(cborArray)
	if n > maxArray {
		r.Fail()
		return 0
	}
	return n
}

// maxArray is less than the length that Unmarshal accepts.
const maxArray = 1 << 16

// length decodes the head of a value that has at least as many bytes as its length.
func (r *MemberReader) length(kind byte) int {
	n := r.head(kind)
	if n > uint64(len(r.rest)) {
		r.Fail()
		return 0
	}
	return int(n)
}

func (r *MemberReader) head(want byte) uint64 {
	kind, n, rest, ok := item(r.rest)
	if !ok || kind != want {
		r.Fail()
		return 0
	}
	r.rest = rest
	return n
}
