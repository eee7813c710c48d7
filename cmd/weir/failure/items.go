package failure

import (
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// OfItems returns the failed items in the output of a command as one fault, with the code of the first. list is their member in the input.
func OfItems(list string, output op.JSON) error {
	var out struct {
		Items []struct {
			Error *op.ItemError `json:"error"`
		} `json:"items"`
	}
	if err := json.Unmarshal(output, &out); err != nil {
		return fmt.Errorf("the response has no results: %w", err)
	}
	failed, all := 0, &fault.Fault{}
	for i, item := range out.Items {
		e, at := item.Error, "/"+list+"/"+strconv.Itoa(i)
		if e == nil {
			continue
		}
		failed++
		if failed == 1 {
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
