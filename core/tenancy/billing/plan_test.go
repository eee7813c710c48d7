package billing_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/billing"
)

// subscriptions returns all subscriptions, newest first, as "plan status start..end version".
func (w *billingWorld) subscriptions() (all []string) {
	w.t.Helper()
	for _, s := range listed[billing.Subscription](w, w.host, "subscription.list", `"id":$org,`, 1) {
		end := ""
		if s.EndsAt != nil {
			end = s.EndsAt.String()[:10]
		}
		all = append(all, fmt.Sprintf("%s %s %.10s..%s v%d", *s.Plan, s.Status, s.EffectiveAt.String(), end, s.Terms.Version))
	}
	return all
}

// numbered returns n copies of a format with their numbers, separated by commas.
func numbered(format string, from, n int) string {
	var all []string
	for i := range n {
		all = append(all, fmt.Sprintf(format, from+i))
	}
	return strings.Join(all, ",")
}

func TestInvalidPlansHavePointers(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	const limit, price = `{"metric":"m%d","window":"day","limit":1}`, `{"amount":%d}`
	for members, pointer := range map[string]string{
		`"prices":[{"amount":1},{"amount":9.5}]`:                              "/prices/1/amount",
		`"prices":[{"amount":9007199254740992}]`:                              "/prices/0/amount",
		`"prices":[{"amount":1e30}]`:                                          "/prices/0/amount",
		`"prices":[{"amount":-1}]`:                                            "/prices/0/amount",
		`"prices":[{"amount":"900"}]`:                                         "/prices/0/amount",
		`"prices":[{"metric":"a"}]`:                                           "/prices/0/amount",
		`"prices":[{"amount":1,"metric":"a","included":0.5}]`:                 "/prices/0/included",
		`"prices":[{"amount":1,"metric":"a","included":9007199254740992}]`:    "/prices/0/included",
		`"prices":[{"amount":1,"included":1}]`:                                "/prices/0/included",
		`"prices":[{"amount":1,"metric":"a","per":0}]`:                        "/prices/0/per",
		`"prices":[{"amount":1,"per":2}]`:                                     "/prices/0/per",
		`"prices":[{"amount":1,"interval":"week"}]`:                           "/prices/0/interval",
		`"prices":[{"amount":1,"metric":"a","interval":"year"}]`:              "/prices/0/interval",
		`"prices":[{"amount":1,"metric":"objects"}]`:                          "/prices/0/metric",
		`"prices":[{"amount":1,"metric":"E-Mails"}]`:                          "/prices/0/metric",
		`"prices":[` + numbered(price, 0, 51) + `]`:                           "/prices",
		`"limits":[{"metric":"a","window":"day","limit":1.5}]`:                "/limits/0/limit",
		`"limits":[{"metric":"a","window":"day","limit":9007199254740992}]`:   "/limits/0/limit",
		`"limits":[{"metric":"members","limit":10001}]`:                       "/limits/0/limit",
		`"limits":[{"metric":"a","limit":1}]`:                                 "/limits/0/window",
		`"limits":[{"metric":"a","window":"hour","limit":1}]`:                 "/limits/0/window",
		`"limits":[{"metric":"stored_bytes","window":"day","limit":1}]`:       "/limits/0/window",
		`"limits":[{"metric":"keys","limit":1},{"metric":"keys","limit":20}]`: "/limits/1",
		`"limits":[` + numbered(limit, 0, 51) + `]`:                           "/limits",
	} {
		got := w.refused(fault.ValidationFailed, w.host, "plan.set", `{"name":"pro","currency":"EUR",%s}`, members)["pointer"]
		w.equal([]any{members, got}, []any{members, pointer})
	}
	for _, currency := range []string{`"EURO"`, `"ABC"`, `"XXX"`, `""`, `978`, `null`} {
		w.equal(w.refused(fault.ValidationFailed, w.host, "plan.set", `{"name":"pro","currency":%s}`, currency)["pointer"], "/currency")
	}
	for _, name := range []string{"Pro", "a b", strings.Repeat("a", 65)} {
		w.equal(w.refused(fault.ValidationFailed, w.host, "plan.set", `{"name":%q,"currency":"EUR"}`, name)["pointer"], "/name")
	}
	w.equal(listed[billing.Plan](w, w.host, "plan.list", "", 1), "[]")
	w.plan("pro", `"limits":[`+numbered(limit, 0, 50)+`],"prices":[`+numbered(price, 0, 50)+`]`)
}

