package billing_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

const scheduled = `{"id":$org,"plan":%q,"effective_at":"%sZ"}`

// proPlan takes the monthly price.
const proPlan = `"prorate":true,"prices":[{"amount":%d},{"amount":36500,"interval":"year"},
	{"metric":"emails","included":3100,"amount":15,"per":10},{"metric":"members","included":1,"amount":310}]`

type invoiceResult struct{ total, credit int64 }

func TestFourteenMonthsEqualTheCalculation(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("basic", `"prorate":true,"prices":[{"amount":3100},{"metric":"emails","included":310,"amount":2}]`)
	w.plan("pro", fmt.Sprintf(proPlan, 6200))
	w.plan("flat", `"prices":[{"amount":900},{"metric":"emails","included":100,"amount":3}]`)
	want := map[string]invoiceResult{}
	creditAfterJuly := w.playUntilJuly(want)
	w.playFromAugust(want, creditAfterJuly)

	w.advance("2027-06-01")
	w.equal(len(w.invoices()), 14)
	for _, month := range slices.Sorted(maps.Keys(want)) {
		i := w.invoice(month)
		if got := (invoiceResult{*i.Total, i.Credit}); got != want[month] || i.Status != billing.Final {
			t.Errorf("%s is %s with %+v, want %+v: %s", month, i.Status, got, want[month], w.lines(month))
		}
	}
	w.equal(w.lines("2026-08"), "charge pro 1=4516, charge pro emails 0=0, charge pro members 2=200, charge flat 1=319, charge flat emails 135=300, "+
		"refund pro 1=-16400, previous_balance 1=-3670, carried_forward 1=14735")
	l := w.invoice("2026-02").Lines[2]
	w.equal([]any{l.Plan, l.From, l.Until, l.Days, l.OfDays}, "[pro 2026-02-15T12:20:00.000000Z 2026-03-01T00:00:00.000000Z 14 28]")
	w.Verify()
}

// playUntilJuly plays the first seven months, adds their results, and returns the remaining credit.
func (w *billingWorld) playUntilJuly(want map[string]invoiceResult) int64 {
	w.advance("2026-01-11 10:10:00")
	w.use("emails", 999) // before the subscription
	w.advance("2026-01-11 10:30:00")
	w.subscribe("basic")
	w.use("emails", 500)
	want["2026-01"] = invoiceResult{total: 3100*21/31 + (500-310*21/31)*2}

	w.advance("2026-02-03")
	w.use("emails", 200)
	w.must(w.host, "subscription.set", scheduled, "pro", "2026-02-15T12:20:00")
	w.advance("2026-03-02") // February is still a draft
	w.useAt("emails", 40, "2026-02-15T12:19:59.999999")
	w.useAt("emails", 2000, "2026-02-15T12:20:00")
	const (
		basicInFebruary = 3100*14/28 + (200+40-310*14/28)*2
		proInFebruary   = 6200*14/28 + 36500*(365-14)/365 + (2000-3100*14/28)*15/10
	)
	want["2026-02"] = invoiceResult{total: basicInFebruary + proInFebruary}

	w.advance("2026-03-10")
	w.member(bea, "editor")
	w.member(cyd, "viewer")
	w.must(w.Admin(), "principal.archive", `{"id":%q}`, cyd)
	w.use("emails", 3101)                          // one costs 1.5
	w.useAt("emails", -100, "2026-02-10T00:00:00") // only 85 of them were charged
	want["2026-03"] = invoiceResult{total: 6200 + 2 + (3-1)*310 - 85*2}

	w.advance("2026-04-20")
	w.use("emails", 20000)
	w.useAt("emails", 99, "2026-03-31T23:59:59")
	want["2026-04"] = invoiceResult{total: 6200 + (20000-3100)*15/10 + 310 + ((3101+99-3100)*15/10 - 2)}

	w.advance("2026-05-10")
	w.use("emails", 10)
	w.use("emails", -16000) // more than May has, so it corrects April
	const afterMay = 16000*15/10 - (6200 + 310)
	want["2026-05"] = invoiceResult{credit: afterMay}

	w.advance("2026-06-10")
	w.plan("pro", fmt.Sprintf(proPlan, 7000))
	const afterJune, afterJuly = afterMay - (6200 + 310), afterMay - (6200 + 310) - (7000 + 310)
	want["2026-06"], want["2026-07"] = invoiceResult{credit: afterJune}, invoiceResult{credit: afterJuly}
	return afterJuly
}

