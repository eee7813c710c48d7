package connector_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

func TestApprovalKeepsTheOwnRestriction(t *testing.T) {
	t.Parallel()
	a, b := connectors.ForOrders(t)
	b.Send(b.Share("order", `{}`))
	connectors.SettleTerms(b, connector.TermsInput{Send: []string{}, Limits: connector.Limits{ObjectsPerMinute: 5}, LeaseSeconds: 20})
	b.Compare()
	connectors.SettleTerms(a, connector.TermsInput{Receive: []string{"order", "quote", "memo"}, LeaseSeconds: 90})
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

	connectors.SettleTerms(b, connector.TermsInput{Send: []string{"order"}})
	b.Compare()
	if len(a.Imports()) != 1 {
		t.Error("the restriction cannot be lifted")
	}
}

func TestRestrictionReplacesAProposalThatWaitsForASecondPerson(t *testing.T) {
	t.Parallel()
	a, _ := connectors.ForOrders(t)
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
