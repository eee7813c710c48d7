package verbs

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// itemList returns the list of an operation whose items fail separately; nil for other operations.
func itemList(o *op.Operation) *op.Field {
	for _, f := range o.Input.Fields {
		if o.SeparateItems && f.Required && f.Form == op.FormArray {
			return f
		}
	}
	return nil
}

// gatherItems returns the objects of a file as one input if they are the items of an itemList, and unchanged otherwise.
func gatherItems(o *op.Operation, found []*record) []*record {
	list := itemList(o)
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

// checkItems returns the errors of the failed items in the output of a command as one fault, with the code of the first.
func (v *verb) checkItems(c *cobra.Command, output op.JSON) error {
	var out struct {
		Items []struct {
			Error *op.ItemError `json:"error"`
		} `json:"items"`
		DryRun bool `json:"dry_run"`
	}
	if err := json.Unmarshal(output, &out); err != nil {
		return fmt.Errorf("the response has no results: %w", err)
	}
	if out.DryRun {
		c.PrintErrln("dry run: nothing was changed")
	}
	list, failed, all := itemList(v.op).Name, 0, &fault.Fault{}
	for i, item := range out.Items {
		e, at := item.Error, "/"+list+"/"+strconv.Itoa(i)
		if e == nil {
			continue
		}
		if failed++; failed == 1 {
			all.Code = fault.Code(e.Code)
		}
		if len(e.Errors) == 0 {
			all.Items = append(all.Items, fault.Item{Pointer: at, Detail: e.Detail})
		}
		for _, p := range e.Errors {
			all.Items = append(all.Items, fault.Item{Pointer: at + p.Pointer, Detail: p.Detail})
		}
	}
	if failed == 0 {
		return nil
	}
	all.Detail = fmt.Sprintf("%d of %d %s failed", failed, len(out.Items), list)
	return all
}
