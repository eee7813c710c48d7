package datafile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// blanks may surround JSON values: white space, the record separator of RFC 7464, and endOfFile.
const blanks = " \t\r\n\x1E\x1A"

// document reads a sequence of JSON objects and arrays of them. Its first object can make it a package.
type document struct {
	*lines
	options Options
	emit    func(Record) error
	// decode handles an object. It is nil before the first one.
	decode func(value) error
	// pack is nil unless the document is a package.
	pack *pack
}

// value is the text of a JSON object, with its first line.
type value struct {
	line int
	text []byte
	// limit is the size at which the text was cut.
	limit int
}

func (f *File) scanJSON() error {
	l, err := f.text.open()
	if err != nil {
		return err
	}
	var last Record
	types := map[string]bool{}
	d := &document{options: f.options, emit: func(r Record) error {
		f.History = f.History || r.Deleted || r.ID != "" && r.ID == last.ID
		last = r
		if r.Parent != "" {
			f.Files++
		} else if r.Type != "" && !types[r.Type] {
			types[r.Type] = true
			f.Types = append(f.Types, r.Type)
		}
		return f.countRecord()
	}}
	if err := d.read(l); err != nil {
		return err
	}
	if d.pack != nil {
		f.Format = Package
		if d.pack.erased > 0 {
			f.notef("erased versions are left out: %d", d.pack.erased)
		}
	} else if f.Count == 1 {
		only, _ := canon.Parse(last.Data) // it has no members if the record has an error
		for _, m := range only.Members {
			if list := m.Value.Elems; len(list) > 0 && list[0].Kind == canon.Object {
				f.notef("the file is one object; to import the items of its list %q instead, extract the list, for example with jq", m.Name)
			}
		}
	}
	return nil
}

func (d *document) read(l *lines) error {
	d.lines = l
	for d.peek() != 0 {
		var err error
		switch {
		case d.skip("["):
			err = d.items()
		case d.decode == nil && d.startsPyscoped():
			err = d.pyscopedDocument()
		default:
			err = d.object()
		}
		if err != nil {
			return cmp.Or(d.err, err)
		}
	}
	if d.err != nil || d.pack == nil {
		return d.err
	}
	return d.pack.finish(d.ended)
}

// peek skips blanks and returns the next byte; 0 at the end.
func (d *document) peek() byte {
	for {
		ahead, err := d.Peek(1)
		if err != nil {
			d.fail(err)
			return 0
		}
		if b := ahead[0]; strings.IndexByte(blanks, b) >= 0 {
			d.next()
		} else if b != byteOrderMark[0] || !d.skip(byteOrderMark) {
			return b
		}
	}
}

// expect reads a token after blanks.
func (d *document) expect(token, problem string) error {
	d.peek()
	if !d.skip(token) {
		return fmt.Errorf("line %d: %s", d.line(), problem)
	}
	return nil
}

// items reads the objects of an array, after its opening bracket.
func (d *document) items() error {
	for first := true; d.peek() != ']'; first = false {
		if !first {
			if err := d.expect(",", "a comma or the closing bracket of the array is missing; add it, or check that the file is complete"); err != nil {
				return err
			}
		}
		if err := d.object(); err != nil {
			return err
		}
	}
	d.next()
	return nil
}

// object reads and handles the next object.
func (d *document) object() error {
	v, err := d.value()
	if err != nil {
		return err
	}
	if d.decode == nil {
		return d.first(v)
	}
	return d.decode(v)
}

// value returns the text up to the brace that closes the next object. The text can still have errors.
func (d *document) value() (value, error) {
	b := d.peek()
	v := value{line: d.line(), limit: d.limits.Record}
	if b != '{' {
		return v, fmt.Errorf("line %d: a JSON object is expected; write an array of objects or one object per line, without comments and trailing commas", v.line)
	}
	depth, quoted, escaped := 0, false, false
	for b, ok := d.next(); ok && len(v.text) <= d.limits.Record; b, ok = d.next() {
		v.text = append(v.text, b)
		switch {
		case quoted:
			quoted, escaped = escaped || b != '"', !escaped && b == '\\'
		case b == '"':
			quoted = true
		case b == '{':
			depth++
		case b == '}':
			depth--
			if depth == 0 {
				return v, nil
			}
		}
	}
	return v, v.invalid(errors.New("the object does not end"))
}

// invalid returns the error for an object that cannot be parsed, with the line of its syntax error if it has one.
func (v value) invalid(cause error) error {
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(v.text, new(json.RawMessage)))
	switch {
	case !ok:
		return fmt.Errorf("line %d: %w; correct the object that begins there", v.line, cause)
	case int(syntax.Offset) < len(v.text) || errors.As(cause, new(parseError)):
		before := v.text[:max(syntax.Offset-1, 0)]
		line := v.line + bytes.Count(before, []byte("\n")) + bytes.Count(before, []byte("\r")) - bytes.Count(before, []byte("\r\n"))
		return fmt.Errorf("line %d: %w; correct the JSON of the object that begins in line %d", line, syntax, v.line)
	}
	return fmt.Errorf("line %d: the object does not end within the file or %d MiB; check that the file is complete, and write long lists as one array", v.line, v.limit>>20)
}

// data returns a record with the canonical form of a part of the value. An exceeded limit is an error only of that record.
func (v value) data(text []byte) (Record, error) {
	data, err := canonical(text)
	if e, ok := errors.AsType[parseError](err); ok && (e.fault.Code != fault.LimitExceeded || !json.Valid(text)) {
		return Record{}, v.invalid(err)
	}
	return Record{Line: v.line, Data: data, Err: err}, nil
}

// parseError is an error of canon, as a text without its code.
type parseError struct{ fault *fault.Fault }

func (e parseError) Error() string { return e.fault.Detail }

// canonical returns the canonical form of a JSON text, or a parseError.
func canonical(text []byte) ([]byte, error) {
	b, f := canon.Canonical(text)
	if f != nil {
		return nil, parseError{f}
	}
	return b, nil
}

// plain handles an object that is data.
func (d *document) plain(v value) error {
	r, err := v.data(v.text)
	if err != nil {
		return err
	}
	return d.emit(r)
}
