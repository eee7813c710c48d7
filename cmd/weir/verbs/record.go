package verbs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/document"
	"github.com/weir-store/weir/transport/wire"
)

// record is an object in a file that is the input of one call.
type record struct {
	canon.Value
	file string
	// from is nil for a template.
	from *document.Document
	// at is the position in the document.
	at string
	// items are the objects in the file that gatherItems has made one list.
	items []*record
	// unsent are the members that setAsideNames has withheld.
	unsent []canon.Member
}

// place returns the file and line of a value, or its pointer in a template.
func (r *record) place(pointer string) string {
	if r.from == nil {
		return fmt.Sprintf("%s (%.200s)", r.file, output.Clean(pointer))
	}
	if item, rest, ok := r.item(pointer); ok {
		return item.place(rest)
	}
	return r.file + ":" + strconv.Itoa(r.from.Line(r.at+pointer))
}

// readRecords returns the objects in a file for an operation. Lists, also in the form in which the
// store returns them, contain one for each item.
func readRecords(o *op.Operation, listName string, stdin io.Reader, name string) ([]*record, error) {
	raw, err := ReadFile(stdin, name)
	if err != nil { // without the name, which may be the rest of a secret that begins with -f
		problem := "can't be read: " + cmp.Or(errors.Unwrap(err), err).Error()
		return nil, &failure.UsageError{Key: "--file", Problem: problem, Fix: "name a JSON or YAML file, or - for the standard input"}
	}
	if name == "-" {
		name = "standard input"
	}
	documents, err := document.Parse(name, raw)
	if err != nil {
		return nil, &failure.UsageError{Key: name, Problem: err.Error()}
	}

	var found []*record
	for _, d := range documents {
		r := &record{Value: d.Value, file: name, from: d}
		list := r.Value
		if items, ok := r.Get(listName); ok && items.Kind == canon.Array {
			if _, known := o.Input.Field(listName); !known {
				list = items
				r.at = "/" + listName
			}
		}
		if list.Kind != canon.Array {
			found = append(found, r)
			continue
		}
		for i, e := range list.Elems {
			found = append(found, &record{Value: e, file: name, from: d, at: r.at + "/" + strconv.Itoa(i)})
		}
	}
	if found = gatherItems(o, found); len(found) == 0 || len(found) > wire.MaxBatch {
		return nil, &failure.UsageError{Key: name, Problem: fmt.Sprintf("contains %d objects", len(found)), Fix: fmt.Sprintf("write 1 to %d, which take effect together", wire.MaxBatch)}
	}
	return found, nil
}

// member returns a member for a field of the input. Outputs contain null for absent values.
func (r *record) member(f *op.Field) (canon.Value, bool) {
	if r == nil {
		return canon.Value{}, false
	}
	v, ok := r.Get(f.Name)
	return v, ok && (v.Kind != canon.Null || f.Patch || f.Nullable || (f.Required && f.Form == op.FormAny))
}

// encode returns the value of a member as JSON. An Ordered member keeps the order of the file.
func (r *record) encode(f *op.Field, value canon.Value) []byte {
	var members map[string]json.RawMessage
	if f.Ordered && r.from != nil && r.at == "" && json.Unmarshal(r.from.Text, &members) == nil {
		return members[f.Name]
	}
	return value.Append(nil)
}

// differs reports whether an argument and the file name different entities.
func (r *record) differs(f *op.Field, argument string) bool {
	v, ok := r.member(f)
	return ok && v.Kind == canon.String && v.Text != argument && len(f.Prefixes) > 0 &&
		urn.IsValid(urn.ID(argument), f.Prefixes...) && urn.IsValid(urn.ID(v.Text), f.Prefixes...)
}

// takesFile reports whether the input of an operation can come from a file, as it can for every command
// with a body.
func takesFile(o *op.Operation) bool {
	return o.Kind == op.KindCommand && o.Intake == nil && slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool { return !f.Path && !f.Query && !f.Prepared })
}

// records returns the objects in the file of the flag --file.
func (v *verb) records(c *cobra.Command) ([]*record, error) {
	if v.file == "" {
		return nil, nil
	}

	found, err := readRecords(v.op, v.listName(), c.InOrStdin(), v.file)
	if err != nil {
		return nil, err
	}

	for _, r := range found {
		v.setAsideNames(r)
		v.dropVoidVersion(r)
		v.unpackQuotas(r)
		v.warnOfLostSecret(r)
	}

	return found, v.checkMembers(found...)
}

// lines returns a function that returns the file and line of a value in the input. It returns nothing
// for values that do not come from a file or a template.
func (v *verb) lines(records []*record) func(pointer string) string {
	return func(pointer string) string {
		r := first(records)
		if i, rest, ok := inBatch(pointer); ok && i < len(records) {
			r, pointer = records[i], rest
		}
		line := v.line(r, pointer)
		if f, ok := v.op.Input.Field(topName(pointer)); ok && line != "" && !v.fromTemplate(r, pointer) && f.Form == op.FormArray && f.Elem.Form == op.FormObject {
			line += " (" + pointer + ")" // a line can have several items
		}
		return line
	}
}

func (v *verb) line(r *record, pointer string) string {
	if pointer != "" && v.fromTemplate(r, pointer) {
		return v.base.place(pointer)
	}
	given := func(in *input) bool { return in.field.Name == topName(pointer) && (in.json != nil || in.cleared) }
	if r == nil || slices.ContainsFunc(v.inputs, given) {
		return ""
	}
	return r.place(pointer)
}

// topName returns the first name in a JSON pointer.
func topName(pointer string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(pointer, "/"), "/")
	return name
}

// inBatch splits a pointer into the body of a batch.
func inBatch(pointer string) (index int, rest string, ok bool) {
	parts := strings.SplitN(pointer, "/", 5)
	if len(parts) < 4 || parts[1] != "operations" || parts[3] != "input" {
		return 0, "", false
	}
	index, err := strconv.Atoi(parts[2])
	if len(parts) == 5 {
		rest = "/" + parts[4]
	}
	return index, rest, err == nil && index >= 0
}

// first returns the only record, or nil if there is no file.
func first(records []*record) *record {
	if len(records) == 0 {
		return nil
	}
	return records[0]
}

// inRecord adds the position of a record to an error about it.
func inRecord(r *record, err error) error {
	if usage, ok := errors.AsType[*failure.UsageError](err); ok && !strings.HasPrefix(usage.Key, r.file) {
		usage.Key = r.place("") + ": " + usage.Key
	}
	return err
}
