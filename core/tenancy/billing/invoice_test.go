package billing_test

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// Invoices account for a change of plan on the 11th, a yearly price, a correction and a late event.
func TestInvoicesEqualTheCalculation(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("basic", `"prices":[{"amount":900},{"metric":"emails","included":100,"amount":2}]`)
	w.plan("pro", `"prices":[{"amount":2900},{"amount":12000,"interval":"year"},{"metric":"emails","included":1000,"amount":15,"per":10},{"metric":"sms","amount":7}]`)
	w.subscribe("basic")
	w.use("emails", 150)
	w.equal(orNull(w.invoice("current").Total), 900+(150-100)*2)

	w.advance("2026-02-02")
	w.use("emails", 700)
	w.advance("2026-02-11")
	w.subscribe("pro")
	w.use("emails", 1000)
	w.use("emails", -199)
	w.use("sms", 3)
	w.use("unpriced", 1000)

	w.advance("2026-03-03 23:59:59")
	w.equal(w.record(usageEventAt("sms", 2, "in time", "2026-02-28T23:59:59Z")), "[recorded]")
	w.equal(w.invoice("2026-02").Status, billing.Draft)
	w.advance("2026-03-04 08:00:00") // 80 hours after February
	final := w.invoiceReply("2026-02").Output
	w.equal(w.record(usageEventAt("sms", 10, "late", "2026-02-28T12:00:00Z")), "[recorded]")
	w.equal(string(w.invoiceReply("2026-02").Output), string(final))

	const (
		emails   = 752 // 700 + 1000 - 199 = 1501, of which 501 cost 1.5 each: 751.5
		february = 2900 + 12000 + emails + (3+2)*7
		march    = 2900 + 10*7
	)
	var lines []string
	for _, l := range w.invoice("2026-02").Lines {
		lines = append(lines, fmt.Sprintf("%s %d-%d=%v", l.Metric, l.Quantity, l.Included, orNull(l.Amount)))
	}
	w.equal(strings.Join(lines, ","), " 1-0=2900, 1-0=12000,emails 1501-1000=752,sms 5-0=35")
	w.equal(w.invoices(), []string{fmt.Sprint("2026-03 draft pro ", march), fmt.Sprint("2026-02 final pro ", february), "2026-01 final basic 1000"})
	w.equal(w.usageWith(`"metric":"sms","granularity":"hour","since":"2026-02-28T00:00:00Z",`, 9), "[sms 2026-02-28T23=2/1 sms 2026-03-04T08=10/1]")

	w.subscribe("pro") // keeps the subscription, and so the month of its yearly price
	w.advance("2027-04-04")
	want := []string{"2027-04 draft pro 2900", "2027-03 final pro 2900", "2027-02 final pro 14900", "2027-01 final pro 2900"}
	for month := 12; month > 3; month-- {
		want = append(want, fmt.Sprintf("2026-%02d final pro 2900", month))
	}
	w.equal(w.invoices(), append(want, "2026-03 final pro 2970", "2026-02 final pro 15687", "2026-01 final basic 1000"))
	w.Verify()
}

