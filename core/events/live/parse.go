package live

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// MaxLists is the number of lists that one stream can have.
const MaxLists = 100

// parseLists parses the parameter lists, and checks that the caller may run them.
func parseLists(v *op.View, text string) ([]*list, error) {
	all, f := canon.Parse([]byte(text))
	if f != nil || all.Kind != canon.Array || len(all.Elems) == 0 {
		return nil, invalid(`must be a JSON array with the parameters of object.list, such as [{"type":"note"}]`)
	}

	if len(all.Elems) > MaxLists {
		return nil, invalid("has more than " + strconv.Itoa(MaxLists) + " entries; open a further stream")
	}

	lists := make([]*list, len(all.Elems))
	for i, parameters := range all.Elems {
		l, err := parseList(v, parameters)
		if f, ok := fault.Of(err); ok && (f.Status() == 400 || f.Status() == 422) {
			return nil, invalid(fmt.Sprintf("has an invalid entry at position %d: %s", i, f.Detail))
		}

		if err != nil {
			return nil, err
		}

		l.siblings = len(lists)
		lists[i] = l
	}

	return lists, nil
}

func parseList(v *op.View, parameters canon.Value) (*list, error) {
	count, counts := parameters.Get("count")
	if counts && count.Text != "exact" {
		return nil, fault.Invalid("/count", "must be exact; omit it for a list without a total")
	}

	parameters.Members = slices.DeleteFunc(parameters.Members, func(m canon.Member) bool { return m.Name == "count" })
	for i, m := range parameters.Members {
		field, known := objects.List.Input.Field(m.Name)
		if !known || m.Value.Kind != canon.String || field.Form == op.FormString {
			continue
		}

		if value, f := canon.Parse([]byte(m.Value.Text)); f == nil { // a number or a truth value, as a URL has it
			parameters.Members[i].Value = value
		}
	}

	decoded, f := op.Decode(objects.List.Operation, parameters)
	if f != nil {
		return nil, f
	}

	in, _ := decoded.(objects.ListInput)
	if in.Cursor != "" {
		return nil, fault.Invalid("/cursor", "cannot be followed; use offset")
	}

	l := &list{in: in, counts: counts}
	listing, err := l.view(v)
	if err != nil {
		return nil, err
	}

	if err := in.Check(listing); err != nil {
		return nil, err
	}

	_, err = in.Dependencies(listing)

	return l, err
}

func invalid(problem string) *fault.Fault {
	item := fault.Item{Parameter: "lists", Code: "invalid", Detail: problem}

	return fault.New(fault.ValidationFailed, "lists %s", problem).At(item)
}
