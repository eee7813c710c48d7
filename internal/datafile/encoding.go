package datafile

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

const (
	byteOrderMark = "\uFEFF"
	bufferSize    = 64 << 10
)

// marks are the byte-order marks. UTF-32 comes first, because its mark begins like the mark of UTF-16.
var marks = []struct {
	prefix, name string
	encoding     encoding.Encoding
}{
	{byteOrderMark, "UTF-8", nil},
	{"\xFF\xFE\x00\x00", "UTF-32", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{"\x00\x00\xFE\xFF", "UTF-32", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"\xFF\xFE", "UTF-16", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)},
	{"\xFE\xFF", "UTF-16", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
}

// foreign are the beginnings of files that cannot be imported.
var foreign = []struct{ prefix, problem string }{
	{zipMagic, "is a compressed workbook or archive; decompress it"},
	{"\xD0\xCF\x11\xE0", "is an XLS file, or has a password; save it as XLSX without one, or save the sheet as CSV"},
	{"PAR1\x15", "is a Parquet file; save the table as CSV"},
	{"\x28\xB5\x2F\xFD", "is compressed with zstd; decompress it"},
	{"\xFD7zXZ", "is compressed with xz; decompress it"},
	{"%PDF-", "is a PDF file; save the table as CSV"},
}

// text is the content of a file with its encoding.
type text struct {
	content *io.SectionReader
	limits  Limits
	// encoding is nil for UTF-8.
	encoding encoding.Encoding
	// guess is the first byte above 127 of a file that is presumed to be Windows-1252.
	guess *sighting
	// sheet has the rows of a workbook, which is not read as a text.
	sheet *sheet
}

// sighting is the first occurrence of something in a file; line is 0 if there is none.
type sighting struct {
	line int
	text string
}

func (s *sighting) see(line int, text string) {
	if s.line == 0 {
		*s = sighting{line, strings.Clone(cut(text, 60))}
	}
}

// bytes returns the uncompressed content.
func (t *text) bytes() (*bufio.Reader, error) {
	r := bufio.NewReaderSize(io.NewSectionReader(t.content, 0, t.content.Size()), bufferSize)
	if start, _ := r.Peek(2); string(start) != "\x1F\x8B" { // the next read repeats an error
		return r, nil
	}
	unpacked, err := gzip.NewReader(r)
	if err != nil {
		return nil, unreadable(err)
	}
	return bufio.NewReaderSize(unpacked, bufferSize), nil
}

func unreadable(err error) error {
	return fmt.Errorf("is damaged or incomplete: %w; copy the file again", err)
}

// open returns the text as UTF-8, without a byte-order mark.
func (t *text) open() (*lines, error) {
	r, err := t.bytes()
	if err != nil {
		return nil, err
	}
	if t.encoding != nil {
		r = bufio.NewReaderSize(t.encoding.NewDecoder().Reader(r), bufferSize)
	}
	l := &lines{Reader: r, limits: t.limits}
	for l.skip(byteOrderMark) { // a conversion may have added a second one
	}
	return l, nil
}

// detectEncoding determines the encoding, and checks that the whole file is text in it.
func (f *File) detectEncoding() error {
	r, err := f.text.bytes()
	if err != nil {
		return err
	}
	start, _ := r.Peek(8) // a file may be shorter
	if f.Encoding, f.text.encoding, err = declaredEncoding(string(start), f.options.Encoding); err != nil {
		return err
	}
	digest := sha256.New()
	found, err := survey(io.TeeReader(r, digest), f.text.encoding)
	if err != nil {
		return err
	}
	digest.Sum(f.Digest[:0])
	switch {
	case found.zero.line != 0:
		return fmt.Errorf("line %d: has a zero byte; save the file as CSV in UTF-8, or use --encoding utf-16le if it is UTF-16 without a byte-order mark", found.zero.line)
	case found.invalid.line == 0:
		f.Encoding = cmp.Or(f.Encoding, "UTF-8")
		return nil
	case f.Encoding != "":
		return fmt.Errorf("line %d: is not valid %s; correct it, or name another encoding with --encoding", found.invalid.line, f.Encoding)
	case found.multibyte.line != 0:
		return fmt.Errorf("line %d: is not UTF-8, but line %d is; save the whole file in one encoding, or name it with --encoding", found.invalid.line, found.multibyte.line)
	}
	f.Encoding, f.text.encoding, f.text.guess = "Windows-1252", charmap.Windows1252, &found.invalid
	if r, err = f.text.bytes(); err != nil {
		return err
	}
	again, err := survey(r, f.text.encoding)
	if err == nil && again.invalid.line != 0 {
		err = fmt.Errorf("line %d: is neither UTF-8 nor Windows-1252; name the encoding with --encoding, such as macintosh or cp850", again.invalid.line)
	}
	return err
}

// declaredEncoding returns the encoding of the byte-order mark or else of the option. The name is empty if there is neither.
func declaredEncoding(start, option string) (string, encoding.Encoding, error) {
	for _, x := range foreign {
		if strings.HasPrefix(start, x.prefix) {
			return "", nil, errors.New(x.problem)
		}
	}
	named, err := htmlindex.Get(option)
	if err != nil {
		named, _ = ianaindex.IANA.Encoding(option) // nil if it is unknown
	}
	if option != "" && named == nil {
		return "", nil, fmt.Errorf("--encoding %.40q is unknown; use a name such as utf-8, utf-16le, windows-1250, iso-8859-15, macintosh or shift_jis", option)
	}
	for _, m := range marks {
		if strings.HasPrefix(start, m.prefix) {
			return m.name, m.encoding, nil
		}
	}
	if named == unicode.UTF8 {
		named = nil
	}
	return option, named, nil
}

// findings are the first lines with a zero byte, an invalid character and a valid one of several bytes.
type findings struct{ zero, invalid, multibyte sighting }

// survey reads a text to its end. Decoders replace invalid input by U+FFFD, so that character counts as invalid unless the text is UTF-8.
func survey(r io.Reader, e encoding.Encoding) (found findings, _ error) {
	if e != nil {
		r = e.NewDecoder().Reader(r)
	}
	l := &lines{Reader: bufio.NewReaderSize(r, bufferSize)}
	for b, ok := l.next(); ok; b, ok = l.next() {
		if b == 0 {
			found.zero.see(l.line(), "")
		}
		if b < utf8.RuneSelf {
			continue
		}
		_ = l.UnreadByte()         // follows ReadByte
		c, size, _ := l.ReadRune() // has at least that byte
		if size == 1 || c == utf8.RuneError && e != nil {
			found.invalid.see(l.line(), "")
		} else {
			found.multibyte.see(l.line(), "")
		}
	}
	if l.err != nil {
		return found, unreadable(l.err)
	}
	return found, nil
}

// startsJSON reports whether a text begins like JSON. The names of columns may be in brackets, too.
func startsJSON(l *lines) bool {
	start, _ := l.Peek(bufferSize) // a file may be shorter
	start = bytes.TrimLeft(start, blanks)
	if rest, ok := bytes.CutPrefix(start, []byte("[")); ok {
		rest = bytes.TrimLeft(rest, blanks)
		return len(rest) == 0 || bytes.ContainsAny(rest[:1], `{[]"'/-0123456789`) || bytes.HasPrefix(rest, []byte("null"))
	}
	return bytes.HasPrefix(start, []byte("{"))
}
