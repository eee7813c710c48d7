// Package contract compares OpenAPI documents: it detects changes that break clients, and
// common mistakes.
package contract

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Document contains the parts of an OpenAPI document that are compared.
type Document struct {
	operations []*operation
	schemas    map[string]*schema
}

type operation struct {
	method, path string
	ID           string `json:"operationId"`
	Kind         string `json:"x-kind"`
	Security     *[]any
	Parameters   []parameter
	Body         *struct{ Content map[string]media } `json:"requestBody"`
	Responses    map[string]answer
}

type answer struct {
	Ref     string `json:"$ref"`
	Content map[string]media
	Headers map[string]any
}

type media struct{ Schema *schema }

type parameter struct {
	Name, In string
	Required bool
	Schema   *schema
}

type schema struct {
	MaxItems     *int   `json:"maxItems"`
	Ref          string `json:"$ref"`
	Type         types
	Items        *schema
	Properties   map[string]*schema
	Required     []string
	AllOf, AnyOf []*schema
	Pattern      string
	Enum         []any
}

// types is one type, or several separated by bars.
type types string

// UnmarshalJSON implements json.Unmarshaler.
func (t *types) UnmarshalJSON(b []byte) error {
	var several []string
	if json.Unmarshal(b, &several) == nil {
		*t = types(strings.Join(several, "|"))
		return nil
	}
	return json.Unmarshal(b, (*string)(t))
}

var methods = []string{"get", "head", "post", "put", "patch", "delete", "options"}

// last returns the name at the end of a reference.
func last(ref string) string { return ref[strings.LastIndex(ref, "/")+1:] }

// Read parses a document.
func Read(raw []byte) (*Document, error) {
	var d struct {
		OpenAPI    string
		Paths      map[string]map[string]json.RawMessage
		Components struct {
			Schemas   map[string]*schema
			Responses map[string]answer
		}
	}
	if err := json.Unmarshal(raw, &d); err != nil {
		return nil, fmt.Errorf("contract: %w", err)
	}
	if d.OpenAPI == "" {
		return nil, errors.New("contract: not an OpenAPI document in JSON")
	}
	out := &Document{schemas: d.Components.Schemas}
	for path, item := range d.Paths {
		for _, method := range methods {
			if item[method] == nil {
				continue
			}
			o := &operation{method: strings.ToUpper(method), path: path}
			if err := json.Unmarshal(item[method], o); err != nil {
				return nil, fmt.Errorf("contract: %s %s: %w", o.method, path, err)
			}
			for status, a := range o.Responses {
				if a.Ref != "" {
					o.Responses[status] = d.Components.Responses[last(a.Ref)]
				}
			}
			out.operations = append(out.operations, o)
		}
	}
	return out, nil
}
