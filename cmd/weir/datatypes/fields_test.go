package datatypes_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/cmd/weir/datatypes"
)

func TestFields(t *testing.T) {
	t.Parallel()

	got := datatypes.Fields([]byte(`{
		"$defs": {"time": {"type": "string", "format": "date-time"}},
		"properties": {
			"at": {"anyOf": [{"$ref": "#/$defs/time"}, {"type": "null"}]},
			"status": {"enum": ["open", null]},
			"count": {"type": "number"},
			"serial": {"type": "integer", "maximum": 1e30},
			"mixed": {"type": ["string", "integer"]},
			"tags": {"items": {"type": "string"}}
		},
		"allOf": [{"properties": {"count": {"type": "integer"}}, "required": ["any"]}],
		"oneOf": [{"properties": {"price": {"type": "integer"}}}, {"properties": {"price": {"const": 0.5}}}]
	}`))

	want := []datatypes.Field{
		{Name: "at", Type: "string", Format: "date-time"},
		{Name: "status", Type: "string"},
		{Name: "count", Type: "integer"},
		{Name: "serial", Type: "number"},
		{Name: "mixed"},
		{Name: "tags"},
		{Name: "price", Type: "number"},
		{Name: "any"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("Fields returned %+v, want %+v", got, want)
	}
}
