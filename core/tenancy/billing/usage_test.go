package billing_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/erasure"
	"github.com/weir-store/weir/worker/retention"
)

const enforced = `{"id":$org,"enforce":true,"events":[%s]}`

func TestUsageKeyCountsOnce(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	first := usageEvent("emails", 5, "a")
	w.equal(w.record(first, first, usageEvent("emails", 6, "a"), usageEvent("sms", 7, "a")), "[recorded duplicate idempotency-key-reused /key recorded]")
	w.advance("2026-03-01")
	w.equal(w.record(usageEventAt("emails", 5, "a", "2026-01-01T00:00:00Z"), usageEvent("emails", -5, "a")), "[duplicate idempotency-key-reused /key]")
	w.equal(w.usage("month"), "[emails 2026-01-01=5/1 sms 2026-01-01=7/1]")
	w.org = w.newOrg(w.owner)
	w.equal(w.record(usageEvent("emails", 6, "a")), "[recorded]")
	w.equal(w.usage("month"), "[emails 2026-03-01=6/1]")
}

func TestValidEventsAreRecordedBesideInvalidOnes(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.advance("2026-03-01")
	metadata := func(key string, size int) string {
		return fmt.Sprintf(`{"metric":"a","amount":1,"key":%q,"metadata":{"m":%q}}`, key, strings.Repeat("x", size-len(`{"m":""}`)))
	}
	var events, want []string
	for i, row := range [][2]string{
		{usageEvent("a", maxSafe+1, "k"), "/amount"},
		{usageEvent("a", -maxSafe-1, "k"), "/amount"},
		{`{"metric":"a","key":"k","amount":1e30}`, "/amount"},
		{`{"metric":"a","key":"k","amount":1.5}`, "/amount"},
		{`{"metric":"a","key":"k","amount":"1"}`, "/amount"},
		{`{"metric":"a","key":"k","amount":null}`, "/amount"},
		{`{"metric":"a","key":"k"}`, "/amount"},
		{`{"metric":"a","amount":1}`, "/key"},
		{usageEvent("a", 1, ""), "/key"},
		{usageEvent("a", 1, strings.Repeat("k", 256)), "/key"},
		{usageEvent("a", 1, "weir_"+strings.Repeat("0", 32)+"_"+strings.Repeat("a", 43)), "/key"},
		{`{"key":"k","amount":1}`, "/metric"},
		{usageEvent("", 1, "k"), "/metric"},
		{usageEvent("E-Mails", 1, "k"), "/metric"},
		{usageEvent(strings.Repeat("a", 65), 1, "k"), "/metric"},
		{usageEvent("stored_bytes", -1, "k"), "/metric"},
		{usageEvent("members", 1, "k"), "/metric"},
		{`{"metric":"a","key":"k","amount":1,"metadata":[]}`, "/metadata"},
		{`{"metric":"a","key":"k","amount":1,"sealed":"x"}`, "/sealed"},
		{usageEventAt("a", 1, "k", "2026-01-24T23:59:59Z"), "/at"},
		{usageEventAt("a", 1, "k", "2026-03-01T00:05:01Z"), "/at"},
		{usageEventAt("a", 1, "k", "1970-01-01T00:00:00Z"), "/at"},
		{usageEventAt("a", 1, "k", "yesterday"), "/at"},
		{`7`, ""},
	} {
		events, want = append(events, row[0], usageEvent("valid", 1, i)), append(want, "validation-failed "+row[1], "recorded")
	}
	valid := len(events) / 2
	for i, got := range w.record(events...) {
		if got != want[i] {
			t.Errorf("%.80s: got %s, want %s", events[i], got, want[i])
		}
	}
	w.equal(w.usage("month"), []string{fmt.Sprintf("valid 2026-03-01=%d/%[1]d", valid)})
	w.equal(w.record(events[0], metadata("k", 1025)), "[validation-failed /amount payload-too-large /metadata]")
	entries := w.entries("usage")
	if len(entries) != 1 {
		t.Fatalf("a call with valid events and one with only malformed ones have %d audit entries", len(entries))
	}
	w.equal(string(entries[0].Metadata), fmt.Sprintf(`{"events":%d,"recorded":%d}`, 2*valid, valid))
	w.equal(w.record(
		metadata("largest", 1024), usageEvent("a.b_0"+strings.Repeat("c", 59), 0, strings.Repeat("k", 255)),
		usageEventAt("a", 1, "oldest", "2026-01-25T00:00:01Z"), usageEventAt("a", 1, "newest", "2026-03-01T00:05:00Z"),
	), "[recorded recorded recorded recorded]")
}

