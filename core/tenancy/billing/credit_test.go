package billing_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/tests/testkit"
)

const creditPlan = `"prices":[{"amount":300},{"metric":"emails","included":100,"amount":2}],
	"limits":[{"metric":"emails","window":"month","limit":1000},{"metric":"emails","window":"day","limit":1000}]`

// chargeJanuary makes the final invoice of January charge 900 of 1,000 e-mails.
func (w *billingWorld) chargeJanuary() {
	w.t.Helper()
	w.plan("pro", creditPlan)
	w.subscribe("pro")
	w.use("emails", 1000)
	w.advance("2026-02-05")
}

// hasRoomFor checks that the limits of e-mails allow exactly an amount.
func (w *billingWorld) hasRoomFor(amount int) {
	w.t.Helper()
	const check = `{"id":$org,"enforce":true,"dry_run":true,"events":[{"metric":"emails","key":"room","amount":%d}]}`
	w.must(w.host, "usage.record", check, amount)
	w.refused(fault.QuotaExceeded, w.host, "usage.record", check, amount+1)
}

func TestCreditIsCarriedForwardAndWidensNoLimit(t *testing.T) {
	t.Parallel()
	for name, correction := range map[string]string{
		"with at":    usageEventAt("emails", -500, "correction", "2026-01-20T00:00:00Z"),
		"without at": usageEvent("emails", -500, "correction"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newBillingWorld(t)
			w.chargeJanuary()
			w.use("emails", 40)
			w.equal(w.record(correction, correction), "[recorded duplicate]")
			w.hasRoomFor(960)
			w.plan("small", `"prices":[{"amount":250},{"metric":"emails","amount":9}]`)
			w.advance("2026-03-02")
			w.subscribe("small")
			w.equal(w.lines("2026-02"), "charge pro 1=300, charge pro emails 40=0, adjustment pro emails -500=-1000, carried_forward 1=700")
			w.equal(w.lines("2026-03"), "charge small 1=250, charge small emails 0=0, previous_balance 1=-700, carried_forward 1=450")
			w.cancel()
			w.advance("2026-07-10")
			w.equal(w.invoice("2026-03").Credit, 450)
			w.subscribe("pro")
			w.advance("2026-09-10")
			w.equal(w.invoices(), "[2026-09 draft pro 300 2026-08 final pro 150 2026-07 final pro 0 2026-03 final small 0 2026-02 final pro 0 2026-01 final pro 2100]")
			w.Verify()
		})
	}
}

func TestCreditIsAtMostWhatWasCharged(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.chargeJanuary()
	w.cancel()
	w.useAt("emails", -600, "2026-01-31T00:00:00")
	w.advance("2026-03-05")
	w.useAt("emails", -5000, "2026-01-31T00:00:00")
	w.use("emails", -5000)
	w.equal(w.lines("2026-03"), "adjustment pro emails -400=-600, previous_balance 1=-900, carried_forward 1=1500")
	w.advance("2026-04-05")
	w.use("emails", -1)
	w.equal(w.invoices(), "[2026-03 final  0 2026-02 final pro 0 2026-01 final pro 2100]")
}

func TestCorrectionReachesAMonthThatIsStillADraft(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", creditPlan)
	w.subscribe("pro")
	w.use("emails", 1000)
	w.advance("2026-02-02")
	w.use("emails", -100)
	const want = "charge pro 1=300, charge pro emails 0=0, adjustment pro emails -100=-200"
	w.equal(w.lines("current"), want)
	w.advance("2026-03-05")
	w.equal(w.lines("2026-02"), want)
}

func TestCorrectionOfTheOpenMonthFreesItsLimit(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("default", `"limits":[{"metric":"emails","window":"month","limit":150},{"metric":"emails","window":"day","limit":100}]`)
	w.use("emails", -70) // there is nothing to correct
	w.hasRoomFor(100)
	w.use("emails", 100)
	w.advance("2026-01-02")
	w.use("emails", -20)
	w.hasRoomFor(70)
	w.use("emails", -80)
	w.hasRoomFor(100)
	w.advance("2026-02-10")
	w.useAt("emails", 5, "2026-01-31T00:00:00")
	w.equal([]any{w.usage("month"), w.invoices()}, "[[emails 2026-01-01=-65/5] []]")
}