func TestPlansHaveVersions(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	plans := func(at string) (all []string) {
		reply, err := w.run(w.host, op.Call{Op: "plan.list", At: at}, `{}`)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range decoded[op.Page[billing.Plan]](w, reply).Items {
			all = append(all, fmt.Sprint(p.Name, " ", p.Version, " ", p.Currency, " ", len(p.Prices), " ", p.Archived))
		}
		return all
	}
	w.plan("pro-2", `"prices":[]`)
	w.plan("pro", `"prices":[{"amount":900}]`)
	w.must(w.host, "plan.set", `{"name":"pro","currency":"eur","prices":[{"amount":900}]}`)
	w.subscribe("pro")
	earlier := fmt.Sprint(w.Engine.Published())
	w.plan("basic", `"prices":[]`)
	w.plan("pro", `"archived":true`)
	w.equal(plans(""), "[basic 1 EUR 0 false pro 2 EUR 0 true pro-2 1 EUR 0 false]")
	w.equal(plans(earlier), "[pro 1 EUR 1 false pro-2 1 EUR 0 false]")
	w.equal(listed[billing.Plan](w, w.host, "plan.list", "", 1), listed[billing.Plan](w, w.host, "plan.list", "", 200))

	w.subscribe("pro") // an archived plan keeps its subscribers
	w.org = w.newOrg(w.owner)
	w.refused(fault.InvalidTransition, w.host, "subscription.set", `{"id":$org,"plan":"pro"}`)
	w.must(w.host, "rollback.create", `{"entry_id":%q}`, w.lastEntry("plan"))
	w.subscribe("pro")
	w.equal(plans("")[1], "pro 3 EUR 1 false")
	if _, err := w.run(w.host, op.Call{Op: "plan.set", IfMatch: 2}, `{"name":"pro","currency":"USD"}`); !fault.Is(err, fault.VersionConflict) {
		t.Errorf("an outdated version: %v", err)
	}
	w.Verify()
}

func TestSubscriptionsFollowEachOther(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	for _, name := range []string{"a", "b", "c"} {
		w.plan(name, `"prices":[]`)
	}
	const later = `{"id":$org,"plan":%s,"effective_at":"%sT00:00:00Z"}`
	w.subscribe("a")
	w.advance("2026-01-10")
	w.must(w.host, "subscription.set", later, `"b"`, "2026-01-20")
	w.equal(w.subscriptions(), "[b scheduled 2026-01-20.. v1 a active 2026-01-01..2026-01-20 v1]")
	for range 2 {
		w.must(w.host, "subscription.set", later, `"c"`, "2026-02-01")
		w.equal(len(w.entries("subscription")), 3)
	}
	w.equal(w.subscriptions(), "[c scheduled 2026-02-01.. v1 a active 2026-01-01..2026-02-01 v1]")
	w.subscribe("a")
	w.equal(w.subscriptions(), "[a active 2026-01-01.. v1]")
	w.must(w.host, "rollback.create", `{"entry_id":%q}`, w.lastEntry("subscription"))
	earlier := fmt.Sprint(w.Engine.Published())

	w.advance("2026-02-02")
	w.plan("a", `"prices":[{"amount":1}]`)
	w.plan("c", `"prices":[{"amount":1}]`)
	w.equal(w.subscriptions(), "[c active 2026-02-01.. v1 a ended 2026-01-01..2026-02-01 v1]")
	w.must(w.host, "subscription.set", `{"id":$org,"plan":null}`)
	w.equal(w.subscriptions(), "[c ended 2026-02-01..2026-02-02 v1 a ended 2026-01-01..2026-02-01 v1]")
	w.equal(w.invoices(), "[2026-02 draft c 0 2026-01 draft a 0]")
	reply, err := w.run(w.owner, op.Call{Op: "subscription.list", At: earlier}, `{"id":$org}`)
	if err != nil {
		t.Fatal(err)
	}
	past := decoded[op.Page[billing.Subscription]](w, reply).Items[0]
	w.equal([]any{*past.Plan, past.Status, past.Terms.Version}, "[c scheduled 1]")

	w.equal(w.refused(fault.ValidationFailed, w.host, "subscription.set", later, `"a"`, "2026-02-01")["pointer"], "/effective_at")
	w.equal(w.refused(fault.ValidationFailed, w.host, "subscription.set", later, `"a"`, "2126-02-01")["pointer"], "/effective_at")
	w.equal(w.refused(fault.ValidationFailed, w.host, "subscription.set", `{"id":$org}`)["pointer"], "/plan")
	w.equal(w.refused(fault.NotFound, w.host, "subscription.set", `{"id":$org,"plan":"unknown"}`)["pointer"], "/plan")
	w.Verify()
}

