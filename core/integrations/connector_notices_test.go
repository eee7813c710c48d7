package integrations_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestShareOutsideTheTerms(t *testing.T) {
	t.Parallel()
	a, b := connectedForOrders(t)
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

func TestApprovalKeepsTheOwnRestriction(t *testing.T) {
	t.Parallel()
	a, b := connectedForOrders(t)
	b.Send(b.Share("order", `{}`))
	settleTerms(b, connector.TermsInput{Send: []string{}, Limits: connector.Limits{ObjectsPerMinute: 5}, LeaseSeconds: 20})
	b.Compare()
	settleTerms(a, connector.TermsInput{Receive: []string{"order", "quote", "memo"}, LeaseSeconds: 90})
	shown := b.Connector().Proposal.Restriction.Local
	b.Approve()
	b.Settle()
	b.Compare()
	if len(a.Imports()) > 0 {
		t.Error("the withdrawn order was sent again")
	}
	x := agreed(t, b)
	if got := fmt.Sprint(x.Send, x.Limits.ObjectsPerMinute, x.LeaseSeconds); got != "[memo] 5 90" || fmt.Sprint(shown) != fmt.Sprint(&x) {
		t.Errorf("the terms are %s, and were shown as %v", got, shown)
	}
	settleTerms(b, connector.TermsInput{Send: []string{"order"}})
	b.Compare()
	if len(a.Imports()) != 1 {
		t.Error("the restriction cannot be lifted")
	}
}

func TestRestrictionReplacesAProposalThatWaitsForASecondPerson(t *testing.T) {
	t.Parallel()
	a, _ := connectedForOrders(t)
	testkit.Must(a, connector.SetPolicy.Call, connector.SetPolicyInput{ID: a.OrgID, SecondPerson: true})
	setTerms(a, connector.TermsInput{LeaseSeconds: 90})
	if p := setTerms(a, connector.TermsInput{Send: []string{}}).Proposal; p != nil {
		t.Errorf("a proposal to send %v remains", p.Send)
	}
}

func TestEachOutageIsReportedOnce(t *testing.T) {
	t.Parallel()
	a, b, _ := flowing(t)
	for outage := 1; outage <= 2; outage++ {
		advance(a, 61*time.Second)
		for range 2 {
			b.Store.System(connector.Renew.Operation, connector.RenewInput{Renewals: []connector.Renewal{{ID: b.ID, Expired: state.Time(b.Store.Now().UnixMicro())}}})
		}
		all := testkit.Must(b, events.List.Call, events.ListInput{Paging: op.Paging{Limit: 100}}).Items
		all = slices.DeleteFunc(all, func(e events.Event) bool { return e.Type != "connector.hidden" || e.TargetID != b.ID })
		if len(all) != outage {
			t.Fatalf("%d events after %d outages", len(all), outage)
		}
		b.Store.System(connector.Renew.Operation, b.Heartbeat())
	}
	b.View(func(v *op.View) {
		if _, reading := notifications.PositionOf(v); !reading {
			t.Error("no notification is due")
		}
	})
}
