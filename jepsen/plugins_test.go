package jepsen_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/plugins"
	"github.com/weir-store/weir/jepsen/workload"
)

// No case has more receipts than orders, so counts alone detect none of the violations.
func TestPluginsMatchReceiptsWithOrders(t *testing.T) {
	t.Parallel()
	created := func(typ string, id, parent urn.ID) chain.Entry {
		return chain.Entry{ID: "entry-" + id, Outcome: chain.OK, Action: "create", Entity: op.EntityObject, TargetType: typ, TargetID: id, ParentTraceID: parent}
	}
	orders := []chain.Entry{created("order", "a", ""), created("order", "b", "")}
	first, second := created("receipt", "x", "entry-a"), created("receipt", "y", "entry-a")
	denied := second
	denied.Outcome = chain.Denied
	for name, row := range map[string]struct {
		receipts []chain.Entry
		want     []string
	}{
		"one receipt for each order":        {receipts: []chain.Entry{first, created("receipt", "y", "entry-b")}},
		"a receipt that is still missing":   {receipts: []chain.Entry{first}},
		"a second receipt that was denied":  {receipts: []chain.Entry{first, denied}},
		"a duplicate and a missing receipt": {[]chain.Entry{first, second}, []string{"the order a has 2 receipts: [x y]"}},
		"a receipt without an order":        {[]chain.Entry{first, created("receipt", "y", "")}, []string{"no order has caused the receipts [y]"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var w plugins.Workload
			if err := w.Prepare(t.Context(), &workload.Cluster{}); err != nil {
				t.Fatal(err)
			}
			trail := &history.Trail{ByRequest: map[string][]chain.Entry{"orders": orders, "receipts": row.receipts}}
			got, err := w.Judge(t.Context(), &workload.End{Trail: trail, Broken: true}) // with Broken, it makes no calls
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(row.want, got.Wrong); diff != "" || got.Violated() != (row.want != nil) {
				t.Errorf("the verdict is %s; violations (-want +got):\n%s", got.Verdict, diff)
			}
		})
	}
}
