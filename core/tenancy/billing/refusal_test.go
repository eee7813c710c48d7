package billing_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestCallsWithoutEffect(t *testing.T) { tenants.Run(t, "testdata/refusals.txt") }

func TestListsTakeOnlyTheirOwnCursors(t *testing.T) {
	t.Parallel()
	owner := stage.New(t).Principal(ann)
	id := testkit.Do(t, owner, org.Create.Call, org.CreateInput{}).Org.ID

	for _, name := range []string{"invoice.list", "subscription.list", "usage.get"} {
		testkit.Refused(t, fault.InvalidCursor, owner, name, `{"id":%q,"cursor":"nonsense"}`, id)
	}
}

func TestUnchangedTermsAreNotReverted(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(`
		host plan.set {"name":"pro","currency":"EUR"}
		host subscription.set {"id":"$org","plan":"pro"}`)
	now := s.Solo.Engine.Published()

	s.ExpectNothingToRevert("host", billing.EntityPlan, "pro", now)
	s.ExpectNothingToRevert("host", billing.EntitySubscription, urn.ID(s.Names["org"]), now)
}

func TestMonthWithoutASubscriptionHasNoInvoiceAtLevel11(t *testing.T) {
	t.Parallel()
	w := billingWorldOver(t, testkit.At(t, 11))

	w.refused(fault.NotFound, w.host, "invoice.get", `{"id":$org,"month":"current"}`)
}

func TestPartsOfASumStayBelow2To53(t *testing.T) {
	t.Parallel()

	type event struct {
		amount int64
		day    string
	}

	// Each last event keeps the total of all sums in range. January has a final invoice.
	for name, events := range map[string][]event{
		"the use of a limit": {{maxSafe, "02-10"}, {-maxSafe, "02-11"}, {maxSafe, "02-11"}, {-5, "02-10"}, {1, "02-11"}},
		"the quantity":       {{maxSafe, "02-10"}, {-maxSafe, "02-20"}, {5, "01-31"}, {1, "02-11"}, {-1, "02-20"}},
		"the adjustments":    {{3 - maxSafe, "02-10"}, {10, "02-10"}, {-11, "02-10"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newBillingWorld(t)
			w.plan("pro", `"prices":[{"amount":100}]`)
			w.subscribe("pro")
			w.advance("2026-02-20")

			for i, e := range events {
				want := billing.Recorded
				if i == len(events)-1 {
					want = "limit-exceeded /amount"
				}

				if got := w.record(usageEventAt("a", e.amount, i, "2026-"+e.day+"T00:00:00Z")); got[0] != want {
					t.Errorf("event %d with the amount %d: got %s, want %s", i, e.amount, got[0], want)
				}
			}
		})
	}
}

func TestProratedMonthHasAtMost500Prices(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)

	names := []string{"even", "odd"}
	for _, name := range names {
		w.plan(name, `"prorate":true,"prices":[`+strings.Repeat(`{"amount":1},`, 49)+`{"amount":1}]`)
	}

	for i := range 10 {
		w.subscribe(names[i%2])
	}

	w.refused(fault.LimitExceeded, w.host, "subscription.set", `{"id":$org,"plan":"even"}`)
}

func TestFutureMonthHasNoInvoiceAtLevel11(t *testing.T) {
	t.Parallel()
	w := billingWorldOver(t, testkit.At(t, 11))
	w.plan("pro", `"prices":[{"amount":100}]`)
	w.subscribe("pro")

	w.must(w.host, "invoice.get", `{"id":$org,"month":"2026-01"}`)
	w.refused(fault.NotFound, w.host, "invoice.get", `{"id":$org,"month":"2026-02"}`)
}