func TestFinalInvoiceNeverChanges(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("free", `"prices":[]`)
	w.plan("pro", `"prices":[{"amount":900},{"metric":"emails","amount":2}]`)
	w.subscribe("pro")
	w.use("emails", 50)
	plan, subscription, usage := w.lastEntry("plan"), w.lastEntry("subscription"), w.lastEntry("usage")
	w.jump("2026-02-04")
	want := w.invoice("2026-01")
	w.advance("2026-02-04 00:00:01")
	got, final := w.invoice("2026-01"), string(w.invoiceReply("2026-01").Output)
	w.equal([]any{want.Status, *want.Total, got.Status, *got.Total, got.FinalizedAt.String()[:19]}, "[draft 1000 final 1000 2026-02-04T00:00:01]")

	for _, step := range [][2]string{
		{"usage.record", `{"id":$org,"events":[` + usageEventAt("emails", -50, "correction", "2026-01-15T00:00:00Z") + `]}`},
		{"plan.set", `{"name":"pro","currency":"USD","prices":[{"amount":1}]}`},
		{"subscription.set", `{"id":$org,"plan":"free"}`},
		{"rollback.create", fmt.Sprintf(`{"entry_id":%q,"mode":"overwrite"}`, subscription)},
		{"rollback.create", fmt.Sprintf(`{"entry_id":%q,"mode":"overwrite"}`, plan)},
		{"subscription.set", `{"id":$org,"plan":"free"}`},
	} {
		w.must(w.Admin(), step[0], "%s", step[1])
		if got := string(w.invoiceReply("2026-01").Output); got != final {
			t.Errorf("after %v the invoice is %s, want %s", step, got, final)
		}
	}
	for _, entry := range []any{usage, w.lastEntry("invoice")} {
		w.refused(fault.RollbackFailed, w.Admin(), "rollback.create", `{"entry_id":%q,"mode":"overwrite"}`, entry)
	}
	w.advance("2026-03-04")
	w.equal(string(w.invoiceReply("2026-01").Output), final)
	w.equal(w.invoices(), "[2026-03 draft free 0 2026-02 final free 0 2026-01 final pro 1000]")
	w.equal(w.usage("month"), "[emails 2026-01-01=50/1 emails 2026-02-01=-50/1]")
	w.equal(w.invoice("2026-03").Credit, 100)
	w.equal(len(w.entries("invoice")), 2)
	w.Verify()
}

// A rollback of the end of a subscription also restores the deadlines of its invoices.
func TestEarlierStatesHaveTheirInvoices(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("basic", `"prices":[{"amount":900}]`)
	w.subscribe("basic")
	w.advance("2026-02-10")
	earlier := fmt.Sprint(w.Engine.Published())
	w.advance("2026-03-10")
	reply, err := w.run(w.owner, op.Call{Op: "invoice.list", At: earlier}, `{"id":$org}`)
	if err != nil {
		t.Fatal(err)
	}
	describe := func(i billing.Invoice) string { return i.Month + " " + i.Status }
	w.equal(slicesx.Map(decoded[op.Page[billing.Invoice]](w, reply).Items, describe), "[2026-02 draft 2026-01 final]")
}

func TestRestoredSubscriptionIsInvoiced(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", `"prices":[{"amount":900},{"amount":5000,"interval":"year"}]`)
	w.subscribe("pro")
	w.must(w.host, "subscription.set", `{"id":$org,"plan":null}`)
	w.advance("2026-02-10")
	w.equal(w.invoices(), "[2026-01 final pro 5900]")
	w.must(w.host, "rollback.create", `{"entry_id":%q}`, w.lastEntry("subscription"))
	w.advance("2026-03-04")
	w.equal(w.invoices(), "[2026-03 draft pro 900 2026-02 final pro 900 2026-01 final pro 5900]")
	w.equal(len(w.entries("invoice")), 2)
}

// The deadline of January passes while a rollback has removed all subscriptions.
func TestEarlierRestoredSubscriptionIsInvoiced(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("basic", `"prices":[{"amount":100}]`)
	w.plan("pro", `"prices":[{"amount":900}]`)
	w.subscribe("basic")
	first := w.lastEntry("subscription")
	w.advance("2026-02-02")
	w.subscribe("pro")
	w.must(w.host, "rollback.create", `{"entry_id":%q,"mode":"overwrite"}`, first)
	w.advance("2026-02-10")
	w.equal(w.invoices(), "[]")
	w.must(w.host, "rollback.create", `{"entry_id":%q}`, w.lastEntry("subscription"))
	w.advance("2026-03-04")
	w.equal(w.invoices(), "[2026-03 draft pro 900 2026-02 final pro 900 2026-01 final basic 100]")
}