func TestCreditKeepsItsCurrency(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.chargeJanuary()
	w.must(w.host, "plan.set", `{"name":"us","currency":"USD","prices":[{"amount":500}]}`)
	w.subscribe("us")
	w.equal(w.record(usageEventAt("emails", 5, "late", "2026-01-31T00:00:00Z")), "[validation-failed /at]")
	w.useAt("emails", -100, "2026-01-31T00:00:00")
	w.advance("2026-04-02")
	w.subscribe("pro")
	w.equal(w.lines("2026-02"), "charge us 1=500, adjustment pro emails -100=-200 EUR, carried_forward 1=200 EUR")
	w.equal(w.lines("2026-03"), "charge us 1=500, previous_balance 1=-200 EUR, carried_forward 1=200 EUR")
	w.equal(w.lines("2026-04"), "charge pro 1=300, charge pro emails 0=0, previous_balance 1=-200")
}

func TestLateEventIsBilled(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.chargeJanuary()
	w.useAt("emails", 1500, "2026-01-31T00:00:00")
	w.equal(w.lines("current"), "charge pro 1=300, charge pro emails 1500=2800")
	w.plan("free", `"prices":[]`)
	w.subscribe("free")
	w.equal(w.lines("current"), "adjustment pro emails 1500=3000")
}

func TestLateEventUsesTheCurrentLimitWithoutProration(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.chargeJanuary()
	w.refused(fault.QuotaExceeded, w.host, "usage.record", enforced, usageEventAt("emails", 1001, "late", "2026-01-31T00:00:00Z"))
	w.use("emails", 100)
	w.useAt("emails", 300, "2026-01-31T00:00:00")
	w.hasRoomFor(600)
	w.useAt("emails", -700, "2026-01-31T00:00:00") // frees only what the late event has used
	w.hasRoomFor(900)

	w.org = w.newOrg(w.owner)
	w.plan("days", `"prorate":true,`+creditPlan)
	w.subscribe("days")
	w.advance("2026-03-05")
	w.must(w.host, "usage.record", enforced, usageEventAt("emails", 1001, "late", "2026-02-20T00:00:00Z"))
	w.hasRoomFor(1000)
}

func TestCorrectionOfALateEventReturnsWhatItCost(t *testing.T) {
	t.Parallel()
	for _, day := range []string{"2026-03-02", "2026-03-05"} { // February is a draft, and final
		w := newBillingWorld(t)
		w.chargeJanuary()
		w.plan("dear", `"prices":[{"metric":"emails","amount":9}]`)
		w.subscribe("dear")
		w.use("emails", 40)
		w.useAt("emails", 2000, "2026-01-31T00:00:00")
		w.advance(day)
		w.useAt("emails", -2010, "2026-01-31T00:00:00")
		w.equal(w.lines("2026-02"), "charge dear emails 2040=18360")
		w.equal(w.lines("2026-03"), "charge dear emails 0=0, adjustment pro emails -10=-20, adjustment dear emails -2000=-18000, carried_forward 1=18020")
	}
}

// chargeTwoPeriods makes the final invoice of January charge 100 e-mails from the 10th on, and 1,000 from the 15th until the 20th.
func (w *billingWorld) chargeTwoPeriods() {
	w.t.Helper()
	w.plan("a", `"prorate":true,"prices":[{"metric":"emails","amount":2}]`)
	w.plan("b", `"prorate":true,"prices":[{"metric":"emails","amount":3}]`)
	w.advance("2026-01-10")
	w.subscribe("a")
	w.use("emails", 100)
	w.advance("2026-01-15")
	w.subscribe("b")
	w.use("emails", 1000)
	w.advance("2026-01-20")
	w.cancel()
	w.advance("2026-02-05")
}

