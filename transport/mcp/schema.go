package mcp

import "github.com/weir-store/weir/core/op"

// schema is the subset of JSON Schema that all common clients accept: no references, combinations or lists of types.
type schema struct {
	Type        string             `json:"type,omitempty"`
	Description string             `json:"description,omitempty"`
	Format      string             `json:"format,omitempty"`
	Enum        []string           `json:"enum,omitempty"`
	Minimum     int64              `json:"minimum,omitempty"`
	Maximum     int64              `json:"maximum,omitempty"`
	MinLength   int64              `json:"minLength,omitempty"`
	MaxLength   int64              `json:"maxLength,omitempty"`
	MaxItems    int64              `json:"maxItems,omitempty"`
	Items       *schema            `json:"items,omitempty"`
	Properties  map[string]*schema `json:"properties,omitzero"`
	Required    []string           `json:"required,omitempty"`
}

// objectSchema returns the schema of an input with the given members.
func objectSchema(fields []*op.Field) *schema {
	s := &schema{Type: "object", Properties: map[string]*schema{}}
	for _, f := range fields {
		if f.Prepared || f.Name == op.AllData {
			continue
		}
		s.Properties[f.Name] = fieldSchema(f)
		if f.Required {
			s.Required = append(s.Required, f.Name)
		}
	}
	return s
}

func fieldSchema(f *op.Field) *schema {
	s := &schema{}
	switch f.Form {
	case op.FormObject:
		s = objectSchema(f.Fields)
	case op.FormString:
		s.Type, s.Enum, s.MinLength, s.MaxLength = "string", f.Enum, f.Min, f.Max
		if f.Format == "time" {
			s.Format = "date-time"
		}
	case op.FormInteger:
		s.Type, s.Minimum, s.Maximum = "integer", f.Min, f.Max
	case op.FormBoolean:
		s.Type = "boolean"
	case op.FormArray:
		s.Type, s.MaxItems, s.Items = "array", f.Max, fieldSchema(&op.Field{Shape: f.Elem})
	case op.FormMap, op.FormJSON:
		s.Type = "object"
	case op.FormAny:
	}
	s.Description = f.Doc
	return s
}
