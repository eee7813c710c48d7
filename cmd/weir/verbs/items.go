package verbs

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// gatherItems returns the objects of a file as one input if they are the items of op.Operation.Items, and unchanged otherwise.
func gatherItems(o *op.Operation, found []*record) []*record {
	list := o.Items
	if list == nil || len(found) == 0 || !slices.ContainsFunc(found[0].Members, func(m canon.Member) bool {
		_, ofItem := list.Elem.Field(m.Name)
		_, ofInput := o.Input.Field(m.Name)
		return ofItem && !ofInput
	}) {
		return found
	}
	items := canon.Value{Kind: canon.Array}
	for _, r := range found {
		items.Elems = append(items.Elems, r.Value)
	}
	whole := *found[0]
	whole.Value, whole.items = canon.Value{Kind: canon.Object}.With(list.Name, items), found
	return []*record{&whole}
}

// item returns the item of a record from gatherItems that contains a pointer, and the pointer within it.
func (r *record) item(pointer string) (item *record, rest string, ok bool) {
	parts := strings.SplitN(pointer, "/", 4)
	if len(parts) < 3 {
		return nil, "", false
	}
	i, err := strconv.Atoi(parts[2])
	if err != nil || i < 0 || i >= len(r.items) {
		return nil, "", false
	}
	return r.items[i], strings.TrimPrefix(pointer, strings.Join(parts[:3], "/")), true
}

// failWithItems makes a command fail if one of its items has failed.
func (v *verb) failWithItems() {
	v.command.Flags().Lookup("file").Usage += ". The file can also contain only the " + v.op.Items.Name
	v.check = func(c *cobra.Command, output op.JSON) error {
		if string(canon.Peek(output, "dry_run")) == "true" {
			c.PrintErrln("dry run: nothing was changed")
		}
		return failure.OfItems(v.op.Items.Name, output)
	}
}