func TestCorrectionReachesAllPeriodsOfItsMonth(t *testing.T) {
	t.Parallel()
	for day, want := range map[string]string{
		"05": "adjustment a emails -100=-200, adjustment b emails -400=-1200, carried_forward 1=1400",
		"12": "adjustment a emails -100=-200, adjustment b emails -400=-1200, carried_forward 1=1400",
		"16": "adjustment b emails -500=-1500, carried_forward 1=1500",
		"31": "adjustment b emails -500=-1500, carried_forward 1=1500",
	} {
		t.Run(day, func(t *testing.T) {
			t.Parallel()
			w := newBillingWorld(t)
			w.chargeTwoPeriods()
			w.useAt("emails", -500, "2026-01-"+day+"T00:00:00")
			w.equal(w.lines("current"), want)
		})
	}
}

func TestLateEventsOfOneCallCountLikeSeparateOnes(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.chargeTwoPeriods()
	const free = "2026-01-25T00:00:00Z"
	w.equal(w.record(usageEventAt("emails", 70, 1, free), usageEventAt("emails", -70, 2, free), usageEventAt("emails", 5, 3, free)), "[recorded recorded recorded]")
	w.equal(w.invoices(), "[2026-01 final b 3200]")
	w.equal(w.record(usageEventAt("emails", -5, 4, free), usageEventAt("emails", -5, 5, free)), "[recorded recorded]")
	w.equal(w.lines("current"), "adjustment b emails -5=-15, carried_forward 1=15")
}

func TestFullCallOfCorrectionsFitsItsBudget(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", `"prorate":true,"prices":[{"metric":"emails","amount":2}]`)
	w.subscribe("pro")
	w.advance("2026-01-05")
	w.cancel()
	w.advance("2026-01-31")
	var hourly, corrections []string
	for hour := range 500 {
		at := testkit.Start.AddDate(0, 0, 5).Add(time.Duration(hour) * time.Hour).Format(time.RFC3339)
		hourly = append(hourly, usageEventAt("emails", 1, hour, at))
		corrections = append(corrections, usageEventAt("emails", -1, fmt.Sprint("correction-", hour), at))
	}
	w.record(hourly...)
	w.advance("2026-02-05")
	w.equal(slices.Compact(w.record(corrections...)), "[recorded]")
	w.equal(w.usage("month"), "[emails 2026-01-01=0/1000]")
}

func TestLateEventAfterTheEndIsBilled(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*billingWorld){
		"cancellation": (*billingWorld).cancel,
		"revocation":   func(w *billingWorld) { w.must(w.owner, "org.revoke", `{"id":$org}`) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newBilledWorld(t)
			w.advance("2026-01-20")
			end(w)
			w.advance("2026-02-10")
			late := usageEventAt("emails", 30, "late", "2026-01-19T00:00:00Z")
			w.equal(w.record(late, usageEventAt("emails", maxSafe-100, "huge", "2026-01-19T00:00:00Z")), "[recorded validation-failed /at]")
			w.Restore(false)
			w.equal(w.record(late), "[duplicate]")
			w.advance("2026-05-01")
			w.equal(w.invoices(), "[2026-02 final  60 2026-01 final pro 1000]")
			w.equal(w.events(w.host, "invoice.*", "month", "total"), "[invoice.finalized 2026-01 1000 invoice.finalized 2026-02 60]")
		})
	}
}

// terms returns the terms of the newest subscription and of the draft, as "version currency price".
func (w *billingWorld) terms() string {
	w.t.Helper()
	describe := func(p *billing.Plan) string { return fmt.Sprint(p.Version, " ", p.Currency, " ", p.Prices[0].Amount) }
	s := listed[billing.Subscription](w, w.host, "subscription.list", `"id":$org,`, 9)[0]
	if s.Status != "scheduled" {
		i := w.invoice("current")
		w.equal(fmt.Sprint(i.PlanVersion, " ", i.Currency, " ", *i.Total), describe(s.Terms))
	}
	if s.NextTerms != nil {
		return describe(s.Terms) + ", then " + describe(s.NextTerms)
	}
	return describe(s.Terms)
}

