package op

import (
	"bytes"
	"reflect"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// result is the target of a reference: a member of the output of an operation in the same batch.
type result struct {
	index int
	name  string
}

// reference parses {"$result": [k, "name"]}.
func reference(v canon.Value) (to result, ok bool) {
	if v.Kind != canon.Object || len(v.Members) != 1 || v.Members[0].Name != "$result" {
		return to, false
	}
	pair := v.Members[0].Value
	if pair.Kind != canon.Array || len(pair.Elems) != 2 || pair.Elems[0].Kind != canon.Number || pair.Elems[1].Kind != canon.String {
		return to, false
	}
	n, whole := whole(pair.Elems[0].Text)
	return result{int(n), pair.Elems[1].Text}, whole
}

// checkPrecedes returns a fault unless the operation of the result is before a position in the batch.
func (r result) checkPrecedes(position int, at place) *fault.Fault {
	if r.index < 0 || r.index >= position {
		return badReference(at.pointer, "names operation "+strconv.Itoa(r.index)+", which does not precede this one")
	}

	return nil
}

// Resolve replaces references by values from the outputs of earlier operations in the batch. Only an
// ID can be a reference; elsewhere the same JSON is ordinary data.
func Resolve(o *Operation, in canon.Value, earlier [][]byte, level uint64) (canon.Value, *fault.Fault) {
	return new(Resolver).Resolve(o, in, earlier, level)
}

// Resolver resolves the references of one batch. It searches an output once for each name, since a
// batch can have thousands of references to large outputs.
type Resolver struct{ found map[result]canon.Value }

// Resolve is the function Resolve for the next operation of the batch.
func (r *Resolver) Resolve(o *Operation, in canon.Value, earlier [][]byte, level uint64) (canon.Value, *fault.Fault) {
	nested := len(earlier) > 0 && feature.NestedResults.EnabledAt(level)
	if !nested && !slices.ContainsFunc(in.Members, func(m canon.Member) bool { return isReference(m.Value) }) {
		return in, nil
	}

	return substitute(o, in, nested, func(to result, at place) (canon.Value, *fault.Fault) {
		if f := to.checkPrecedes(len(earlier), at); f != nil {
			return canon.Value{}, f
		}

		if v, ok := r.found[to]; ok {
			return v, nil
		}

		v, f := outputMember(earlier[to.index], to.name, level)
		if f != nil {
			return v, f
		}
		if v.Kind != canon.String {
			return canon.Value{}, badReference(at.pointer, "does not name a string in that operation's output")
		}

		if r.found == nil {
			r.found = map[result]canon.Value{}
		}
		r.found[to] = v
		return v, nil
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
	var ids placeholders

	return substitute(o, in, true, func(to result, at place) (canon.Value, *fault.Fault) {
		return ids.of(to, at), to.checkPrecedes(position, at)
	})
}

// HasNestedReference reports whether an input has a reference that needs feature.NestedResults.
func HasNestedReference(o *Operation, in canon.Value) (found bool) {
	_, _ = substitute(o, in, true, func(_ result, at place) (canon.Value, *fault.Fault) { // it returns no fault
		found = found || at.nested
		return canon.Value{}, nil
	})

	return found
}

func badReference(at, why string) *fault.Fault {
	return fault.New(fault.ValidationFailed, "a $result reference %s", why).
		At(fault.Item{Pointer: at, Code: "bad-reference", Detail: why})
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