func TestLimitsOfThePlanApplyAtOnce(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	limit := func(n int) string {
		return fmt.Sprintf(`"limits":[{"metric":"emails","window":"month","limit":%d}]`, n)
	}
	const check = `{"id":$org,"enforce":true,"dry_run":true,"events":[{"metric":"emails","key":"k","amount":%d}]}`
	allows := func(n int) {
		t.Helper()
		w.must(w.host, "usage.record", check, n)
		w.refused(fault.QuotaExceeded, w.host, "usage.record", check, n+1)
	}
	w.must(w.host, "usage.record", check, maxSafe)
	w.plan("default", limit(0))
	allows(0)
	w.plan("pro", limit(10))
	w.must(w.host, "subscription.set", `{"id":$org,"plan":"pro","effective_at":"2026-01-05T00:00:00Z"}`)
	allows(0)
	w.jump("2026-01-05")
	allows(10)
	w.plan("pro", limit(20))
	allows(20)
	w.must(w.host, "subscription.set", `{"id":$org,"plan":null}`)
	allows(0)
}

// A plan is refused, or its invoice adds up.
func FuzzPlanSet(f *testing.F) {
	f.Add("EUR", `{"metric":"emails","window":"month","limit":1000}`, `{"amount":900},{"metric":"emails","included":100,"amount":2}`)
	f.Add(" usd", `{"metric":"stored_bytes","limit":0,"soft":true}`, `{"metric":"emails","amount":9007199254740991,"per":3},{"amount":1,"interval":"year"}`)
	f.Add("XXX", `null`, `{"amount":1e2,"per":0}`)
	f.Fuzz(func(t *testing.T, currency, limits, prices string) {
		w := newBillingWorld(t)
		_, err := w.run(w.host, op.Call{Op: "plan.set"}, fmt.Sprintf(`{"limits":[%s],"prices":[%s],"currency":%q,"name":"pro"}`, limits, prices, currency))
		if err != nil {
			if f, ok := fault.Of(err); !ok || f.Code == fault.Internal {
				t.Fatal(err)
			}
			return
		}
		w.subscribe("pro")
		w.use("emails", 150)
		i, sum := w.invoice("current"), int64(0)
		for _, l := range i.Lines {
			if l.Amount == nil {
				l.Amount = new(maxSafe + 1)
			}
			sum += *l.Amount
		}
		if (sum > maxSafe) != (i.Total == nil) || i.Total != nil && (*i.Total != sum || sum < 0) {
			t.Errorf("the lines add up to %d: %s", sum, w.invoiceReply("current").Output)
		}
	})
}
