package exchange_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

func commit(t *testing.T, s *side, in exchange.CommitInput) exchange.Committed {
	t.Helper()
	done, err := exchange.Commit.Call(t.Context(), s.Store.Gateway.System(), in)
	if err != nil {
		t.Fatal(err)
	}
	return done
}

func sendBatch(t *testing.T, s *side) {
	t.Helper()
	if err := s.SendBatch(); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyAllowedObjectsLeave(t *testing.T) {
	a, b := connectors.ForOrders(t)
	deny(t, b, `{"action":"read","object_type":"quote"}`)
	private := testkit.Must(b, objects.Create.Call, objects.CreateInput{Type: "order", Data: op.JSON(`{}`)}).ID
	allowed, denied, other := b.Share("order", `{"n":1}`), b.Share("quote", `{}`), b.Share("memo", `{}`)
	testkit.Must(b, objects.Update.Call, objects.UpdateInput{ID: allowed, Data: op.JSON(`{"n":2}`)})
	commit(t, b, b.Changes(private, allowed, denied, other, allowed))
	request := wire.Encode(b.Batch())
	for _, id := range []urn.ID{private, denied, other, testkit.OrgOwner} {
		if strings.Contains(request, string(id)) {
			t.Errorf("the request contains %s", id)
		}
	}

	sendBatch(t, b)
	b.Send()
	status := b.Connector().Status
	if !maps.Equal(status.Dropped, connector.Counts{wire.CodeDeniedByRule: 1, wire.CodeTypeNotAllowed: 1}) || status.Sent.Number != 1 {
		t.Errorf("dropped %v, sent %+v", status.Dropped, status.Sent)
	}

	if got := a.Imports()[allowed]; string(got.Data) != `{"n":2}` || got.Origin.Version != 2 {
		t.Errorf("the copy is %+v", got)
	}

	connectors.SettleTerms(a, connector.TermsInput{Receive: []string{}})
	b.Compare()
	if len(a.Imports()) != 0 {
		t.Error("a copy of a type outside the terms remains")
	}
}

func TestContentThatMayNoLongerLeaveIsAbsent(t *testing.T) {
	a, b := connectors.ForOrders(t)
	id := a.Share("invoice", `{"n":1}`)
	commit(t, a, a.Changes(id))
	testkit.Must(a, objects.Delete.Call, objects.DeleteInput{ID: id})
	if got := receive(t, b, a.Batch()); got != "1/1-1 1:unchanged:absent" {
		t.Errorf("got %s", got)
	}
}

func TestCommandsOfAFormerLeader(t *testing.T) {
	a, b := connectors.ForOrders(t)
	in := a.Changes(a.Share("invoice", `{}`))
	commit(t, a, in)
	for _, again := range []exchange.CommitInput{in, a.Changes()} {
		_ = testkit.Fails(t, fault.VersionConflict, a.Store.Gateway.System(), exchange.Commit.Call, again)
	}
	receipt, err := b.Receive(a.Batch())
	if err != nil {
		t.Fatal(err)
	}
	sendBatch(t, a)
	_ = testkit.Fails(t, fault.VersionConflict, a.Store.Gateway.System(), exchange.Acknowledge.Call, receipt)
	if got := b.Flow().In.Outcomes; !maps.Equal(got, connector.Counts{wire.Applied: 1}) {
		t.Errorf("the outcomes are %v", got)
	}
}

func TestForgedReceipts(t *testing.T) {
	a, b := connectors.ForOrders(t)
	commit(t, a, a.Changes(a.Share("invoice", `{}`)))
	batch := a.Batch().Statement
	for _, c := range []struct {
		receipt wire.Receipt
		want    fault.Code
	}{
		{wire.Receipt{Batch: wire.Digest(""), Epoch: 1, First: 1, Last: 1}, fault.StaleEpoch},
		{wire.Receipt{Batch: batch.Hash(), Epoch: 1, First: 1, Last: 1<<64 - 1}, fault.StatementInvalid},
		{wire.Receipt{Batch: batch.Hash(), Epoch: 1, First: 1, Last: 1, Exceptions: []wire.Exception{{Number: 2, Outcome: wire.Rejected}}}, fault.StatementInvalid},
		{wire.Receipt{Batch: batch.Hash(), Epoch: 1, First: 1, Last: 1, Exceptions: []wire.Exception{{Number: 1, Outcome: wire.Rejected, Code: "new"}}}, ""},
	} {
		in := exchange.AcknowledgeInput{ID: a.ID}
		in.Statement, in.Growth = b.Forge(wire.ActionReceipt, wire.Encode(c.receipt))
		_ = testkit.Fails(t, c.want, a.Store.Gateway.System(), exchange.Acknowledge.Call, in)
	}
}

// The fullest batches fit into a request, and their commands into the log of the receiver.
func TestLargestBatches(t *testing.T) {
	t.Parallel()
	const maxRequest = 1 << 20
	const maxEntry = 3 << 19 // the gateway accepts a third more

	longest := func(filler string) string { return "a" + strings.Repeat(filler, wire.MaxName-2) + "z" }
	for _, c := range []struct {
		name, typ, filler string
		size, count, fit  int
	}{
		{"large objects", "order", "x", wire.MaxObject, 3, 2},
		{"large objects of quotes", "order", `\"\\`, wire.MaxObject, 2, 1},
		{"large objects of markup", "order", "<", wire.MaxObject, 2, 2},
		{"large objects of line separators", "order", "\u2028", wire.MaxObject, 2, 1},
		{"many objects", longest("\U0001F600"), "x", 2 << 10, wire.MaxItems, wire.MaxItems},
		{"many objects of quotes", longest("\u2028"), `\"\\xxxx`, 2016, wire.MaxItems, 200},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b := testkit.Sides(t)
			a.Connect(connector.TermsInput{Send: []string{c.typ}})
			var ids []urn.ID
			for range c.count {
				ids = append(ids, a.Share(c.typ, sized(c.size, c.filler)))
			}
			done := commit(t, a, a.Changes(ids...))
			request, err := op.Marshal(a.Batch())
			if err != nil || len(request) > maxRequest-100 || done.Changes < c.fit {
				t.Errorf("%d objects make a request of %d bytes, %v", done.Changes, len(request), err)
			}
			sendBatch(t, a)

			size := len(b.Store.Entries[len(b.Store.Entries)-1])
			if size > maxEntry || b.Flow().In.Imports != uint64(done.Changes) {
				t.Errorf("a log entry of %d bytes makes %d imports", size, b.Flow().In.Imports)
			}
		})
	}
}

