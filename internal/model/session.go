package model

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// session makes the calls of one command.
type session struct {
	ctx    context.Context
	runner op.Runner
	// requestID is the ID of all its calls; empty for a new one each.
	requestID string
}

// step is one operation of a change.
type step struct {
	operation *op.Operation
	input     object
}

func (s session) call(o *op.Operation, input object) (object, error) {
	return s.run(&op.Call{Op: o.Name, Operation: o}, input)
}

// run makes a call with an input, or a batch without one.
func (s session) run(call *op.Call, input object) (output object, err error) {
	call.RequestID = s.requestID
	if call.Items == nil {
		if call.Input, err = op.Marshal(merged(input)); err != nil {
			return nil, err
		}
	}

	reply, err := s.runner.Run(s.ctx, call)
	if err != nil || len(reply.Output) == 0 {
		return nil, err
	}

	if err := decode(reply.Output, &output); err != nil {
		return nil, fmt.Errorf("read the response: %w", err)
	}

	return output, nil
}

// batch runs steps atomically, and returns their outputs.
func (s session) batch(steps []step) ([]any, error) {
	call := &op.Call{}
	for _, x := range steps {
		input, err := op.Marshal(x.input)
		if err != nil {
			return nil, err
		}

		call.Items = append(call.Items, op.Item{Op: x.operation.Name, Input: input})
	}

	output, err := s.run(call, nil)

	return asList(output["results"]), err
}

// pages calls visit with each page of a list.
func (s session) pages(o *op.Operation, input object, visit func(page object)) error {
	for {
		page, err := s.call(o, input)
		if err != nil {
			return err
		}

		visit(page)

		cursor := asText(page["next_cursor"])
		if cursor == "" {
			return nil
		}

		input = merged(input, object{"cursor": cursor})
	}
}

// list returns the items of all pages of a list.
func (s session) list(o *op.Operation, input object) (items []object, err error) {
	if _, paged := o.Input.Field("limit"); paged {
		input = merged(input, object{"limit": op.MaxLimit})
	}

	err = s.pages(o, input, func(page object) {
		for _, item := range asList(page["items"]) {
			items = append(items, asObject(item))
		}
	})

	return items, err
}

func hasCode(err error, code fault.Code) bool {
	f, ok := fault.Of(err)

	return ok && f.Code == code
}