func TestNewPricesApplyFromTheNextMonth(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.advance("2026-01-10")
	w.plan("pro", `"prices":[{"amount":100}]`)
	w.plan("pro", `"prices":[{"amount":200}]`)
	w.subscribe("pro")
	w.advance("2026-01-31 23:59:59")
	w.plan("pro", `"prices":[{"amount":300}]`)
	w.advance("2026-02-01 00:00:01")
	w.must(w.host, "plan.set", `{"name":"pro","currency":"JPY","prices":[{"amount":400}]}`)
	w.advance("2026-03-04")
	for month, want := range map[string]string{"2026-01": "[2 EUR 200]", "2026-02": "[3 EUR 300]", "2026-03": "[4 JPY 400]", "current": "[4 JPY 400]"} {
		i := w.invoice(month)
		w.equal([]any{i.PlanVersion, i.Currency, *i.Total}, want)
	}
}

func TestInvoicePricesPeaks(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.Seal()
	w.plan("pro", `"prices":[{"metric":"stored_objects","amount":100,"included":1},{"metric":"stored_bytes","amount":1}]`)
	w.subscribe("pro")
	create := func() string {
		in := map[string]any{"type": "note", "org_id": w.org, "data": map[string]any{"text": strings.Repeat("x", 1000)}}
		return testkit.Call(t, w.owner, op.Call{Op: "object.create", Trace: op.Trace{OrgID: w.org}}, in)["id"].(string)
	}
	purge := func(id string) {
		w.must(w.owner, "object.delete", `{"id":%q}`, id)
		w.must(w.owner, "object.purge", `{"id":%q}`, id)
	}
	first, each := create(), int64(0)
	for _, q := range decoded[struct{ Quotas []quota.Quota }](w, w.must(w.owner, "quota.get", `{"id":$org}`)).Quotas {
		if q.Metric == billing.StoredBytes {
			each = q.Used
		}
	}
	if each < 1000 {
		t.Fatalf("an object has %d bytes", each)
	}
	second, third := create(), create()
	purge(first)
	w.advance("2026-03-02") // February has no write
	purge(second)
	w.advance("2026-05-02") // April has none either; April is still a draft during the writes of May
	w.must(w.owner, "object.delete", `{"id":%q}`, third)
	create()
	w.advance("2026-06-04")
	for month, peak := range map[string][2]int64{"2026-01": {3, 3}, "2026-02": {2, 2}, "2026-03": {2, 2}, "2026-04": {1, 1}, "2026-05": {1, 2}, "current": {1, 2}} {
		i, objects, bytes := w.invoice(month), peak[0], peak[1]*each
		w.equal([]any{month, i.Lines[0].Quantity, i.Lines[1].Quantity, *i.Total}, []any{month, objects, bytes, (objects-1)*100 + bytes})
	}
}