// playFromAugust plays the other seven months, and adds their results.
func (w *billingWorld) playFromAugust(want map[string]invoiceResult, afterJuly int64) {
	w.advance("2026-08-21 08:00:00")
	w.subscribe("flat")
	w.use("emails", 135)
	const (
		proInAugust  = 4516 + 310*20/31                            // 7000 × 20/31 = 4516.1
		flatInAugust = 319 + (135-35)*3                            // 900 × 11/31 = 319.4, and 100 × 11/31 = 35.48
		unusedYear   = 36500 * (11 + 30 + 31 + 30 + 31 + 31) / 365 // until the end of January
	)
	afterAugust := afterJuly + unusedYear - proInAugust - flatInAugust
	want["2026-08"] = invoiceResult{credit: afterAugust}

	w.advance("2026-09-15")
	w.use("emails", 5100)
	want["2026-09"] = invoiceResult{total: 900 + (5100-100)*3 - afterAugust}

	w.advance("2026-10-15")
	w.use("emails", 80)
	w.useAt("emails", 50, "2026-09-30T00:00:00") // without proration, it counts in October
	want["2026-10"] = invoiceResult{total: 900 + (80+50-100)*3}

	w.advance("2026-11-10")
	w.cancel()
	w.use("emails", 200) // without proration, the whole month is charged
	want["2026-11"] = invoiceResult{total: 900 + (200-100)*3}

	w.advance("2026-12-05")
	w.useAt("emails", 10, "2026-11-09T00:00:00")
	w.use("emails", 777)
	want["2026-12"] = invoiceResult{total: 10 * 3}

	w.advance("2027-01-31 23:10:00")
	w.subscribe("basic")
	w.use("emails", 15)
	want["2027-01"] = invoiceResult{total: 3100/31 + (15-310/31)*2}

	w.advance("2027-02-08 09:05:00")
	w.use("emails", 100)
	w.advance("2027-02-08 09:06:00")
	w.cancel()
	w.use("emails", 500)
	want["2027-02"] = invoiceResult{total: 886 + (100-89)*2} // 3100 × 8/28 = 885.7, and 310 × 8/28 = 88.6
}

// billingModel prices each event by the plan at its time, and each day by its last plan. It has no invoices and no credit.
type billingModel struct {
	changes []billingChange
	events  []usageModelEvent
}

// billingChange begins the plan that charges a number for each unit, and billingDayUnit times that for a month; 0 cancels.
type billingChange struct {
	at   time.Time
	plan int64
}

func (m *billingModel) planAt(at time.Time) (plan int64) {
	for _, c := range m.changes {
		if !c.at.After(at) {
			plan = c.plan
		}
	}
	return plan
}

// billingDayUnit is a multiple of the lengths of all months, so that no price of a day is rounded.
const billingDayUnit = 28 * 30 * 31

func (m *billingModel) value(until time.Time) (value int64) {
	for _, e := range m.events {
		value += e.amount * m.planAt(e.at)
	}
	for day := testkit.Start; day.Before(until); day = day.AddDate(0, 0, 1) {
		plan := m.planAt(day)
		for _, c := range m.changes {
			if c.plan != 0 && usageWindow("day", c.at).Equal(day) {
				plan = c.plan
			}
		}
		value += plan * billingDayUnit / int64(usageWindow("month", day).AddDate(0, 1, -1).Day())
	}
	return value
}

