package exchange_test

import (
	"bytes"
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

// hideFromConnector binds a new redaction rule for one member.
func hideFromConnector(t *testing.T, s *testkit.Side, member string) {
	t.Helper()
	type members = map[string]any
	rule := testkit.Call(t, s.Store.Admin(), op.Call{Op: "rule.create"}, members{
		"name": member, "rule_type": "redaction", "effect": "deny", "conditions": members{"redactions": members{member: members{"strategy": "omit"}}},
	})
	testkit.Call(t, s.Store.Admin(), op.Call{Op: "rule.bind"}, members{"id": rule["id"], "target_type": "connector", "target_id": s.ID})
}

func TestSealedClustersExchangeObjects(t *testing.T) {
	t.Parallel()
	a, b := connectors.Sealed(t)
	id := a.Share("invoice", `{"iban":"planted","n":"planted 1"}`)
	update := func(data string) {
		testkit.Must(a, objects.Update.Call, objects.UpdateInput{ID: id, Data: op.JSON(data)})
	}
	want := func(data string, differences int) {
		t.Helper()
		b.Store.System(connector.Renew.Operation, b.Heartbeat())
		if got := b.Imports()[id].Data; string(got) != data || len(a.Differences()) != differences {
			t.Fatalf("the copy is %s, want %s; the differences are %q", got, data, a.Differences())
		}
	}
	commit := func(in exchange.CommitInput) {
		t.Helper()
		a.Store.System(exchange.Commit.Operation, in)
		if err := a.SendBatch(); err != nil {
			t.Fatal(err)
		}
	}
	commit(a.Changes(id))
	want(`{"iban":"planted","n":"planted 1"}`, 0)

	planned := a.Changes(id) // without a mask
	hideFromConnector(t, a, "iban")
	commit(planned)
	want(`{"iban":"planted","n":"planted 1"}`, 1)
	a.Compare()
	want(`{"n":"planted 1"}`, 0)
	if e := testkit.Must(a, exchange.ObjectEvidence.Call, exchange.EvidenceInput{ID: id}); e.Data != `{"n":"planted 1"}` {
		t.Errorf("the evidence is for %s", e.Data)
	}

	update(`{"iban":"planted","n":"planted 2"}`)
	planned = a.Changes(id)
	update(`{"iban":"planted","m":3,"n":"planted 3"}`) // it does not keep the planned version back
	commit(planned)
	want(`{"n":"planted 2"}`, 1)

	planned, last := a.Changes(id), a.Flow().Out.Last
	hideFromConnector(t, a, "m")
	commit(planned)
	if a.Flow().Out.Last != last || a.Flow().Out.Position >= planned.Changes[0].Sequence {
		t.Error("a batch has a version under an earlier mask, or has passed it")
	}
	commit(a.Changes(id))
	want(`{"n":"planted 3"}`, 0)

	for _, s := range []*testkit.Side{a, b} {
		if bytes.Contains(bytes.Join(s.Store.EntriesFrom(0), nil), []byte("planted")) {
			t.Error("the log contains content")
		}
	}
}

func TestBatchInFlightSkipsColdAndPurgedVersions(t *testing.T) {
	t.Parallel()
	a, b := connectors.Sealed(t)
	cold, purged, kept := a.Share("invoice", `{"n":1}`), a.Share("invoice", `{}`), a.Share("invoice", `{}`)
	a.Store.System(exchange.Commit.Operation, a.Changes(cold, purged, kept))
	testkit.Must(a, objects.Update.Call, objects.UpdateInput{ID: cold, Data: op.JSON(`{"n":2}`)})
	for _, step := range []struct {
		name string
		in   map[string]any
	}{{"object.set_tier", map[string]any{"id": cold, "tier": "cold"}}, {"object.delete", map[string]any{"id": purged}}, {"object.purge", map[string]any{"id": purged}}} {
		testkit.Call(t, a.Owner, op.Call{Op: step.name}, step.in)
	}
	if c := a.Batch().Contents; !c[0].Absent || !c[1].Absent || c[2].Absent || a.SendBatch() != nil {
		t.Fatalf("the contents are %+v", c)
	}
	a.Send(cold, purged)
	if copies := b.Imports(); len(copies) != 2 || string(copies[cold].Data) != `{"n":2}` {
		t.Errorf("the copies are %+v", copies)
	}
}