func TestUsageBounds(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	const event = `{"metric":"m0","amount":1,"key":"%d"}`
	w.equal(w.refused(fault.ValidationFailed, w.host, "usage.record", enforced, numbered(event, 0, 501))["pointer"], "/events")
	w.equal(w.record(numbered(event, 0, 500)), slices.Repeat([]string{"recorded"}, 500))
	w.equal(w.usage("hour"), "[m0 2026-01-01=500/500]")
	w.equal(w.record(numbered(`{"metric":"m%d","amount":1,"key":"k"}`, 1, 200))[198:], "[recorded limit-exceeded /metric]")
	w.equal(w.record(usageEvent("another", 1, "k"), usageEvent("m7", 1, "new")), "[limit-exceeded /metric recorded]")
	w.equal(len(w.usage("month")), 200)
}

func TestUsageSumsStayBelow2To53(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.advance("2026-01-20")
	const refused = "limit-exceeded /amount"
	for i, row := range []struct {
		amount   int64
		at, want string
	}{
		{maxSafe - 1, "10T01", "recorded"},
		{1, "10T01", "recorded"},
		{1, "11T01", refused}, // the month
		{-5, "11T01", "recorded"},
		{1, "10T02", refused}, // the day
		{-5, "10T02", "recorded"},
		{1, "10T01", refused}, // the hour
		{-maxSafe, "11T02", refused},
		{5 - maxSafe, "11T02", "recorded"},
	} {
		w.equal([]any{i, w.record(usageEventAt("a", row.amount, i, "2026-01-"+row.at+":00:00Z"))}, []any{i, []string{row.want}})
	}
	w.equal(w.usage("day"), fmt.Sprintf("[a 2026-01-10=%d/3 a 2026-01-11=%d/2]", maxSafe-5, -maxSafe))
	w.equal(w.usage("month"), "[a 2026-01-01=-5/5]")
}

func TestEnforceRecordsAllOrNothing(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", `"limits":[{"metric":"emails","window":"month","limit":15},{"metric":"emails","window":"day","limit":10}]`)
	w.subscribe("pro")
	exceeds := func(want string, events ...string) {
		t.Helper()
		before, entries := w.usage("event"), len(w.entries("usage"))
		members := w.refused(fault.QuotaExceeded, w.host, "usage.record", enforced, strings.Join(events, ","))
		var got []any
		for _, name := range []string{"metric", "limit", "used", "retry_after"} {
			got = append(got, members[name])
		}
		w.equal(got, want)
		w.equal([]any{w.usage("event"), len(w.entries("usage"))}, []any{before, entries})
	}
	w.advance("2026-01-30 23:00:00")
	w.use("emails", 4)
	exceeds("[emails 10 4 3600]", usageEvent("sms", 1, "a"), usageEvent("emails", 6, "a"), usageEvent("emails", 1, "b"))
	full := usageEvent("emails", 6, "a") + `,{"metric":"emails","amount":0.5,"key":"c"}`
	w.equal(w.results(w.must(w.host, "usage.record", enforced, full)), "[recorded validation-failed /amount]")
	w.equal(w.results(w.must(w.host, "usage.record", enforced, full)), "[duplicate validation-failed /amount]")

	w.advance("2026-01-31 12:00:00")
	exceeds("[emails 15 10 43200]", usageEvent("emails", 6, "b"))
	w.use("emails", 100) // without enforce
	w.equal(w.results(w.must(w.host, "usage.record", enforced, usageEvent("emails", -1, "correction"))), "[recorded]")
	var shown []string
	for _, q := range decoded[struct{ Quotas []quota.Quota }](w, w.must(w.owner, "quota.get", `{"id":$org}`)).Quotas[len(billing.BuiltIn):] {
		shown = append(shown, fmt.Sprintf("%s %s %d/%d %.10s", q.Metric, q.Window, q.Used, *q.Limit, q.ResetsAt.String()))
	}
	w.equal(shown, "[emails month 109/15 2026-02-01 emails day 99/10 2026-02-01]")

	w.advance("2026-02-01")
	w.must(w.host, "usage.record", enforced, usageEvent("emails", 10, "b"))
	exceeds(fmt.Sprintf("[emails 15 10 %d]", 28*24*3600), usageEvent("emails", 6, "c")) // the end of the day would not help
}

