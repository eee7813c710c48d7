package exchange_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

func TestShareOutsideTheTerms(t *testing.T) {
	t.Parallel()
	a, b := connectors.ForOrders(t)
	deny(t, b, `{"action":"read","object_type":"quote"}`)
	ids := map[string]urn.ID{}
	for _, typ := range []string{"order", "memo", "quote", "zone"} {
		ids[typ] = b.Share(typ, `{}`)
		p := testkit.Must(b, tenancy.Project.Call, tenancy.ProjectInput{ID: b.Row().OutgoingScopeID(), ObjectID: ids[typ]})
		if warned := strings.Contains(fmt.Sprint(p.Warnings), "outside the terms"); warned != (typ == "memo" || typ == "zone") {
			t.Errorf("sharing the type %s warns %v", typ, p.Warnings)
		}
	}

	b.Send(ids["order"])
	const memo, zone, quote = "memo withheld type-not-allowed", "zone withheld type-not-allowed", "quote withheld denied-by-rule"
	for in, want := range map[exchange.TrafficInput][]string{
		{}:                               {memo, zone, "order applied "},
		{Outcome: exchange.Withheld}:     {zone, quote, memo},
		{ObjectID: string(ids["quote"])}: {quote},
		{Outcome: "applied"}:             {"order applied "},
		{Direction: exchange.Received}:   nil,
	} {
		for _, limit := range []int{1, 2, 50} {
			var got []string
			in.ID, in.Limit, in.Cursor = b.ID, limit, ""
			for more := true; more && len(got) < 9; {
				page := testkit.Must(b, exchange.Traffic.Call, in)
				for _, i := range page.Items {
					if urn.ID(i.ObjectID) == ids[i.Type] {
						got = append(got, i.Type+" "+i.Outcome+" "+i.Code)
					}
				}
				in.Cursor, more = string(page.NextCursor), page.HasMore
			}

			if !slices.Equal(got, want) {
				t.Errorf("%+v: got %q, want %q", in, got, want)
			}
		}
	}

	if got := traffic(a, exchange.TrafficInput{}); got != "r1" {
		t.Errorf("the traffic of the partner is %s", got)
	}
}