func TestInvoiceRoundsHalfUp(t *testing.T) {
	t.Parallel()
	w, r := newBillingWorld(t), rand.New(rand.NewPCG(1, 2))
	number := func() int64 {
		return pick(r, r.Int64N(10), r.Int64N(1<<r.IntN(54)), r.Int64N(1<<r.IntN(54)), maxSafe-r.Int64N(2))
	}
	var halves, wide, tooLarge int
	for round := range size.Of(20, 500) {
		w.org = w.newOrg(w.User(urn.ID(fmt.Sprintf("usr_01890a5d0c1e7000a0000000001%05d", round))))
		var prices, events, want []string
		for i := range 50 {
			metric, amount, quantity, included, per := fmt.Sprint("m", i), number(), pick[int64](r, 1, 1, 1, -1)*number(), pick(r, 0, number()), max(pick(r, 2, number(), number()), 1)
			prices = append(prices, fmt.Sprintf(`{"metric":%q,"amount":%d,"included":%d,"per":%d}`, metric, amount, included, per))
			events = append(events, usageEvent(metric, quantity, "k"))
			product := new(big.Int).Mul(big.NewInt(amount), big.NewInt(max(quantity-included, 0)))
			exact := new(big.Rat).SetFrac(product, big.NewInt(per))
			cost := exact.FloatString(0) // rounds halves away from zero
			switch rounded, _ := new(big.Int).SetString(cost, 10); {
			case rounded.BitLen() > 53:
				cost, tooLarge = "null", tooLarge+1
			case product.BitLen() > 64:
				wide++
			case exact.Denom().Int64() == 2:
				halves++
			}
			want = append(want, cost)
		}
		w.plan(fmt.Sprint("p", round), `"prices":[`+strings.Join(prices, ",")+`]`)
		w.subscribe(fmt.Sprint("p", round))
		w.record(events...)
		lines := w.invoice("current").Lines
		for i := range want {
			if got := fmt.Sprint(orNull(lines[i].Amount)); got != want[i] {
				t.Errorf("%s at %s costs %s, want %s", events[i], prices[i], got, want[i])
			}
		}
	}
	if min(halves, wide, tooLarge) < 10 {
		t.Errorf("only %d halves, %d products beyond 64 bits and %d lines beyond 2^53", halves, wide, tooLarge)
	}
}

func TestInvoiceOf2To53StaysADraft(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", `"prices":[{"amount":1},{"metric":"emails","amount":2}]`)
	w.subscribe("pro")
	w.use("emails", 1<<52-1)
	w.equal(orNull(w.invoice("current").Total), maxSafe)
	w.use("emails", 1)
	w.advance("2026-03-04")
	if i := w.invoice("2026-01"); !strings.Contains(i.Error, "2^53") || i.Lines[1].Amount != nil {
		t.Errorf("got %+v", i)
	}
	w.equal(w.invoices(), "[2026-03 draft pro 1 2026-02 final pro 1 2026-01 draft pro null]")
	w.equal(w.record(usageEventAt("emails", 10-1<<52, "correction", "2026-01-31T00:00:00Z")), "[recorded]")
	w.advance("2026-03-04 01:00:01")
	w.equal(w.invoice("2026-01").Error, "")
	w.equal(w.events(w.owner, "invoice.*", "month", "total"), "[invoice.finalized 2026-02 1 invoice.finalized 2026-01 21]")

	w.plan("sum", fmt.Sprintf(`"prices":[{"amount":%d},{"metric":"emails","amount":1}]`, maxSafe))
	w.subscribe("sum")
	w.use("emails", 1)
	if i := w.invoice("current"); i.Total != nil || i.Error == "" || orNull(i.Lines[0].Amount) != maxSafe {
		t.Errorf("with lines below 2^53: %+v", i)
	}
}

func TestPausedClusterClosesNoMonth(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ resume, lastDraft, final string }{
		"resumed long before the deadline": {"2026-01-20", "2026-02-03", "2026-02-04"},
		"resumed before the deadline":      {"2026-02-03", "2026-02-05", "2026-02-06"},
		"resumed after the deadline":       {"2026-02-10", "2026-02-12", "2026-02-13"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newBillingWorld(t)
			w.plan("pro", `"prices":[{"metric":"emails","amount":2}]`)
			w.subscribe("pro")
			w.must(w.Admin(), "cluster.pause", `{}`)
			w.advance(row.resume)
			w.must(w.Admin(), "cluster.resume", `{}`)
			w.advance(row.lastDraft + " 23:59:59")
			w.equal(w.record(usageEventAt("emails", 5, "sent again", "2026-01-19T00:00:00Z")), "[recorded]")
			w.equal(w.invoices()[1], "2026-01 draft pro 10")
			w.advance(row.final + " 00:00:01")
			w.equal(w.invoices()[1], "2026-01 final pro 10")
		})
	}
}