// Of 1,000 concurrent calls that enforce a limit of 100, exactly 100 are recorded. The warning and the limit cause one event each.
func TestParallelCallsStopAtTheLimit(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("default", `"limits":[{"metric":"emails","window":"month","limit":100}]`)
	var calls sync.WaitGroup
	var recorded atomic.Int64
	for i := range 1000 {
		calls.Go(func() {
			switch reply, err := w.run(w.host, op.Call{Op: "usage.record"}, fmt.Sprintf(enforced, usageEvent("emails", 1, i))); {
			case err == nil && bytes.Contains(reply.Output, []byte(`"recorded"`)):
				recorded.Add(1)
			case !fault.Is(err, fault.QuotaExceeded):
				t.Errorf("call %d: %v", i, err)
			}
		})
	}
	calls.Wait()
	w.equal([]any{recorded.Load(), w.usage("month")}, "[100 [emails 2026-01-01=100/100]]")
	w.equal(w.events(w.owner, "quota.*", "used"), "[quota.warning 80 quota.reached 100]")
}

func TestSoftLimitOfUsageOnlyWarns(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("default", `"limits":[{"metric":"emails","window":"month","limit":10,"soft":true}]`)
	w.equal(w.must(w.host, "usage.record", enforced, usageEvent("emails", 10, "a")).Exceeded, "[]")
	w.equal(w.must(w.host, "usage.record", enforced, usageEvent("emails", 1, "b")).Exceeded, []op.Excess{{Metric: "emails", Limit: 10}})
	w.equal(w.usage("month"), "[emails 2026-01-01=11/2]")
}

func TestUsageDryRunOnlyChecks(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("default", `"limits":[{"metric":"emails","window":"month","limit":10}]`)
	w.record(usageEvent("emails", 1, "a"))
	events := []string{usageEvent("emails", 1, "a"), usageEvent("emails", 9, "b"), usageEvent("emails", 9, "b"), usageEvent("sms", 1, "b"), usageEvent("!", 1, "b")}
	const want = "[duplicate recorded duplicate recorded validation-failed /metric]"
	reply := w.must(w.host, "usage.record", `{"id":$org,"dry_run":true,"enforce":true,"events":[%s]}`, strings.Join(events, ","))
	w.equal(w.results(reply), want)
	w.equal(decoded[billing.RecordOutput](w, reply).DryRun, true)
	w.equal([]any{w.usage("month"), w.usage("event"), len(w.entries("usage")), w.events(w.owner, "quota.*")}, "[[emails 2026-01-01=1/1] [emails 2026-01-01=1/1] 1 []]")
	w.equal(w.record(events...), want)
	w.equal(w.events(w.owner, "quota.*"), "[quota.warning quota.reached]")
}

func TestUsageThresholdsHaveOneEventAMonth(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("default", `"limits":[{"metric":"emails","window":"month","limit":100},{"metric":"sms","window":"day","limit":10}]`)
	seen := 0
	causes := func(metric string, amount int64, want string) {
		t.Helper()
		w.use(metric, amount)
		all := w.events(w.owner, "quota.*", "metric", "used", "limit")
		w.equal(all[seen:], want)
		seen = len(all)
	}
	causes("emails", 79, "[]")
	causes("emails", 1, "[quota.warning emails 80 100]")
	causes("emails", 19, "[]")
	causes("emails", 1, "[quota.reached emails 100 100]")
	causes("emails", -100, "[]")
	causes("emails", 200, "[]")
	causes("sms", 11, "[quota.warning sms 11 10 quota.reached sms 11 10]")
	w.advance("2026-01-02")
	causes("sms", 11, "[]")
	w.advance("2026-02-01")
	w.record(usageEventAt("emails", 1, "of January", "2026-01-31T00:00:00Z"))
	causes("emails", 79, "[]")
	causes("emails", 11, "[quota.warning emails 90 100]")
	w.Verify()
}

