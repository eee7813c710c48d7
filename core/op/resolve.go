package op

import (
	"bytes"
	"reflect"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// reference parses {"$result": [k, "name"]}, which refers to a member of the output of the k-th
// operation in the same batch.
func reference(v canon.Value) (k int, name string, ok bool) {
	if v.Kind != canon.Object || len(v.Members) != 1 || v.Members[0].Name != "$result" {
		return 0, "", false
	}
	pair := v.Members[0].Value
	if pair.Kind != canon.Array || len(pair.Elems) != 2 || pair.Elems[0].Kind != canon.Number || pair.Elems[1].Kind != canon.String {
		return 0, "", false
	}
	n, whole := whole(pair.Elems[0].Text)
	return int(n), pair.Elems[1].Text, whole
}

// Resolve replaces references by values from the outputs of earlier operations in the batch. Only a
// top-level member with an id can be a reference; elsewhere the same JSON is ordinary data.
func Resolve(o *Operation, in canon.Value, earlier [][]byte, level uint64) (canon.Value, *fault.Fault) {
	return substitute(o, in, func(k int, name string, at string) (canon.Value, *fault.Fault) {
		if k < 0 || k >= len(earlier) {
			return canon.Value{}, badReference(at, "names operation "+strconv.Itoa(k)+", which does not precede this one")
		}
		v, f := outputMember(earlier[k], name, level)
		if f == nil && v.Kind != canon.String {
			return canon.Value{}, badReference(at, "does not name a string in that operation's output")
		}
		return v, f
	})
}

// outputMember returns a string member of an output, or a value of another kind. From feature.WorkBudget it skips the
// other members, since a batch can refer to a large output hundreds of times. At earlier levels the limits of the
// parser apply to the whole output.
func outputMember(output []byte, name string, level uint64) (canon.Value, *fault.Fault) {
	if !feature.WorkBudget.EnabledAt(level) {
		out, f := canon.Parse(output)
		v, _ := out.Get(name)
		return v, f
	}
	if text := canon.Peek(output, name); bytes.HasPrefix(text, []byte(`"`)) {
		return canon.Parse(text)
	}
	return canon.Value{}, nil
}

// CheckReferences checks the form and position of references in an input and replaces them by
// placeholder ids, so that the gateway can validate the input before the batch runs.
func CheckReferences(o *Operation, in canon.Value, position int) (canon.Value, *fault.Fault) {
	return substitute(o, in, func(k int, _ string, at string) (canon.Value, *fault.Fault) {
		if k < 0 || k >= position {
			return canon.Value{}, badReference(at, "names operation "+strconv.Itoa(k)+", which does not precede this one")
		}
		f, _ := o.Input.Field(at[1:])
		return canon.Value{Kind: canon.String, Text: placeholderID(f)}, nil
	})
}

// placeholderID returns a well-formed id that does not exist. A field without prefixes accepts the
// digits alone.
func placeholderID(f *Field) string {
	switch {
	case len(f.Prefixes) == 0:
		return placeholderDigits
	case f.Prefixes[0] == "principal":
		return "usr_" + placeholderDigits
	}
	return f.Prefixes[0] + "_" + placeholderDigits
}

const placeholderDigits = "00000000000070008000000000000000"

// IsPlaceholder reports whether CheckReferences has put an id in the place of a reference.
func IsPlaceholder(id urn.ID) bool { return strings.HasSuffix(string(id), placeholderDigits) }

func badReference(at, why string) *fault.Fault {
	return fault.New(fault.ValidationFailed, "a $result reference %s", why).
		At(fault.Item{Pointer: at, Code: "bad-reference", Detail: why})
}

func substitute(o *Operation, in canon.Value, find func(k int, name, at string) (canon.Value, *fault.Fault)) (canon.Value, *fault.Fault) {
	if in.Kind != canon.Object {
		return in, nil
	}
	out := in
	copied := false
	for i, m := range in.Members {
		k, name, ok := reference(m.Value)
		if !ok {
			continue
		}
		f, known := o.Input.Field(m.Name)
		if !known || f.typ != idType {
			continue
		}
		v, bad := find(k, name, "/"+m.Name)
		if bad != nil {
			return in, bad
		}
		if !copied {
			out.Members = append([]canon.Member(nil), in.Members...)
			copied = true
		}
		out.Members[i].Value = v
	}
	return out, nil
}

// Load decodes an input from the log. It contains prepared fields and no secret ones.
func Load(o *Operation, v canon.Value) (any, *fault.Fault) { return LoadAt(o, v, anyLevel) }

// LoadAt is Load at a feature level.
func LoadAt(o *Operation, v canon.Value, level uint64) (any, *fault.Fault) {
	return readInput(o, v, fromLog, level)
}

// Decode decodes and validates a caller's input and returns an In, by value. exists keeps existing
// names in their stored form; see Field.Names.
func Decode(o *Operation, v canon.Value, exists ...Exists) (any, *fault.Fault) {
	return DecodeAt(o, v, anyLevel, exists...)
}

// DecodeAt is Decode at a feature level.
func DecodeAt(o *Operation, v canon.Value, level uint64, exists ...Exists) (any, *fault.Fault) {
	return readInput(o, v, fromCaller, level, exists...)
}

// Exists reports whether an entity of the given kind and name exists.
type Exists func(entity, name string) bool

// Exists returns a function that looks up entities in v.
func (c *Catalog) Exists(v state.View) Exists {
	return func(entity, name string) bool {
		e, ok := c.Entity(entity)
		if ok {
			_, ok = e.Load(v, urn.ID(name))
		}
		return ok
	}
}

func readInput(o *Operation, v canon.Value, from source, level uint64, exists ...Exists) (any, *fault.Fault) {
	p := reflect.New(o.Input.typ)
	if f := o.Input.decode(v, p.Elem(), from, level, exists...); f != nil {
		return nil, f
	}
	if f := o.typed.check(p.Interface(), from == fromCaller); f != nil {
		return nil, f
	}
	if len(o.spec.Cursor) > 0 {
		if f := p.Interface().(paged).CheckCursor(o.spec.Cursor...); f != nil {
			return nil, f
		}
	}
	return p.Elem().Interface(), nil
}
