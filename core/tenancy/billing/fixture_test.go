package billing_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// maxSafe is the highest amount, sum and total.
const maxSafe int64 = 1<<53 - 1

const (
	ann  urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"
	bea  urn.ID = "usr_01890a5d0c1e7000a0000000000000a2"
	cyd  urn.ID = "usr_01890a5d0c1e7000a0000000000000a3"
	sam  urn.ID = "usr_01890a5d0c1e7000a0000000000000a5"
	host urn.ID = "svc_01890a5d0c1e7000a0000000000000a6"
)

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// billingWorld is a store on 1 January 2026 with a host, and an organization that ann owns.
type billingWorld struct {
	*testkit.Solo
	t           testing.TB
	host, owner op.Runner
	hostToken   string
	org         urn.ID
	// keys is the number of keys that use has generated.
	keys int
}

func newBillingWorld(tb testing.TB) *billingWorld {
	tb.Helper()
	return billingWorldOver(tb, testkit.New(tb))
}

func billingWorldOver(tb testing.TB, s *testkit.Solo) *billingWorld {
	tb.Helper()
	w := &billingWorld{Solo: s, t: tb}
	w.hostToken = w.Host(host)
	w.host, w.owner = w.As(w.hostToken), w.User(ann)
	w.org = w.newOrg(w.owner)
	return w
}

func (w *billingWorld) newOrg(owner op.Runner) urn.ID {
	w.t.Helper()
	return decoded[org.Created](w, w.must(owner, "org.create", `{}`)).Org.ID
}

// expand replaces $org in an input by the organization as a JSON string.
func (w *billingWorld) expand(input string) string {
	return strings.ReplaceAll(input, "$org", `"`+string(w.org)+`"`)
}

// run makes a call with the expanded input.
func (w *billingWorld) run(as op.Runner, call op.Call, input string) (*op.Reply, error) {
	call.Input = op.JSON(w.expand(input))
	return as.Run(w.t.Context(), &call)
}

func (w *billingWorld) must(as op.Runner, name, format string, args ...any) *op.Reply {
	w.t.Helper()
	reply, err := w.run(as, op.Call{Op: name}, fmt.Sprintf(format, args...))
	if err != nil {
		w.t.Fatalf("%s %.300s: %v", name, fmt.Sprintf(format, args...), err)
	}
	return reply
}

// field returns a member of the output of a call.
func (w *billingWorld) field(member string, as op.Runner, name, format string, args ...any) string {
	w.t.Helper()
	return fmt.Sprint(decoded[map[string]any](w, w.must(as, name, format, args...))[member])
}

// refused is Refused with the expanded input.
func (w *billingWorld) refused(code fault.Code, as op.Runner, name, format string, args ...any) map[string]any {
	w.t.Helper()
	return w.Refused(code, as, name, "%s", w.expand(fmt.Sprintf(format, args...)))
}

func decoded[Out any](w *billingWorld, reply *op.Reply) (out Out) {
	w.t.Helper()
	if err := json.Unmarshal(reply.Output, &out); err != nil {
		w.t.Fatal(err)
	}
	return out
}

// listed returns all items of a list, from pages of a size. members are the other members of the input, each followed by a comma.
func listed[Item any](w *billingWorld, as op.Runner, name, members string, size int) (all []Item) {
	w.t.Helper()
	for cursor := ""; ; {
		page := decoded[op.Page[Item]](w, w.must(as, name, `{%s%s"limit":%d}`, members, cursor, size))
		all = append(all, page.Items...)
		if len(page.Items) > size || len(all) > 10_000 {
			w.t.Fatalf("%s has %d items in a page of %d, and %d so far", name, len(page.Items), size, len(all))
		}
		if page.NextCursor == "" {
			return all
		}
		cursor = fmt.Sprintf(`"cursor":%q,`, page.NextCursor)
	}
}

func (w *billingWorld) equal(got, want any) {
	w.t.Helper()
	testkit.EqualText(w.t, got, want)
}

// jump sets the clock to a day, or to a time such as "2026-02-03 23:59:59", without running deadlines.
func (w *billingWorld) jump(to string) {
	w.t.Helper()
	at, err := time.Parse(time.DateTime[:len(to)], to)
	if err != nil || at.Before(w.Clock.Now()) {
		w.t.Fatalf("the clock cannot go to %s: %v", to, err)
	}
	w.Clock.Advance(at.Sub(w.Clock.Now()))
}

// advance is jump with all deadlines that become due.
func (w *billingWorld) advance(to string) {
	w.t.Helper()
	w.jump(to)
	for round := 0; len(w.Due()) > 0; round++ {
		w.RunDeadlines("")
		if round > 100 {
			w.t.Fatalf("the deadlines %v stay due", w.Due())
		}
	}
}

// plan sets a plan in euros with other members.
func (w *billingWorld) plan(name, members string) {
	w.t.Helper()
	w.must(w.host, "plan.set", `{"name":%q,"currency":"EUR",%s}`, name, members)
}

func (w *billingWorld) subscribe(plan string) {
	w.t.Helper()
	w.must(w.host, "subscription.set", `{"id":$org,"plan":%q}`, plan)
}

// record records events, and returns for each its status, or its code and first pointer.
func (w *billingWorld) record(events ...string) []string {
	w.t.Helper()
	return w.results(w.must(w.host, "usage.record", `{"id":$org,"events":[%s]}`, strings.Join(events, ",")))
}

