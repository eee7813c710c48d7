package exchange_test

import (
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

func wantEvidence(t *testing.T, s *side, in exchange.EvidenceInput, data string) wire.ObjectEvidence {
	t.Helper()
	e := testkit.Must(s, exchange.ObjectEvidence.Call, in)
	if _, err := e.Verify(); err != nil || e.Data != data {
		t.Fatalf("%+v: the evidence is for %s, want %s: %v", in, e.Data, data, err)
	}
	return e
}

func TestEvidenceOnBothSides(t *testing.T) {
	t.Parallel()
	const first, third = `{"price":1.10,"title":"<Größe> \"x\""}`, `{"n":3}`
	a, b, _ := busy(t)
	id := a.Share("invoice", first)
	missing := func(in exchange.EvidenceInput) {
		t.Helper()
		_ = testkit.Fails(t, fault.NotFound, a.Owner, exchange.ObjectEvidence.Call, in)
	}
	commit(t, a, a.Changes(a.Share("invoice", `{}`), id))
	missing(exchange.EvidenceInput{ID: id}) // no receipt yet
	sendBatch(t, a)
	for _, data := range []string{`{"n":2}`, third} {
		testkit.Must(a, objects.Update.Call, objects.UpdateInput{ID: id, Data: op.JSON(data)})
	}
	a.Send(id)
	missing(exchange.EvidenceInput{ID: id, Version: 2}) // it was skipped
	copied := b.Imports()[id].ID
	for s, id := range map[*side]urn.ID{a: id, b: copied} {
		wantEvidence(t, s, exchange.EvidenceInput{ID: id, Version: 1}, first)
		if e := wantEvidence(t, s, exchange.EvidenceInput{ID: id}, third); e.Version != 3 || e.SenderKey != b.Row().Partner.LogKey || e.ReceiverKey != a.Row().Partner.LogKey {
			t.Errorf("got %+v", e)
		}
	}
	for range 2 { // the receipt keeps the key of its time
		b.Restore(b.Store.Length())
		b.Settle()
		wantEvidence(t, a, exchange.EvidenceInput{ID: id}, third)
		testkit.Must(b, connector.Resume.Call, connector.ResumeInput{ID: b.ID})
		b.Settle()
		id = a.Share("invoice", third)
		a.Send(id)
	}
	testkit.Must(a, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: a.Row().OutgoingScopeID(), ObjectID: id})
	testkit.Must(a, connector.Revoke.Call, connector.Input{ID: a.ID})
	wantEvidence(t, a, exchange.EvidenceInput{ID: id}, third)
}

func TestEvidenceNeedsTheContentAndTheConnector(t *testing.T) {
	t.Parallel()
	a, b := connectors.ForOrders(t)
	const ben = "usr_01890a5d0c1e7000a0000000000000e2"
	id := b.Share("order", `{"iban":"DE02"}`)
	b.Send(id)
	in := exchange.EvidenceInput{ID: a.Imports()[id].ID}
	reader := connectors.Member(a, ben, tenancy.Member)
	_ = testkit.Fails(t, fault.NotFound, reader, exchange.ObjectEvidence.Call, in)
	testkit.Must(a, tenancy.Add.Call, tenancy.AddInput{ID: a.Row().IncomingScopeID, PrincipalID: ben, Role: tenancy.Viewer})
	_ = testkit.Fails(t, fault.PermissionDenied, reader, exchange.ObjectEvidence.Call, in)
	wantEvidence(t, a, in, `{"iban":"DE02"}`)

	testkit.Hide(t, a.Store.Admin(), testkit.OrgOwner, `{"iban":{"strategy":"omit"}}`)
	_ = testkit.Fails(t, fault.PermissionDenied, a.Owner, exchange.ObjectEvidence.Call, in)
}
