package op

import (
	"bytes"
	"reflect"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// Raw is the output of operations that do not return JSON.
type Raw struct {
	// ContentType is the media type of Body.
	ContentType string
	Body        []byte
	// Next is the position after this part of the output; 0 after the last part.
	Next uint64
	// Lasting reports that the output of the same call never changes, so callers may cache it.
	Lasting bool
}

// ParseInput returns the parsed input of the call, without parsing it again if it was
// parsed before.
func (c *Call) ParseInput() (canon.Value, *fault.Fault) {
	if c.Parsed.Kind == canon.Object {
		return c.Parsed, nil
	}
	if len(c.Input) == 0 {
		return ParseInput(nil)
	}
	return ParseFor(c.Operation, c.Input)
}

// ParseFor parses the input of an operation, or a part of it, within the limits of that operation. o may be nil.
func ParseFor(o *Operation, text []byte) (canon.Value, *fault.Fault) {
	if o != nil && o.ManyNames {
		return canon.ParseLarge(text)
	}
	return canon.Parse(text)
}

// ParseInput returns the parsed input of the item, without parsing it again if it was parsed before.
func (i *Item) ParseInput() (canon.Value, *fault.Fault) {
	if i.Parsed.Kind == canon.Object {
		return i.Parsed, nil
	}
	return ParseInput(i.Input)
}

// ParseInput parses an input. An empty one is an empty object.
func ParseInput(input JSON) (canon.Value, *fault.Fault) {
	if len(input) == 0 {
		return canon.Value{Kind: canon.Object}, nil
	}
	return canon.Parse(input)
}

// OutputID returns the member id of an output.
func OutputID(output JSON) urn.ID {
	return urn.ID(strings.Trim(string(canon.Peek(output, "id")), `"`))
}

// MayExist reports whether an operation with the status 201 can return an existing record instead.
func MayExist(o *Operation) bool {
	_, ok := o.Output.Field(existing)
	return ok
}

// Existed reports whether an output is an existing record, for which the status is 200.
func Existed(o *Operation, output JSON) bool {
	return MayExist(o) && string(canon.Peek(output, existing)) == "true"
}

const existing = "existing"

// put is the method of a PUT; core imports no HTTP.
const put = "PUT"

// Creates reports whether a PUT to the operation's path can create the entity. It cannot if the
// path ends in an id, because ids are assigned by the store.
func Creates(o *Operation) bool {
	last := strings.Trim(o.Path[strings.LastIndexByte(o.Path, '/')+1:], "{}")
	f, ok := o.Input.Field(last)
	given := ok && f.Path && len(f.Prefixes) > 0
	return o.Method == put && o.ETagged && !given
}

// SchemaOf returns the lowest schema version that can represent an input. An input without newly
// added members is logged with the previous schema, which older binaries can read.
func SchemaOf(o *Operation, in canon.Value) uint64 {
	schema := o.Schema
	for _, f := range o.Input.Fields {
		if f.Schema > 0 {
			schema = min(schema, f.Schema-1)
		}
	}
	for _, f := range o.Input.Fields {
		if _, present := in.Get(f.Name); present {
			schema = max(schema, f.Schema)
		}
	}
	return schema
}

// Newest returns the member of a logged input with the highest feature level, or nil if none
// requires a higher level than the command.
func (s *Shape) Newest(in canon.Value) (newest *Field) {
	for _, f := range s.Fields {
		if _, present := in.Get(f.Name); present && f.Since > 0 && (newest == nil || f.Since > newest.Since) {
			newest = f
		}
	}
	return newest
}

// PathValues returns the members of an input that are part of the URL path.
func PathValues(o *Operation, in canon.Value) canon.Value {
	return choose(o, in, func(f *Field) bool { return f.Path })
}

// Logged converts a caller's input to the form in the log: references are kept, secret members
// removed, prepared members added, and texts normalized. Members that a schema version added are
// omitted if null, so that the previous version suffices.
func Logged(o *Operation, in canon.Value, prepared any) (canon.Value, error) {
	out := choose(o, in, func(f *Field) bool { return !f.Secret && !f.Unlogged })
	v := reflect.ValueOf(prepared)
	hasPlaceholders := false
	for _, f := range o.Input.Fields {
		if given, ok := out.Get(f.Name); !f.Prepared && (!ok || !normalizes(o, f, given, v.FieldByIndex(f.index))) {
			continue
		}
		raw, err := Marshal(v.FieldByIndex(f.index).Interface())
		if err != nil {
			return in, err
		}
		value, bad := canon.Parse(raw)
		if bad != nil {
			return in, bad
		}
		if f.Schema == 0 || value.Kind != canon.Null {
			out = out.With(f.Name, value)
		}
		hasPlaceholders = hasPlaceholders || bytes.Contains(raw, []byte(placeholderEnd))
	}

	if hasPlaceholders {
		out = withReferences(o, in, out)
	}

	return out, nil
}

// normalizes reports whether decoding may have changed the value of a member.
func normalizes(o *Operation, f *Field, given canon.Value, decoded reflect.Value) bool {
	if o.spec.Normalize == nil && !f.compares() || given.Kind == canon.Null {
		return false
	}
	if given.Kind == canon.String && decoded.Kind() == reflect.String {
		return decoded.String() != given.Text
	}
	return !isReference(given)
}

// compares reports whether the field, or a part of it, is normalized before it is logged, like
// compared texts and times.
func (f *Field) compares() bool { return f.Compared || f.Shape.compares() }

func (s *Shape) compares() bool {
	return s.Format == "time" || slices.ContainsFunc(s.Fields, (*Field).compares) || s.Elem != nil && s.Elem.compares()
}

// choose returns the members whose field satisfies keep.
func choose(o *Operation, in canon.Value, keep func(*Field) bool) canon.Value {
	out := canon.Value{Kind: canon.Object, Members: make([]canon.Member, 0, len(in.Members))}
	for _, m := range in.Members {
		if f, ok := o.Input.Field(m.Name); ok && keep(f) {
			out.Members = append(out.Members, m)
		}
	}
	return out
}
