package sync

import (
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestKnownLeakIsHeldBack(t *testing.T) {
	t.Parallel()
	const password = "k7Qw-9xZp-2Lm4"
	const leaking = `{"dsn":"postgres://app:` + password + `@db"}`
	a, b := testkit.Sides(t)
	a.Connect(connector.TermsInput{Send: []string{"invoice"}})
	l := newLink(t.Context(), a.ID, &SenderConfig{Store: a.Store.Gateway}, newSignal())
	defer l.stop()
	a.View(func(v *op.View) { l.queue.Store(newQueue(audit.Size(v))) })
	reader := newTrail(func() map[urn.ID]*link { return map[urn.ID]*link{a.ID: l} }, func(state.View) {})
	commit := func(differences ...string) {
		t.Helper()
		a.View(func(v *op.View) { reader.read(v) })
		q := l.queue.Load()
		next := q.peek(a.Flow().Out.Position)
		in := exchange.CommitInput{Step: exchange.StepOf(a.Flow()), Changes: next.changes, Position: next.through}
		in.Comparison = &exchange.Comparison{Differences: differences, Done: true}
		done, err := newDataLane(l, nil).commitUnheld(t.Context(), &call{side: side{Row: a.Row()}}, in)
		if err != nil || done.Changes != len(in.Changes) || done.Differences != len(differences) {
			t.Fatalf("committed %+v of %+v: %v", done, in, err)
		}
		q.drop(in.Changes)
	}
	expect := func(step string, id urn.ID, want string) {
		t.Helper()
		if err := a.SendBatch(); err != nil {
			t.Fatal(err)
		}
		b.Store.System(connector.Renew.Operation, b.Heartbeat())
		if got := string(b.Imports()[id].Data); got != want {
			t.Fatalf("%s: the partner has %q, want %q", step, got, want)
		}
	}

	queued := a.Share("invoice", leaking)
	commit()
	shared, clean := a.Share("invoice", leaking), a.Share("invoice", `{"n":1}`)
	db := secrets.Input{ID: testkit.Must(a, secrets.Create.Call, secrets.CreateInput{Name: "db", Value: password}).ID}
	a.Store.System(leak.Report.Operation, leak.ReportInput{Found: []leak.Found{
		{SecretID: db.ID, Version: 1, ObjectID: queued, ObjectVersion: 1}, {SecretID: db.ID, Version: 1, ObjectID: shared, ObjectVersion: 1},
	}})
	expect("a finding after the batch", queued, "")
	commit(string(queued), "obj_00000000000000000000000000000000", "invalid")
	if n := a.Flow().Out.InFlight.Items; n != 2 {
		t.Errorf("the batch has %d items, want the clean object and a withdrawal", n)
	}
	expect("an open finding", shared, "")
	listed := testkit.Must(a, exchange.Traffic.Call, exchange.TrafficInput{ID: a.ID, Outcome: exchange.Withheld}).Items
	if len(listed) != 2 || listed[0].ObjectID != string(shared) || listed[0].Code != "secret-leak-detected" {
		t.Errorf("the traffic withholds %+v", listed)
	}
	expect("another object", clean, `{"n":1}`)

	before := a.Store.Published()
	testkit.Must(a, objects.Update.Call, objects.UpdateInput{ID: shared, Data: op.JSON(`{"n":2}`)})
	commit()
	expect("a clean version", shared, `{"n":2}`)
	testkit.Must(a, temporal.Create.Call, temporal.CreateInput{Target: string(shared), At: strconv.FormatUint(before, 10)})
	commit()
	expect("a rollback", shared, `{"n":2}`)

	for _, id := range []urn.ID{shared, queued} {
		testkit.Must(a, leak.Dismiss.Call, leak.DismissInput{Input: db, ObjectID: id})
		commit()
		expect("a dismissal", id, leaking)
	}
}
