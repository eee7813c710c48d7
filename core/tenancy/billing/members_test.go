package billing_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const seatPlan = `"prices":[{"metric":"members","amount":100}]`

// seats returns the peak of the members in the current month, after it has checked the counters.
func (w *billingWorld) seats() int64 {
	w.t.Helper()
	report := decoded[op.Page[struct{ Outcome string }]](w, w.must(w.Admin(), "compliance.run", `{"checks":"usage_integrity"}`))
	w.equal(report.Items[0].Outcome, "passed")
	return w.invoice("current").Lines[0].Quantity
}

func (w *billingWorld) nextMonth() {
	w.t.Helper()
	w.advance(usageWindow("month", w.Clock.Now()).AddDate(0, 1, 1).Format(time.DateOnly))
}

func TestMembersArePricedByTheirPeak(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", seatPlan)
	w.subscribe("pro")
	// step makes a change, and checks the peak of its month and the number that the next month begins with.
	step := func(want string, as op.Runner, name, format string, args ...any) (id string) {
		t.Helper()
		id = w.field("id", as, name, format, args...)
		peak := w.seats()
		w.nextMonth()
		w.equal(fmt.Sprint(name, " ", peak, " ", w.seats()), name+" "+want)
		return id
	}
	const add = `{"id":$org,"usr_id":%q,"role":"member"}`
	asBea := w.User(bea)
	w.User(cyd)
	step("1 1", w.owner, "principal.create", `{"kind":"service","org_id":$org}`)
	step("1 1", w.owner, "principal.create", `{"kind":"team","org_id":$org}`)
	id := step("2 2", w.owner, "org.add_member", add, bea) // an offer gives access
	step("2 2", asBea, "offer.accept", `{"id":%q}`, id)
	id = step("2 2", w.owner, "membership.change_role", `{"id":%q,"new_role":"admin"}`, id)
	step("2 1", w.owner, "membership.suspend", `{"id":%q}`, id)
	step("2 2", w.owner, "membership.reinstate", `{"id":%q}`, id)
	step("2 1", w.owner, "membership.admin_remove", `{"id":%q}`, id)
	step("2 2", w.Admin(), "rollback.create", `{"entry_id":%q}`, w.lastEntry("membership"))
	step("2 1", w.Admin(), "principal.archive", `{"id":%q}`, bea)
	id = step("2 2", w.host, "org.add_member", add, cyd)
	step("2 1", w.host, "membership.self_leave", `{"id":%q}`, id)
	end := usageWindow("month", w.Clock.Now()).AddDate(0, 1, 0).Format(time.RFC3339)
	step("2 1", w.host, "org.add_member", `{"id":$org,"usr_id":%q,"role":"member","expires_at":%q}`, cyd, end)
	w.Verify()
}

func TestErasureFreesTheSeat(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.Seal()
	w.plan("pro", seatPlan)
	w.subscribe("pro")
	w.member(bea, "editor")
	w.erase(bea)
	w.equal(w.seats(), 2)
	w.nextMonth()
	w.equal(w.seats(), 1)
	w.Verify()
}

func TestEarlierMembersCountAfterTheRaise(t *testing.T) {
	t.Parallel()
	w := billingWorldOver(t, testkit.At(t, 11))
	user := func(n int) urn.ID { return urn.ID(fmt.Sprintf("usr_01890a5d0c1e7000a0000000001%05d", n)) }
	for n := range 510 { // more than one step of the search
		w.must(w.Admin(), "principal.create", `{"id":%q,"kind":"user"}`, user(n))
		w.must(w.host, "org.add_member", `{"id":$org,"usr_id":%q,"role":"member"}`, user(n))
	}
	w.must(w.Admin(), "principal.archive", `{"id":%q}`, user(0))
	w.must(w.Admin(), "cluster.raise_level", `{"level":12}`)
	w.must(w.Admin(), "principal.archive", `{"id":%q}`, user(1))
	w.must(w.Admin(), "principal.archive", `{"id":%q}`, user(509))
	w.member(bea, "viewer")
	w.advance("2026-01-02")
	w.plan("pro", seatPlan)
	w.subscribe("pro")
	w.equal(w.seats(), 1+510-3+1)
}

func TestArchivalFreesSeatsInSteps(t *testing.T) {
	t.Parallel()
	w := newBillingWorld(t)
	w.plan("pro", seatPlan)
	w.User(bea)
	for range 120 {
		w.org = w.newOrg(w.owner)
		w.must(w.host, "org.add_member", `{"id":$org,"usr_id":%q,"role":"member"}`, bea)
	}
	w.subscribe("pro")
	w.must(w.Admin(), "principal.archive", `{"id":%q}`, bea)
	w.equal([]any{len(w.Due()), w.seats()}, "[1 2]")
	w.advance("2026-01-02")
	w.nextMonth()
	w.equal(w.seats(), 1)
}