// busy returns sides that have exchanged batches of three, two and one objects.
func busy(t *testing.T) (a, b *side, last urn.ID) {
	t.Helper()
	a, b = connectors.ForOrders(t)
	a.Send(a.Share("invoice", `{}`), a.Share("invoice", `{}`), a.Share("invoice", `{}`))
	b.Send(b.Share("order", `{}`), b.Share("quote", `{}`))
	last = a.Share("invoice", `{}`)
	a.Send(last)
	return a, b, last
}

func traffic(s *side, in exchange.TrafficInput) string {
	var all []string
	for more := true; more; {
		in.ID = s.ID
		page := testkit.Must(s, exchange.Traffic.Call, in)
		for _, i := range page.Items {
			all = append(all, fmt.Sprintf("%.1s%d", i.Direction, i.Number))
		}
		in.Cursor, more = string(page.NextCursor), page.HasMore
	}
	return strings.Join(all, " ")
}

func TestTrafficAndReceipts(t *testing.T) {
	a, b, last := busy(t)
	commit(t, a, a.Changes(a.Share("invoice", `{}`)))
	for in, want := range map[exchange.TrafficInput]string{
		{}:                              "s5 s4 r2 r1 s3 s2 s1",
		{Direction: exchange.Received}:  "r2 r1",
		{Outcome: exchange.Unconfirmed}: "s5",
		{ObjectID: string(last)}:        "s4",
	} {
		for _, in.Limit = range []int{1, 2, 3, 50} {
			if got := traffic(a, in); got != want {
				t.Errorf("%+v: got %s, want %s", in, got, want)
			}
		}
	}
	if got := traffic(b, exchange.TrafficInput{ObjectID: string(b.Imports()[last].ID)}); got != "r4" {
		t.Errorf("the traffic of a copy is %s", got)
	}
	var firsts []uint64
	in := exchange.ReceiptsInput{PageInput: connector.PageInput{ID: a.ID, Paging: op.Paging{Limit: 1}}}
	for more := true; more; {
		page := testkit.Must(a, exchange.Receipts.Call, in)
		for _, r := range page.Items {
			firsts = append(firsts, r.First)
		}
		in.Cursor, more = string(page.NextCursor), page.HasMore
	}
	if !slices.Equal(firsts, []uint64{4, 1}) {
		t.Errorf("the receipts begin at %v", firsts)
	}
	var receipt wire.Receipt
	s := testkit.Must(a, exchange.GetReceipt.Call, exchange.ReceiptInput{ID: a.ID, Epoch: 1, Number: 2})
	if _, f := s.Open(a.Row().Partner.LogKey, wire.ActionReceipt, a.Row().Link, &receipt); f != nil || receipt.Last != 3 {
		t.Errorf("got %+v, %v", receipt, f)
	}
	for _, number := range []uint64{5, 6, 1<<53 - 1} {
		_ = testkit.Fails(t, fault.NotFound, a.Owner, exchange.GetReceipt.Call, exchange.ReceiptInput{ID: a.ID, Epoch: 1, Number: number})
	}
}

