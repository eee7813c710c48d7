package objects_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

func TestAContractKeepsTheOrderOfItsFields(t *testing.T) {
	t.Parallel()
	root := testkit.At(t, contract.SinceFieldOrder-1).Admin()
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
	testkit.Do(t, root, system.RaiseLevel.Call, system.RaiseLevelInput{Level: contract.SinceFieldOrder})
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
