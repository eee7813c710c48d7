package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/op"
)

// value is a JSON value that preserves the order of members.
type value struct {
	kind    json.Delim // '{' or '[', else 0
	text    string     // a scalar as text
	null    bool
	names   []string
	members map[string]*value
	elems   []*value
	raw     string // the value as compact JSON
	// shape is nil if the type is unknown.
	shape *op.Shape
}

// parse returns a response with its shape, which may be nil.
func parse(raw []byte, s *op.Shape) (*value, error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	v, err := read(d, raw)
	if err != nil {
		return nil, fmt.Errorf("the response is not JSON: %w", err)
	}
	v.setShape(s)
	return v, nil
}

func (v *value) setShape(s *op.Shape) {
	if s == nil {
		return
	}
	v.shape = s
	for _, e := range v.elems {
		e.setShape(s.Elem)
	}
	if s.Form == op.FormMap {
		for _, m := range v.members {
			m.setShape(s.Elem)
		}
	}
	for _, f := range s.Fields {
		if m := v.members[f.Name]; m != nil {
			m.setShape(f.Shape)
		}
	}
}

// hints returns the hints of a member.
func (v *value) hints(name string) op.Hints {
	if v.shape != nil {
		if f, ok := v.shape.Field(name); ok {
			return f.Hints
		}
	}
	return op.Hints{}
}

func read(d *json.Decoder, src []byte) (*value, error) {
	t, err := d.Token()
	if err != nil {
		return nil, err
	}
	start := d.InputOffset()
	v := &value{}
	switch t := t.(type) {
	case nil:
		v.null, v.raw = true, "null"
	case json.Delim:
		v.kind = t
		if err := v.inside(d, src); err != nil {
			return nil, err
		}
		var line bytes.Buffer
		if err := json.Compact(&line, src[start-1:d.InputOffset()]); err != nil {
			return nil, err
		}
		v.raw = line.String()
	case string:
		v.text = t
		quoted, err := op.Marshal(t)
		if err != nil {
			return nil, err
		}
		v.raw = string(quoted)
	default:
		v.text = fmt.Sprint(t)
		v.raw = v.text
	}
	return v, nil
}

// inside parses the content of an object or array, and the closing bracket.
func (v *value) inside(d *json.Decoder, src []byte) error {
	v.members = map[string]*value{}
	for d.More() {
		var name string
		if v.kind == '{' {
			t, err := d.Token()
			if err != nil {
				return err
			}
			name, _ = t.(string) // the decoder guarantees a string
		}
		e, err := read(d, src)
		if err != nil {
			return err
		}
		if v.kind == '[' {
			v.elems = append(v.elems, e)
			continue
		}
		if v.members[name] == nil {
			v.names = append(v.names, name)
		}
		v.members[name] = e
	}
	_, err := d.Token()
	return err
}

// rows reports whether the value is a list of objects, which is printed as a table.
func (v *value) rows() bool {
	return v.kind == '[' && len(v.elems) > 0 && !slices.ContainsFunc(v.elems, func(e *value) bool { return e.kind != '{' })
}

func (v *value) String() string {
	switch {
	case v.null:
		return "-"
	case v.kind != 0:
		return v.raw
	}
	return v.text
}
