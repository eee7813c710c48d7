package userdata

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// input has the members of the input of a query.
type input map[string]any

// refusals are the codes with which a query refuses to show a record.
var refusals = []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InsufficientScope, fault.StepUpRequired, fault.Erased}

// ask returns the output of a query as the caller would get it, or nil if the query refuses the caller.
func ask(v *op.View, name string, members input) (op.JSON, error) {
	o, in, err := decode(v, name, members)
	if err != nil || !op.Authorize(o, *v, in).Allowed {
		return nil, err
	}
	out, err := o.Answer(v, in)
	if f, ok := fault.Of(err); ok && slices.Contains(refusals, f.Code) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if w, ok := out.(webhook.Webhook); ok { // many receivers have their credential in the path or the query
		w.URL = webhook.Origin(w.URL)
		out = w
	}
	data, err := op.Marshal(out)
	if err != nil {
		return nil, err
	}
	return op.Unseal(o, data, v.Sealer.Unseal)
}

// decode returns a query and its typed input.
func decode(v *op.View, name string, members input) (*op.Operation, any, error) {
	o, ok := v.Catalog.Lookup(name)
	if !ok {
		return nil, nil, fmt.Errorf("userdata: there is no query %s", name)
	}
	encoded, err := op.Marshal(members)
	if err != nil {
		return nil, nil, err
	}
	parsed, f := op.ParseInput(encoded)
	if f != nil {
		return nil, nil, fmt.Errorf("userdata: the input of %s: %s", name, f.Detail)
	}
	in, f := op.Decode(o, parsed)
	if f != nil {
		return nil, nil, fmt.Errorf("userdata: the input of %s: %s", name, f.Detail)
	}
	return o, in, nil
}

// get adds the output of a query as one record, and reports whether the caller may run it.
func (p *page) get(v *op.View, kind, name string, members input) (allowed bool, _ error) {
	data, err := ask(v, name, members)
	if data != nil {
		p.add(kind, data)
	}
	return data != nil, err
}

// list adds the next items of a list, and reports whether the caller may run it. At its end the cursor of the position is empty.
func (p *page) list(kind, name string, members input) (allowed bool, _ error) {
	members["limit"], members["cursor"] = p.limit-p.examined, p.at.Cursor
	data, err := ask(p.then, name, members)
	if data == nil {
		p.at.Cursor = ""
		return false, err
	}
	var listed op.Page[op.JSON]
	if err := op.Unmarshal(data, &listed); err != nil {
		return false, err
	}
	for _, item := range listed.Items {
		p.add(kind, item)
	}
	p.at.Cursor = string(listed.NextCursor)
	return true, nil
}