func TestSubscriptionShowsTheTermsThatItIsCharged(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	price := func(amount int) { w.plan("pro", fmt.Sprintf(`"prices":[{"amount":%d}]`, amount)) }
	w.advance("2026-01-05")
	w.must(w.host, "plan.set", `{"name":"pro","currency":"USD","prices":[{"amount":90000}]}`)
	price(900)
	w.subscribe("pro")
	w.equal(w.terms(), "2 EUR 900")
	price(1000)
	w.equal(w.terms(), "2 EUR 900, then 3 EUR 1000")
	answer := decoded[billing.Subscription](w, w.must(w.host, "subscription.set", `{"id":$org,"plan":"pro"}`))
	w.equal([]any{answer.Terms.Version, answer.NextTerms.Version}, "[2 3]")

	first := w.org
	w.org = w.newOrg(w.owner)
	w.subscribe("pro")
	w.equal(w.terms(), "3 EUR 1000")
	w.must(w.host, "rollback.create", `{"entry_id":%q}`, w.lastEntry("plan"))
	w.equal(w.terms(), "3 EUR 1000, then 4 EUR 900")

	w.org = w.newOrg(w.owner)
	w.must(w.host, "subscription.set", scheduled, "pro", "2026-01-20T00:00:00")
	price(1100)
	w.equal(w.terms(), "5 EUR 1100")
	w.advance("2026-01-21")
	price(1200)
	w.equal(w.terms(), "5 EUR 1100, then 6 EUR 1200")

	w.org = first
	w.cancel()
	w.equal(w.terms(), "2 EUR 900")
	w.subscribe("pro")
	w.equal(w.terms(), "6 EUR 1200")
	w.must(w.host, "rollback.create", `{"entry_id":%q}`, w.lastEntry("subscription"))
	w.equal(w.terms(), "2 EUR 900")
}

func TestRecordsOfLevel11AreBilledAfterTheRaise(t *testing.T) {
	t.Parallel()
	w := billingWorldOver(t, testkit.At(t, 11))
	w.refused(fault.ValidationFailed, w.host, "plan.set", `{"name":"pro","currency":"EUR","prices":[{"metric":"members","amount":1}]}`)
	w.advance("2026-01-02")
	w.plan("pro", `"prices":[{"amount":5000,"interval":"year"},{"metric":"emails","amount":2}]`)
	w.advance("2026-01-03")
	w.plan("pro", creditPlan)
	w.subscribe("pro")
	w.use("emails", 1000)
	w.advance("2026-02-05")
	w.use("emails", -200)
	w.hasRoomFor(1200)
	final := string(w.invoiceReply("2026-01").Output)
	w.equal([]string{w.lines("2026-01"), w.lines("2026-02")}, "[1=5000, emails 1000=2000 1=300, emails -200=0]")

	w.must(w.Admin(), "cluster.raise_level", `{"level":12}`)
	w.hasRoomFor(1000)
	w.useAt("emails", -10, "2026-01-20T00:00:00")
	w.equal(w.lines("2026-02"), "charge pro 1=300, charge pro emails 0=0, adjustment pro emails -210=-420, carried_forward 1=120")
	w.plan("days", `"prorate":true,"prices":[{"amount":3100}]`)
	w.advance("2026-03-31 12:00:00")
	w.subscribe("days")
	w.equal(w.lines("2026-03"), "charge pro 1=290, charge pro emails 0=0, charge days 1=100, refund pro 1=-3781, previous_balance 1=-120, carried_forward 1=3511")
	w.equal(string(w.invoiceReply("2026-01").Output), final)
	w.Verify()
}
