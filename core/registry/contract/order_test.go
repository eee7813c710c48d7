package contract_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

// setAndGet sets a schema in a new store, and returns the stored contract.
func setAndGet(t *testing.T, schema string) contract.ContractVersion {
	t.Helper()
	root := testkit.New(t).Admin()
	testkit.Do(t, root, contract.Set.Call, invoices(schema))

	return testkit.Do(t, root, contract.Get.Call, getInvoices)
}

func TestWrittenOrder(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, schema, order, fields string }{
		{"plain", `{"properties":{"title":{},"2":{},"a.b":true}}`, "data.title data.2 data.`a.b`", "title 2 a.b"},
		{"sorted", `{"properties":{"a":{},"b":{}}}`, "", "a b"},
		{"no properties", `true`, "", ""},
		{"reference", `{"$defs":{"a/b":{"properties":{"z":{},"y":{}}}},"$ref":"#/$defs/a~1b","properties":{"x":{}}}`, "data.z data.y data.x", "z y x"},
		{"parts", `{"properties":{"z":{}},"allOf":[{"properties":{"b":{},"z":{}}}]}`, "data.z data.b", "z b"},
		{"nested", `{"properties":{"lines":{"items":{"properties":{"z":{},"a":{}}}},"a":{}}}`, "data.lines data.a data.lines.z data.lines.a", "lines a"},
	} {
		stored := setAndGet(t, c.schema)

		order := stored.FieldOrder
		if !slices.Equal(order, strings.Fields(c.order)) {
			t.Errorf("%s: the order is %q, want %s", c.name, order, c.order)
		}
		if fields := stored.Fields(); !slices.Equal(fields, strings.Fields(c.fields)) {
			t.Errorf("%s: the fields are %q, want %s", c.name, fields, c.fields)
		}
	}
}

// The order is computed before the schema is refused, so the walk must end in a cycle too.
func TestWrittenOrderOfACycle(t *testing.T) {
	t.Parallel()
	const written = `{"$defs":{"n":{"allOf":[{"$ref":"#/$defs/n"}],"properties":{"b":{},"a":{}}}},"$ref":"#/$defs/n"}`
	answers(t, fault.ValidationFailed, testkit.New(t).Admin(), contract.Set.Call, invoices(written))

	canonical, f := canon.Canonical([]byte(written))
	if f != nil {
		t.Fatal(f)
	}

	for name, content := range map[string]contract.Content{
		"the written schema":                  {Schema: []byte(written)},
		"the canonical schema with its order": {Schema: canonical, FieldOrder: []string{"data.b", "data.a"}},
	} {
		if fields := content.Fields(); !slices.Equal(fields, []string{"b", "a"}) {
			t.Errorf("%s has the fields %q, want b a", name, fields)
		}
	}
}

func TestOrderOfARecursiveSchemaIsLimited(t *testing.T) {
	t.Parallel()
	var members []string
	for _, name := range "zyxwvutsrqponm" {
		members = append(members, `"`+string(name)+`":{"$ref":"#/$defs/n"}`)
	}

	schema := `{"$ref":"#/$defs/n","$defs":{"n":{"properties":{` + strings.Join(members, ",") + `}}}}`
	paths := setAndGet(t, schema).FieldOrder
	if len(paths) != 1000 || paths[len(members)-1] != "data.m" {
		t.Errorf("there are %d paths, beginning with %v", len(paths), paths[:len(members)])
	}
}

func TestAContractKeepsTheOrderOfItsFields(t *testing.T) {
	t.Parallel()
	root := testkit.At(t, feature.FieldOrder.Level()-1).Admin()
	set := func(schema string, order []string, version uint64, fields ...string) {
		t.Helper()
		in := invoices(`{"properties":{` + schema + `}}`)
		in.FieldOrder = order
		testkit.Do(t, root, contract.Set.Call, in)
		if got := testkit.Do(t, root, contract.Get.Call, getInvoices); got.Version != version || !slices.Equal(got.Fields(), fields) {
			t.Fatalf("%s: version %d has the fields %q, want version %d with %q", schema, got.Version, got.Fields(), version, fields)
		}
	}
	set(`"total":{},"due":{}`, nil, 1, "due", "total")
	testkit.Do(t, root, system.RaiseLevel.Call, system.RaiseLevelInput{Level: feature.FieldOrder.Level()})
	set(`"total":{},"due":{}`, nil, 1, "due", "total")
	set(`"total":{},"payer":{},"due":{}`, nil, 2, "total", "payer", "due")
	set(`"due":{},"payer":{},"total":{}`, nil, 2, "total", "payer", "due")
	set(`"due":{},"payer":{},"total":{}`, []string{"data.`payer`"}, 3, "payer", "due", "total")
	set(`"due":{},"payer":{},"total":{}`, []string{}, 4, "due", "payer", "total")

	for _, order := range [][]string{{"total"}, {"id"}, {"data.a", "data.a"}} {
		in := invoices(`{}`)
		in.FieldOrder = order
		answers(t, fault.ValidationFailed, root, contract.Set.Call, in)
	}
}