// With random changes of plan, late events and corrections, all totals less the remaining credit are the value of the net usage.
func TestInvoicesConserveMoney(t *testing.T) {
	t.Parallel()
	kinds := map[string]int{}
	for seed := range size.Of[uint64](4, 60) {
		w, r := newBillingWorld(t), rand.New(rand.NewPCG(seed, 12))
		for plan := 1; plan <= 3; plan++ {
			w.plan(fmt.Sprint(plan), fmt.Sprintf(`"prorate":true,"prices":[{"amount":%d},{"metric":"a","amount":%d}]`, plan*billingDayUnit, plan))
		}
		var m billingModel
		var correctable []usageModelEvent
		now, drafts := testkit.Start, map[string]string{}
		advance := func(to time.Time) {
			now = to
			w.jump(now.Format(time.DateTime))
			for _, i := range listed[billing.Invoice](w, w.host, "invoice.list", `"id":$org,`, 3) {
				if i.Status == billing.Draft {
					drafts[i.Month] = w.lines(i.Month)
				}
			}
			w.advance(now.Add(time.Second).Format(time.DateTime))
		}
		record := func(e usageModelEvent) {
			w.useAt("a", e.amount, e.at.Format("2006-01-02T15:04:05"))
			m.events = append(m.events, e)
		}
		for range 120 {
			advance(now.Add(time.Duration(1+r.IntN(pick(r, 5, 90, 10*24*60))) * time.Minute))
			correctable = slices.DeleteFunc(correctable, func(e usageModelEvent) bool { return now.Sub(e.at) > 34*24*time.Hour })
			switch choice := r.IntN(10); {
			case choice < 2:
				c := billingChange{now.Add(time.Duration(pick(r, 0, 2, 50, 5000))*time.Minute + 10*time.Second), r.Int64N(4)}
				m.changes = slices.DeleteFunc(m.changes, func(c billingChange) bool { return c.at.After(now) })
				if c.plan != m.planAt(now) {
					m.changes = append(m.changes, c)
				}
				w.must(w.host, "subscription.set", `{"id":$org,"plan":%s,"effective_at":%q}`, []string{"null", `"1"`, `"2"`, `"3"`}[c.plan], c.at.Format(time.RFC3339))
			case choice < 5 && len(correctable) > 0:
				i := r.IntN(len(correctable))
				record(usageModelEvent{-correctable[i].amount, correctable[i].at})
				correctable = slices.Delete(correctable, i, i+1)
			default:
				e := usageModelEvent{1 + r.Int64N(pick[int64](r, 100, 1_000_000)), now.Add(time.Duration(4-r.IntN(pick(r, 5, 120, 34*24*60))) * time.Minute)}
				record(e)
				correctable = append(correctable, e)
			}
		}
		end := usageWindow("month", now).AddDate(0, 2, 0)
		w.must(w.host, "subscription.set", `{"id":$org,"plan":null,"effective_at":%q}`, end.Format(time.RFC3339))
		m.changes = append(slices.DeleteFunc(m.changes, func(c billingChange) bool { return c.at.After(now) }), billingChange{end, 0})
		advance(end.AddDate(0, 1, 0))

		all := listed[billing.Invoice](w, w.host, "invoice.list", `"id":$org,`, 200)
		net := -all[0].Credit
		for _, i := range all {
			var sum int64
			for _, l := range i.Lines {
				sum += *l.Amount
				kinds[l.Kind]++
			}
			if sum != *i.Total || sum < 0 || i.Status != billing.Final || drafts[i.Month] != w.lines(i.Month) {
				t.Errorf("seed %d: %s is %s with a total of %d and %s; its draft had %s", seed, i.Month, i.Status, *i.Total, w.lines(i.Month), drafts[i.Month])
			}
			net += sum
		}
		w.equal([]any{seed, net}, []any{seed, m.value(end)})
	}
	if min(kinds[billing.Adjustment], kinds[billing.PreviousBalance]) == 0 {
		t.Errorf("the invoices have only the lines %v", kinds)
	}
}

func TestChangeOnTheLastDayPricesOneDay(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", `"prorate":true,"prices":[{"amount":3100},{"metric":"emails","amount":2}]`)
	w.plan("free", `"prices":[{"metric":"emails","amount":0}]`)
	w.subscribe("pro")
	w.advance("2026-01-31 18:20:00")
	w.use("emails", 100)
	w.useAt("emails", 7, "2026-01-31T18:24:00") // ahead of the change
	w.advance("2026-01-31 18:21:00")
	w.subscribe("free")
	w.equal(w.lines("current"), "charge pro 1=3000, charge pro emails 100=200, charge free emails 7=0")
	w.use("emails", -17)
	w.equal(w.lines("current"), "charge pro 1=3000, charge pro emails 90=180, charge free emails 0=0")
	w.must(w.host, "rollback.create", `{"entry_id":%q}`, w.lastEntry("subscription"))
	w.equal(w.lines("current"), "charge pro 1=3100, charge pro emails 90=180")
}

