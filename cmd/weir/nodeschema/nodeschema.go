// Package nodeschema reads the fields of operations from the OpenAPI document of a node. A node can be newer than the
// command line, and then has fields that the catalog of this program lacks.
package nodeschema

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// Document is the OpenAPI document of a node. A nil Document has no operations.
type Document struct {
	Paths      map[string]map[string]*operation
	Components struct{ Schemas map[string]*schema }
}

type operation struct {
	OperationID string
	Parameters  []struct {
		Name, In string
		Schema   *schema
	}
	RequestBody message
	Responses   map[string]message
}

type message struct {
	Content struct {
		JSON struct{ Schema *schema } `json:"application/json"`
	}
}

type schema struct {
	Ref string `json:"$ref"`
	// Member is set for a body that is the value of one field, such as a patch.
	Member string `json:"x-member"`
	// Type is a name or a list of names, and AdditionalProperties a boolean or a schema.
	Type, AdditionalProperties json.RawMessage
	Properties                 map[string]*schema
	Items                      *schema
	AllOf, AnyOf               []*schema
}

// Parse reads a document.
func Parse(raw []byte) (*Document, error) {
	d := &Document{}
	if err := json.Unmarshal(raw, d); err != nil {
		return nil, fmt.Errorf("invalid OpenAPI document: %w", err)
	}
	return d, nil
}

// Shapes returns the input of an operation without its path, and the record that it returns or changes. The record has
// the fields of its output, and of the read with the same path. Both are empty if the node lacks the operation.
func (d *Document) Shapes(name string) (input, record *op.Shape) {
	if d == nil {
		return &op.Shape{}, &op.Shape{}
	}

	for _, methods := range d.Paths {
		for _, o := range methods {
			if o != nil && o.OperationID == name {
				return d.input(o), &op.Shape{Fields: slices.Concat(d.output(o), d.output(methods["get"]))}
			}
		}
	}
	return &op.Shape{}, &op.Shape{}
}

// scalars are the forms that a query can carry.
var scalars = []op.Form{op.FormString, op.FormInteger, op.FormBoolean}

func (d *Document) input(o *operation) *op.Shape {
	input := &op.Shape{}
	if body := o.RequestBody.Content.JSON.Schema; body != nil && body.Member == "" {
		input.Fields = d.shape(body, 0).Fields
	}

	for _, p := range o.Parameters {
		// session is an option of browsers, and not a field.
		if _, inBody := input.Field(p.Name); inBody || p.In != "query" || p.Name == wire.ParamSession {
			continue
		}

		if shape := d.shape(p.Schema, 0); slices.Contains(scalars, shape.Form) {
			input.Fields = append(input.Fields, &op.Field{Name: p.Name, Shape: shape, Query: true})
		}
	}
	return input
}

func (d *Document) output(o *operation) (fields []*op.Field) {
	if o == nil {
		return nil
	}

	for _, status := range slices.Sorted(maps.Keys(o.Responses)) {
		if strings.HasPrefix(status, "2") {
			fields = append(fields, d.shape(o.Responses[status].Content.JSON.Schema, 0).Row().Fields...)
		}
	}
	return fields
}

// maxDepth ends the conversion of a schema that refers to itself.
const maxDepth = 16

// shape converts a schema. It keeps only the structure, since the node checks the values.
func (d *Document) shape(s *schema, depth int) *op.Shape {
	depth++
	switch {
	case s == nil || depth > maxDepth:
		return &op.Shape{Form: op.FormAny}
	case s.Ref != "":
		return d.shape(d.Components.Schemas[path.Base(s.Ref)], depth)
	case len(s.AllOf) > 0: // a reference with a description
		return d.shape(s.AllOf[0], depth)
	case len(s.AnyOf) > 0: // a value or null
		shape := d.shape(s.AnyOf[0], depth)
		shape.Nullable = true
		return shape
	}

	hasType := func(name string) bool { return strings.Contains(string(s.Type), `"`+name+`"`) }
	shape := &op.Shape{Form: op.FormAny, Nullable: hasType("null")}
	var values *schema
	switch {
	case s.Properties != nil:
		shape.Form = op.FormObject
		for name, member := range s.Properties {
			shape.Fields = append(shape.Fields, &op.Field{Name: name, Shape: d.shape(member, depth)})
		}
	case s.Items != nil:
		shape.Form = op.FormArray
		shape.Elem = d.shape(s.Items, depth)
	case json.Unmarshal(s.AdditionalProperties, &values) == nil:
		shape.Form = op.FormMap
		shape.Elem = d.shape(values, depth)
	case hasType("string"):
		shape.Form = op.FormString
	case hasType("integer"):
		shape.Form = op.FormInteger
	case hasType("boolean"):
		shape.Form = op.FormBoolean
	}
	return shape
}