// Lists and receipts follow the retention of the trail; the connector and its copies outlive it.
func TestRetentionOfTheTrail(t *testing.T) {
	for name, discard := range map[string]func(t *testing.T, s *side, upto uint64){
		"compact": func(t *testing.T, s *side, upto uint64) {
			t.Helper()
			_ = testkit.Fails(t, "", s.Store.Admin(), audit.Compact.Call, audit.CompactInput{BeforeSequence: upto + 1})
		},
		"prune": func(t *testing.T, s *side, upto uint64) {
			t.Helper()
			testkit.Must(s, objects.CreateMany.Call, objects.CreateManyInput{Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 256)})
			s.Store.System(audit.CheckpointStore.Operation, audit.CheckpointStoreInput{Note: s.Head().Note})
			_ = testkit.Fails(t, "", s.Store.Admin(), audit.SetRetention.Call, audit.SetRetentionInput{PruneAfterDays: 1})
			_, err := s.Store.Admin().Run(t.Context(), &op.Call{Op: "audit.export", Input: op.JSON(`{}`)})
			e, missing := audit.Get.Call(t.Context(), s.Store.Admin(), audit.GetInput{Sequence: upto})
			if err := errors.Join(err, missing, s.Store.Flush(t.Context())); err != nil {
				t.Fatal(err)
			}

			s.Store.Clock.Advance(48 * time.Hour)
			_ = testkit.Fails(t, "", s.Store.Admin(), audit.Prune.Call, audit.PruneInput{To: upto, Head: e.Hash})
		},
	} {
		t.Run(name, func(t *testing.T) {
			a, b, _ := busy(t)
			for _, s := range []*side{a, b} {
				s.Send()
				discard(t, s, s.Flow().Out.Position)
				if got := traffic(s, exchange.TrafficInput{}); got != "" {
					t.Errorf("the traffic is still %s", got)
				}
			}

			_ = testkit.Fails(t, fault.NotFound, a.Owner, exchange.GetReceipt.Call, exchange.ReceiptInput{ID: a.ID, Epoch: 1, Number: 1})
			if got := receive(t, a, forge(b, 1, 1, withdrawal(1))); got != "stale-epoch[{epoch 1}]" {
				t.Errorf("a repetition without its receipt gets %s", got)
			}

			connectors.SettleTerms(a, connector.TermsInput{LeaseSeconds: 30})
			a.Send(a.Share("invoice", `{}`))
			if got := traffic(b, exchange.TrafficInput{}); got != "r5" || len(b.Imports()) != 5 {
				t.Errorf("afterwards the traffic is %s, with %d copies", got, len(b.Imports()))
			}
		})
	}
}