func TestUsageAfterARevocationIsNotProrated(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", `"prorate":true,"prices":[{"amount":3100},{"amount":365,"interval":"year"},{"metric":"emails","amount":2}]`)
	w.subscribe("pro")
	w.advance("2026-01-10 12:10:00")
	w.use("emails", 5)
	w.advance("2026-01-10 12:20:00")
	w.must(w.owner, "org.revoke", `{"id":$org}`)
	w.use("emails", 100)
	w.equal(w.lines("current"), "charge pro 1=1000, charge pro 1=10, charge pro emails 5=10")
}

func TestPeaksBelongToTheirSubscriptions(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	for _, name := range []string{"a", "b"} {
		w.plan(name, `"prorate":true,"prices":[{"metric":"stored_objects","amount":31}]`)
	}
	w.plan("flat", `"prices":[{"metric":"stored_objects","amount":31}]`)
	// reach creates objects until there are n, and deletes them again.
	reach := func(n int) {
		var ids []string
		for range n {
			in := map[string]any{"type": "note", "org_id": w.org, "data": map[string]any{}}
			ids = append(ids, testkit.Call(t, w.owner, op.Call{Op: "object.create", Trace: op.Trace{OrgID: w.org}}, in)["id"].(string))
		}
		for _, id := range ids {
			w.must(w.owner, "object.delete", `{"id":%q}`, id)
		}
	}
	reach(5)
	w.advance("2026-01-01 00:10:00")
	w.subscribe("a")
	w.must(w.host, "subscription.set", scheduled, "b", "2026-01-11T10:20:00")
	w.advance("2026-01-11 10:19:00")
	reach(3)
	w.advance("2026-01-11 10:21:00")
	reach(2)
	w.advance("2026-01-20 01:00:00")
	w.cancel()
	reach(4)
	w.equal(w.lines("current"), "charge a stored_objects 3=30, charge b stored_objects 2=20")

	w.advance("2026-02-02")
	reach(3)
	w.advance("2026-02-03")
	w.subscribe("flat")
	reach(1)
	w.equal(w.lines("current"), "charge flat stored_objects 3=93")
	w.equal(w.lines("2026-01"), "charge a stored_objects 3=30, charge b stored_objects 2=20")
}

func TestProratedMonthHasOneCurrency(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	const dollars = `{"name":%q,"currency":"USD","prices":[{"amount":100}]}`
	w.plan("pro", `"prorate":true,"prices":[{"amount":3100}]`)
	w.plan("flat", `"prices":[{"amount":100}]`)
	w.must(w.host, "plan.set", dollars, "us")
	w.subscribe("pro")
	w.advance("2026-01-10")
	w.refused(fault.InvalidTransition, w.host, "subscription.set", `{"id":$org,"plan":"us"}`)
	w.must(w.host, "subscription.set", scheduled, "flat", "2026-03-10T00:00:00")
	w.refused(fault.InvalidTransition, w.host, "plan.set", dollars, "flat")
	w.refused(fault.InvalidTransition, w.host, "plan.set", `{"name":"pro","currency":"USD","prorate":true}`)
	w.must(w.host, "subscription.set", scheduled, "flat", "2026-03-01T00:00:00")
	w.must(w.host, "plan.set", dollars, "flat")
	w.advance("2026-03-02")
	w.equal([]string{w.invoice("2026-02").Currency, w.invoice("2026-03").Currency}, "[EUR USD]")
}

func TestOnlyProratedMonthsLimitTheirSubscriptions(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("0", `"prices":[{"amount":3100}]`)
	w.plan("1", `"prices":[{"amount":3100}]`)
	w.plan("pro", `"prorate":true,"prices":[{"amount":3100}]`)
	change := func(times int) {
		for i := range times {
			w.Clock.Advance(time.Minute)
			w.subscribe(fmt.Sprint(i % 2))
		}
	}
	w.subscribe("pro")
	change(49)
	w.refused(fault.LimitExceeded, w.host, "subscription.set", `{"id":$org,"plan":"1"}`)
	w.cancel()
	w.advance("2026-02-01")
	change(60)
	w.refused(fault.LimitExceeded, w.host, "subscription.set", `{"id":$org,"plan":"pro"}`)
	w.advance("2026-02-05")
	w.equal(w.invoices(), "[2026-02 draft 1 3100 2026-01 final 0 100]")
}
