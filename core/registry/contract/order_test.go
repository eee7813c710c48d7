package contract

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
)

func TestWrittenOrder(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, schema, order, fields string }{
		{"plain", `{"properties":{"title":{},"2":{},"a.b":true}}`, "data.title data.2 data.`a.b`", "title 2 a.b"},
		{"sorted", `{"properties":{"a":{},"b":{}}}`, "", "a b"},
		{"no properties", `true`, "", ""},
		{"reference", `{"$defs":{"a/b":{"properties":{"z":{},"y":{}}}},"$ref":"#/$defs/a~1b","properties":{"x":{}}}`, "data.z data.y data.x", "z y x"},
		{"parts", `{"properties":{"z":{}},"allOf":[{"properties":{"b":{},"z":{}}}]}`, "data.z data.b", "z b"},
		{"nested", `{"properties":{"lines":{"items":{"properties":{"z":{},"a":{}}}},"a":{}}}`, "data.lines data.a data.lines.z data.lines.a", "lines a"},
		{"cycle", `{"$defs":{"n":{"allOf":[{"$ref":"#/$defs/n"}],"properties":{"b":{},"a":{}}}},"$ref":"#/$defs/n"}`, "data.b data.a", "b a"},
	} {
		schema, f := canon.Canonical([]byte(c.schema))
		if f != nil {
			t.Fatal(f)
		}
		order := writtenOrder([]byte(`{"schema":`+c.schema+`}`), schema)
		if !slices.Equal(order, strings.Fields(c.order)) {
			t.Errorf("%s: the order is %q, want %s", c.name, order, c.order)
		}
		if fields := (Content{Schema: schema, FieldOrder: order}).Fields(); !slices.Equal(fields, strings.Fields(c.fields)) {
			t.Errorf("%s: the fields are %q, want %s", c.name, fields, c.fields)
		}
	}
}

func TestOrderOfARecursiveSchemaIsLimited(t *testing.T) {
	t.Parallel()
	var members []string
	for _, name := range "zyxwvutsrqponm" {
		members = append(members, `"`+string(name)+`":{"$ref":"#/$defs/n"}`)
	}
	paths := describedPaths(parseWritten([]byte(`{"$ref":"#/$defs/n","$defs":{"n":{"properties":{` + strings.Join(members, ",") + `}}}}`)))
	if len(paths) != maxOrdered || paths[len(members)-1].String() != "data.m" {
		t.Errorf("there are %d paths, beginning with %v", len(paths), paths[:len(members)])
	}
}