func (w *billingWorld) results(reply *op.Reply) (all []string) {
	w.t.Helper()
	for _, r := range decoded[billing.RecordOutput](w, reply).Items {
		switch {
		case (r.Status == billing.Failed) != (r.Error != nil), r.Error != nil && len(r.Error.Errors) == 0:
			w.t.Fatalf("a result is incomplete: %s", reply.Output)
		case r.Error != nil:
			r.Status = r.Error.Code + " " + r.Error.Errors[0].Pointer
		}
		all = append(all, r.Status)
	}
	return all
}

func usageEvent(metric string, amount int64, key any) string {
	return fmt.Sprintf(`{"metric":%q,"amount":%d,"key":"%v"}`, metric, amount, key)
}

func usageEventAt(metric string, amount int64, key any, at string) string {
	return fmt.Sprintf(`{"metric":%q,"amount":%d,"key":"%v","at":%q}`, metric, amount, key, at)
}

// use records one event with a new key.
func (w *billingWorld) use(metric string, amount int64) {
	w.t.Helper()
	w.keys++
	w.equal(w.record(usageEvent(metric, amount, fmt.Sprint("use-", w.keys))), "[recorded]")
}

// useAt records one event with a new key, at a time such as "2026-02-03T10:00:00".
func (w *billingWorld) useAt(metric string, amount int64, at string) {
	w.t.Helper()
	w.keys++
	w.equal(w.record(usageEventAt(metric, amount, fmt.Sprint("use-", w.keys), at+"Z")), "[recorded]")
}

func (w *billingWorld) cancel() {
	w.t.Helper()
	w.must(w.host, "subscription.set", `{"id":$org,"plan":null}`)
}

// lines returns the lines of an invoice as "kind plan metric quantity=amount currency", without the parts that are absent.
func (w *billingWorld) lines(month string) string {
	w.t.Helper()
	var all []string
	for _, l := range w.invoice(month).Lines {
		text := fmt.Sprintf("%s %s %s %d=%v %s", l.Kind, l.Plan, l.Metric, l.Quantity, orNull(l.Amount), l.Currency)
		all = append(all, strings.Join(strings.Fields(text), " "))
	}
	return strings.Join(all, ", ")
}

// usage returns the items of usage.get as "metric hour=amount/events".
func (w *billingWorld) usage(granularity string) []string {
	w.t.Helper()
	return w.usageWith(fmt.Sprintf(`"granularity":%q,`, granularity), 200)
}

func (w *billingWorld) usageWith(members string, pageSize int) (all []string) {
	w.t.Helper()
	type item struct {
		Metric, At     string
		Amount, Events int64
	}
	for _, i := range listed[item](w, w.host, "usage.get", `"id":$org,`+members, pageSize) {
		all = append(all, fmt.Sprintf("%s %s=%d/%d", i.Metric, strings.TrimSuffix(i.At[:len("2026-01-01T00")], "T00"), i.Amount, i.Events))
	}
	return all
}

func (w *billingWorld) invoiceReply(month string) *op.Reply {
	w.t.Helper()
	return w.must(w.host, "invoice.get", `{"id":$org,"month":%q}`, month)
}

func (w *billingWorld) invoice(month string) billing.Invoice {
	w.t.Helper()
	return decoded[billing.Invoice](w, w.invoiceReply(month))
}

// invoices returns all invoices, newest first, as "month status plan total".
func (w *billingWorld) invoices() (all []string) {
	w.t.Helper()
	for _, i := range listed[billing.Invoice](w, w.host, "invoice.list", `"id":$org,`, 2) {
		all = append(all, fmt.Sprint(i.Month, " ", i.Status, " ", i.Plan, " ", orNull(i.Total)))
	}
	return all
}

func orNull(n *int64) any {
	if n == nil {
		return "null"
	}
	return *n
}

// entries returns the audit entries of the changes of an entity, oldest first.
func (w *billingWorld) entries(entity string) []audit.Entry {
	w.t.Helper()
	return listed[audit.Entry](w, w.Admin(), "audit.entries", fmt.Sprintf(`"entity":%q,"outcome":"ok","order":"sequence",`, entity), 200)
}

func (w *billingWorld) lastEntry(entity string) urn.ID {
	w.t.Helper()
	all := w.entries(entity)
	return all[len(all)-1].ID
}

// events returns the events of some types that a caller sees, each with its type and some members of its data.
func (w *billingWorld) events(as op.Runner, types string, members ...string) (all []string) {
	w.t.Helper()
	for _, e := range listed[events.Event](w, as, "event.list", fmt.Sprintf(`"type":%q,`, types), 200) {
		data := decoded[map[string]op.JSON](w, &op.Reply{Output: *e.Data})
		for _, m := range members {
			e.Type += " " + strings.Trim(string(data[m]), `"`)
		}
		all = append(all, e.Type)
	}
	return all
}

// member returns a new user with a role in the organization.
func (w *billingWorld) member(id urn.ID, role string) op.Runner {
	w.t.Helper()
	as := w.User(id)
	w.must(w.host, "org.add_member", `{"id":$org,"usr_id":%q,"role":%q}`, id, role)
	return as
}

// holder returns a new user with a cluster permission.
func (w *billingWorld) holder(id urn.ID, p op.Permission) op.Runner {
	w.t.Helper()
	as := w.User(id)
	w.must(w.Admin(), "principal.permit", `{"id":%q,"permission":%q}`, id, p)
	return as
}
