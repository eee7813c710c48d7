// Package schema evaluates JSON Schemas for core/registry/contract.
package schema

import (
	"bytes"
	"errors"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/registry/contract"
)

// Validator implements contract.Validator.
type Validator struct{}

// New returns a Validator.
func New() *Validator { return &Validator{} }

func compile(s contract.Schema) (*jsonschema.Schema, *fault.Fault) {
	c := jsonschema.NewCompiler()
	c.UseLoader(nil)
	doc, _ := jsonschema.UnmarshalJSON(bytes.NewReader(s.Text))
	_ = c.AddResource("weir:///schema", doc)
	compiled, err := c.Compile("weir:///schema")
	if err != nil {
		return nil, fault.Invalid("/schema", "is not a valid JSON Schema")
	}
	return compiled, nil
}

// Compile implements contract.Validator.
func (*Validator) Compile(s contract.Schema) *fault.Fault {
	_, f := compile(s)
	return f
}

// Validate implements contract.Validator.
func (*Validator) Validate(s contract.Schema, data canon.Value, _ *contract.Budget) (items []fault.Item, _ *fault.Fault) {
	compiled, f := compile(s)
	if f != nil {
		return nil, f
	}
	doc, _ := jsonschema.UnmarshalJSON(bytes.NewReader(data.Append(nil)))
	var failed *jsonschema.ValidationError
	if errors.As(compiled.Validate(doc), &failed) {
		for _, e := range failed.Causes {
			pointer := strings.Join(append([]string{"/data"}, e.InstanceLocation...), "/")
			items = append(items, fault.Item{Pointer: pointer, Code: strings.Join(e.ErrorKind.KeywordPath(), "/"), Detail: "is invalid"})
		}
	}
	return items, nil
}
