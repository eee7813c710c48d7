package webhook

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// The events of one entry are delivered, retried and listed one by one, also by the next leader.
func TestImportsOfOneEntry(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	w := worldOver(t, s)
	c := script.NewImporter(must(w, w.alice, org.Create.Call, org.CreateInput{}).Org.ID, alice)
	c.Lease(time.Hour)
	h := w.hook(w.alice, webhook.CreateInput{ScopeID: c.Incoming, Payload: webhook.Full})
	imports := c.ReceiveMany("note", 12)
	w.start()
	got := map[urn.ID]*message{}
	for range imports {
		m, status := h.next(), http.StatusNoContent
		got[m.TargetID] = m
		if m.TargetID == imports[1] || m.TargetID == imports[10] {
			status = http.StatusInternalServerError
		}
		w.equal(len(m.answer(status).Target) > 0, true)
	}
	w.equal(len(got), len(imports))
	second, eleventh := got[imports[1]], got[imports[10]]
	w.await(func() bool {
		p, rows := h.progress()
		return p.Position.Sequence >= second.Sequence && rows == 2
	})

	h.always.Store(http.StatusNoContent)
	w.restartAfter(10 * time.Minute)
	retried := []urn.ID{h.next().ID, h.next().ID}
	slices.SortFunc(retried, events.CompareIDs)
	w.equal(retried, []urn.ID{second.ID, eleventh.ID})
	h.await(second, webhook.Delivered, 2)
	h.await(eleventh, webhook.Delivered, 2)

	must(w, w.alice, webhook.Redeliver.Call, webhook.RedeliverInput{ID: h.ID, EventID: second.ID})
	w.equal(h.next().TargetID, imports[1])
	in := webhook.DeliveriesInput{ID: h.ID, Paging: op.Paging{Limit: 1}}
	for _, id := range slices.Backward(imports) {
		page := must(w, w.alice, webhook.Deliveries.Call, in)
		w.equal(page.Items[0].EventID, got[id].ID)
		in.Cursor = string(page.NextCursor)
	}
}

func TestRewindKeepsEntriesWhole(t *testing.T) {
	of := func(sequence uint64, p phase) *delivery {
		return &delivery{event: &events.Event{Sequence: sequence}, phase: p}
	}
	c := cursor{read: 9, deliveries: []*delivery{of(5, finished), of(5, ready), of(7, ready), of(7, ready)}}
	c.rewind(0)
	if c.read != 6 || len(c.deliveries) != 2 {
		t.Errorf("the cursor is at %d with %d deliveries", c.read, len(c.deliveries))
	}
}