// stores reports whether a key or a value of the state, in any version, contains a text.
func (w *billingWorld) stores(text string) (found bool) {
	w.t.Helper()
	if err := w.Engine.Dump(w.t.Context(), w.Engine.Published(), nil, func(v storage.Version) error {
		found = found || bytes.Contains(v.Key, []byte(text)) || bytes.Contains(v.Value, []byte(text))
		return nil
	}); err != nil {
		w.t.Fatal(err)
	}
	return found
}

func TestUsageMetadataIsSealed(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	const metadata = `{"n":12345678901234567890,"to":"zqplant"}`
	if _, err := w.run(w.host, op.Call{Op: "usage.record", IdempotencyKey: strings.Repeat("k", 32)}, fmt.Sprintf(enforced,
		`{"metric":"emails","amount":1,"key":"zqkey","metadata":`+metadata+`},{"metric":"!","amount":1,"key":"k","metadata":`+metadata+`}`)); err != nil {
		t.Fatal(err)
	}
	type item struct {
		Key      string
		Metadata op.JSON
	}
	w.equal(fmt.Sprintf("%s", listed[item](w, w.owner, "usage.get", `"id":$org,"granularity":"event",`, 9)), "[{zqkey "+metadata+"}]")
	log := string(bytes.Join(w.EntriesFrom(0), nil))
	w.equal([]bool{strings.Contains(log, "zqkey"), w.stores("zqkey")}, "[true true]")
	w.equal([]bool{strings.Contains(log, "zqplant"), w.stores("zqplant")}, "[false false]")
}

func TestRepeatedUsageCallHasTheSameAnswer(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	input := fmt.Sprintf(enforced, strings.Join([]string{
		`{"metric":"a","amount":1,"key":"k","metadata":{"a":1}}`, usageEvent("a", 2, "k"), usageEvent("a", maxSafe, "sum"),
		usageEventAt("a", 1, "old", "2025-01-01T00:00:00Z"), usageEvent("!", 1, "k"),
	}, ","))
	var answers []string
	for i := range 2 {
		reply, err := w.run(w.host, op.Call{Op: "usage.record", IdempotencyKey: strings.Repeat("k", 32)}, input)
		if err != nil || reply.Replayed != (i == 1) {
			t.Fatalf("call %d: %+v, %v", i, reply, err)
		}
		answers = append(answers, string(reply.Output))
	}
	w.equal(answers[1], answers[0])
	for _, sentence := range []string{"recorded with another amount", "to 2^53", "35 days before", "1 to 64 characters"} {
		if !strings.Contains(answers[1], sentence) {
			t.Errorf("%q is not in %s", sentence, answers[1])
		}
	}
	w.equal([]any{w.usage("month"), len(w.entries("usage"))}, "[[a 2026-01-01=1/1] 1]")
}

func TestUsageEventsExpireAfter90Days(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.advance("2026-01-01 00:30:00")
	for call := range 6 {
		w.record(numbered(`{"metric":"a","amount":1,"key":"zqkey%d"}`, 500*call, 500))
	}
	w.advance("2026-01-20")
	w.record(usageEventAt("a", 7, "recorded later", "2026-01-01T00:00:00Z"))
	w.advance("2026-04-01 00:29:59")
	w.equal(len(w.usage("event")), 3001)
	w.equal(w.record(usageEvent("a", 1, "zqkey0")), "[duplicate]")

	w.jump("2026-04-01 01:00:00")
	commands := 0
	for ; commands < 10 && w.RunDeadlines(billing.EntityUsage) > 0; commands++ {
	}
	w.equal([]any{commands, w.usage("event")}, "[2 [a 2026-01-01=7/1]]")
	w.equal(w.record(usageEvent("a", 2, "zqkey2999")), "[recorded]")
	w.advance("2027-01-01")
	w.equal(w.usage("event"), "[]")
	for _, granularity := range []string{"hour", "day", "month"} {
		w.equal(len(w.usage(granularity)), 2)
		w.equal(w.usage(granularity)[0], "a 2026-01-01=3007/3001")
	}
}