func TestEventsCanBeSentAgainAfterARestore(t *testing.T) {
	t.Parallel()
	w := newBilledWorld(t)
	w.jump("2026-02-10")
	w.Restore(false)
	w.advance("2026-02-12 23:59:59")
	const at = "2026-01-31T00:00:00Z"
	w.equal(w.record(usageEventAt("emails", 50, "use-1", at), usageEventAt("emails", 5, "lost", at)), "[duplicate recorded]")
	w.advance("2026-02-13 00:00:01")
	w.equal(w.invoices()[1], "2026-01 final pro 1010")
}

func TestMonthsWithoutSubscriptionHaveNoInvoice(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("default", `"prices":[{"amount":1}]`)
	w.plan("pro", `"prices":[{"amount":900},{"amount":5000,"interval":"year"}]`)
	w.refused(fault.NotFound, w.owner, "invoice.get", `{"id":$org,"month":"current"}`)
	w.must(w.host, "subscription.set", `{"id":$org,"plan":"pro","effective_at":"2026-02-20T00:00:00Z"}`)
	w.advance("2026-02-21")
	w.must(w.host, "subscription.set", `{"id":$org,"plan":null,"effective_at":"2026-04-01T00:00:00Z"}`)
	w.advance("2026-06-30")
	w.subscribe("pro")
	w.advance("2026-08-04")
	w.equal(w.invoices(), "[2026-08 draft pro 900 2026-07 final pro 900 2026-06 final pro 5900 2026-03 final pro 900 2026-02 final pro 5900]")
	for _, month := range []string{"2025-12", "2026-01", "2026-04", "2026-05", "2026-09", "9999-12"} {
		w.refused(fault.NotFound, w.owner, "invoice.get", `{"id":$org,"month":%q}`, month)
	}
	for _, month := range []string{"2026-13", "2026-1", "2026-01-01", "0001-01", "last"} {
		w.equal(w.refused(fault.ValidationFailed, w.owner, "invoice.get", `{"id":$org,"month":%q}`, month)["pointer"], "/month")
	}
}

func TestRevokedOrganizationGetsItsLastInvoice(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("free", `"prices":[]`)
	w.plan("pro", `"prices":[{"amount":900},{"metric":"emails","amount":2}]`)
	w.subscribe("pro")
	w.advance("2026-02-10")
	w.use("emails", 20)
	w.must(w.host, "subscription.set", `{"id":$org,"plan":"free","effective_at":"2026-02-20T00:00:00Z"}`)
	w.must(w.owner, "org.revoke", `{"id":$org}`)
	w.use("emails", 30)
	w.refused(fault.OrgNotActive, w.host, "subscription.set", `{"id":$org,"plan":"free"}`)
	w.advance("2026-05-01")
	w.equal(w.invoices(), "[2026-02 final pro 1000 2026-01 final pro 900]")
	w.equal(w.subscriptions(), "[pro ended 2026-01-01..2026-02-10 v1]")
}

func TestReadersSeeThatAnInvoiceIsFinal(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	stranger := w.User(sam)
	w.newOrg(stranger)
	readers := []op.Runner{w.owner, w.member(bea, "admin"), w.holder("reader", op.ReadBilling), w.host}
	others := []op.Runner{w.member(cyd, "editor"), stranger, w.holder("writer", op.WriteBilling)}
	w.plan("pro", `"prices":[{"amount":900}],"limits":[{"metric":"emails","window":"month","limit":10}]`)
	w.subscribe("pro")
	w.use("emails", 8)
	w.advance("2026-02-04")
	for i, as := range readers {
		w.equal([]any{i, w.events(as, "invoice.*", "month", "total"), w.events(as, "quota.*")}, []any{i, "[invoice.finalized 2026-01 900] [quota.warning]"})
	}
	for i, as := range others {
		w.equal([]any{i, w.events(as, "invoice.*,quota.*")}, []any{i, "[]"})
	}
	for i, as := range others[:2] {
		w.equal([]any{i, w.events(as, "plan.*,subscription.*")}, []any{i, "[]"})
	}
}