func TestErasureRemovesEventsAndKeepsInvoices(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.Seal()
	erased, other := w.org, w.newOrg(w.owner)
	w.plan("pro", `"prices":[{"metric":"emails","amount":2}]`)
	w.subscribe("pro")
	w.record(`{"metric":"emails","amount":5,"key":"zqkey1","metadata":{"a":1}}`)
	w.advance("2026-02-10")
	w.record(usageEvent("emails", 7, "zqkey2"))
	final := string(w.invoiceReply("2026-01").Output)
	w.org = other
	w.record(usageEvent("emails", 1, "kept"))
	w.org = erased

	w.must(w.owner, "org.revoke", `{"id":$org}`)
	w.erase(w.org)
	w.equal([]any{w.usage("event"), w.usage("month"), w.stores("zqkey")}, "[[] [emails 2026-01-01=5/1 emails 2026-02-01=7/1] false]")
	w.equal(string(w.invoiceReply("2026-01").Output), final)
	w.refused(fault.Erased, w.host, "usage.record", enforced, usageEvent("emails", 7, "zqkey2"))
	w.org = other
	w.equal(w.usage("event"), "[emails 2026-02-10=1/1]")
	w.org = erased
	w.advance("2026-06-01") // the erased events expire, too
	w.equal(w.invoices(), "[2026-02 final pro 14 2026-01 final pro 10]")
	w.Verify()
}

func TestUsageGetSelectsTimes(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.advance("2026-02-02")
	for i, at := range []string{"2026-01-31T22:59:59.999999Z", "2026-01-31T23:00:00Z", "2026-02-01T00:30:00+01:00", "2026-02-01T00:00:00Z"} {
		w.record(usageEventAt("a", 1<<i, i, at))
	}
	for members, want := range map[string]string{
		``:                                "[a 2026-01-31=7/3 a 2026-02-01=8/1]",
		`"metric":"b",`:                   "[]",
		`"since":"2026-01-31T23:45:00Z",`: "[a 2026-01-31=7/3 a 2026-02-01=8/1]",
		`"until":"2026-02-01T00:00:00Z",`: "[a 2026-01-31=7/3]",
		`"granularity":"hour","since":"2026-01-31T23:00:00Z",`:                                 "[a 2026-01-31T23=6/2 a 2026-02-01=8/1]",
		`"granularity":"event","since":"2026-01-31T23:00:00Z","until":"2026-01-31T23:30:00Z",`: "[a 2026-01-31T23=2/1]",
	} {
		w.equal(w.usageWith(members, 1), want)
	}
	for members, pointer := range map[string]string{
		`"granularity":"week"`: "/granularity", `"metric":"stored_bytes"`: "/metric", `"since":"2026-02-01T00:00:00Z","until":"2026-01-01T00:00:00Z"`: "/until",
	} {
		w.equal(w.refused(fault.ValidationFailed, w.owner, "usage.get", `{"id":$org,%s}`, members)["pointer"], pointer)
	}
	for _, list := range []string{"usage.get", "invoice.list", "subscription.list"} {
		w.refused(fault.InvalidCursor, w.owner, list, `{"id":$org,"cursor":"x"}`)
	}
}

// Random events, with repeats, wrong times and closed months, give the results and the lists of a model.
func TestUsageEqualsModel(t *testing.T) {
	t.Parallel()
	for seed := range size.Of[uint64](3, 50) {
		w, r := newBillingWorld(t), rand.New(rand.NewPCG(seed, 3))
		w.plan("pro", `"prices":[]`)
		w.subscribe("pro")
		now, model := testkit.Start, usageModel{}
		metrics := []string{"a", "a.b", "a_b", "b"}
		for range 30 { // less than 90 days
			now = now.Add(time.Duration(1+r.IntN(70*60)) * time.Minute)
			w.advance(now.Format(time.DateTime))
			var events, want []string
			for range 1 + r.IntN(20) {
				metric, key, amount := pick(r, metrics...), fmt.Sprint(r.IntN(150)), pick[int64](r, -3, 0, 5, 1<<40)
				at := now.Add(time.Duration(10-r.IntN(pick(r, 20, 3000, 40*24*60)))*time.Minute + 30*time.Second)
				events, want = append(events, usageEventAt(metric, amount, key, at.Format(time.RFC3339))), append(want, model.add(metric, key, amount, at, now))
			}
			w.equal(w.record(events...), want)
		}
		for range 12 {
			granularity, metric := pick(r, "hour", "day", "month"), pick(r, "", "", pick(r, metrics...))
			since := testkit.Start.Add(time.Duration(r.IntN(60*24)-30*24) * time.Hour)
			until := since.Add(time.Duration(r.IntN(90*24)) * time.Hour)
			members := fmt.Sprintf(`"granularity":%q,"since":%q,"until":%q,`, granularity, since.Format(time.RFC3339), until.Format(time.RFC3339))
			if metric != "" {
				members += fmt.Sprintf(`"metric":%q,`, metric)
			}
			w.equal(w.usageWith(members, 1+r.IntN(20)), model.sums(metric, granularity, since, until))
		}
		w.equal(len(w.usageWith(`"granularity":"event",`, 7)), len(model))
	}
}

// usageModel has the recorded events of an organization with a subscription since testkit.Start, by metric and key.
type usageModel map[[2]string]usageModelEvent

type usageModelEvent struct {
	amount int64
	at     time.Time
}

func usageWindow(granularity string, at time.Time) time.Time {
	if granularity == "month" {
		return time.Date(at.Year(), at.Month(), 1, 0, 0, 0, 0, time.UTC)
	}
	return at.Truncate(map[string]time.Duration{"hour": time.Hour, "day": 24 * time.Hour}[granularity])
}

func (m usageModel) add(metric, key string, amount int64, at, now time.Time) string {
	switch earlier, repeated := m[[2]string{metric, key}]; {
	case repeated && earlier.amount == amount:
		return "duplicate"
	case repeated:
		return "idempotency-key-reused /key"
	case now.Sub(at) > 35*24*time.Hour || at.Sub(now) > 5*time.Minute:
		return "validation-failed /at"
	case !at.Before(testkit.Start) && !now.Before(usageWindow("month", at).AddDate(0, 1, 3)):
		at = now
	}
	m[[2]string{metric, key}] = usageModelEvent{amount, at}
	return "recorded"
}

func (m usageModel) sums(metric, granularity string, since, until time.Time) (all []string) {
	sums := map[string][2]int64{}
	for id, e := range m {
		if start := usageWindow(granularity, e.at); (metric == "" || metric == id[0]) && !start.Before(usageWindow(granularity, since)) && start.Before(until) {
			name := id[0] + " " + strings.TrimSuffix(start.Format("2006-01-02T15"), "T00")
			sums[name] = [2]int64{sums[name][0] + e.amount, sums[name][1] + 1}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		all = append(all, fmt.Sprintf("%s=%d/%d", name, sums[name][0], sums[name][1]))
	}
	return all
}

// No text between two valid events makes a call fail internally, or count an event twice.
func FuzzUsageRecord(f *testing.F) {
	f.Add(usageEvent("emails", 150, "batch-1"))
	f.Add(`{"metric":"a","amount":-9007199254740991,"key":"\u0000","at":"2026-01-01T01:00:00+01:00","metadata":{"a":[1e400]}}`)
	f.Add(`null,[],{"metric":"keys","amount":1.0,"key":"k","sealed":"x"},{"$result":[0,"id"]}`)
	f.Fuzz(func(t *testing.T, events string) {
		w := newBillingWorld(t)
		input := fmt.Sprintf(`{"events":[%s,%s,%s],"id":$org}`, usageEvent("a", 1, "first"), events, usageEvent("b", 1, "last"))
		recorded := 0
		for range 2 {
			reply, err := w.run(w.host, op.Call{Op: "usage.record"}, input)
			if f, ok := fault.Of(err); ok && f.Code != fault.Internal {
				continue
			} else if err != nil {
				t.Fatal(err)
			}
			if out := decoded[billing.RecordOutput](w, reply); !out.DryRun {
				recorded += len(slices.DeleteFunc(out.Items, func(r billing.EventResult) bool { return r.Status != billing.Recorded }))
			}
		}
		w.equal(len(w.usage("event")), recorded)
	})
}

// erase runs the erasure of a user or an organization to its end.
func (w *billingWorld) erase(subject urn.ID) {
	w.t.Helper()
	id := w.field("id", w.Admin(), "erasure.create", `{"subject_id":%q,"reason":"ticket 17"}`, subject)
	var eraser erasure.Eraser
	for round := 0; w.field("status", w.Admin(), "erasure.get", `{"id":%q}`, id) != "erased"; round++ {
		_, _, err := eraser.Round(w.t.Context(), w.Gateway)
		if err == nil {
			err = retention.Sweep(w.t.Context(), w.Gateway)
		}
		if err != nil || round > 500 {
			w.t.Fatalf("round %d of the erasure: %v", round, err)
		}
	}
}
