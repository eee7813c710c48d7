package exchange_test

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

type side = testkit.Side

// deny binds a rule to the connector.
func deny(t *testing.T, s *side, conditions string) {
	t.Helper()
	r, err := rules.Create.Call(t.Context(), s.Store.Admin(), rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny, Conditions: op.JSON(conditions)})
	if err != nil {
		t.Fatal(err)
	}
	_ = testkit.Fails(t, "", s.Store.Admin(), rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: "connector", TargetID: string(s.ID)})
}

// item is an item with its content; without one it is absent.
type item struct {
	wire.Item
	data string
}

func origin(n int) string { return fmt.Sprintf("obj_%032x", n) }

func order(n int, version uint64, data string) item {
	sum := canon.Commit([32]byte{}, []byte(data))
	return item{wire.Item{Kind: wire.KindObject, ObjectID: origin(n), Type: "order", Version: version, Commitment: hex.EncodeToString(sum[:])}, data}
}

func withdrawal(n int) item {
	return item{Item: wire.Item{Kind: wire.KindWithdraw, ObjectID: origin(n)}}
}

func (i item) with(change func(*item)) item {
	change(&i)
	return i
}

// forge returns a signed batch of the partner.
func forge(b *side, epoch, first uint64, items ...item) (r wire.DataRequest) {
	batch := wire.Batch{Epoch: epoch}
	for n, i := range items {
		i.Number = first + uint64(n)
		batch.Items = append(batch.Items, i.Item)
		r.Contents = append(r.Contents, wire.Content{Number: i.Number, Salt: strings.Repeat("0", 64), Data: i.data, Absent: i.data == ""})
	}
	r.Statement, r.Growth = b.Forge(wire.ActionBatch, wire.Encode(batch))
	return r
}

// receive returns the range and the outcomes in the receipt for a request, or the fault with its members.
func receive(t *testing.T, a *side, r wire.DataRequest) string {
	t.Helper()
	answer, err := a.Receive(r)
	if f, ok := fault.Of(err); ok {
		return fmt.Sprint(f.Code, f.Members)
	}
	var receipt wire.Receipt
	if _, f := answer.Statement.Open(a.Other.Row().Partner.LogKey, wire.ActionReceipt, a.Row().Link, &receipt); f != nil || err != nil {
		t.Fatal(f, err)
	}
	text := fmt.Sprintf("%d/%d-%d", receipt.Epoch, receipt.First, receipt.Last)
	for _, e := range receipt.Exceptions {
		text += strings.TrimRight(fmt.Sprintf(" %d:%s:%s", e.Number, e.Outcome, e.Code), ":")
	}
	return text
}

func TestNumbers(t *testing.T) {
	a, b := connectors.ForOrders(t)
	for n, c := range []struct {
		epoch, first uint64
		want         string
		imports      uint64
	}{
		{1, 2, "gap[{epoch 1} {expected 1}]", 0},
		{1, 1, "1/1-2", 2},
		{1, 1, "1/1-2", 2},
		{1, 2, "1/1-2", 2},
		{1, 4, "gap[{epoch 1} {expected 3}]", 2},
		{1, 3, "1/3-4", 4},
		{1, 1, "1/1-2", 4},
		{5, 5, "gap[{epoch 5} {expected 1}]", 4},
		{5, 1, "5/1-2", 6},
		{1, 5, "stale-epoch[{epoch 5}]", 6},
		{0, 1, "statement-invalid[{step 4}]", 6},
		{5, 0, "statement-invalid[{step 4}]", 6},
		{5, 1<<64 - 1, "statement-invalid[{step 4}]", 6},
		{1 << 53, 1, "statement-invalid[{step 4}]", 6},
		{1<<53 - 2, 1, "9007199254740990/1-2", 8},
	} {
		got := receive(t, a, forge(b, c.epoch, c.first, order(2*n, 1, `{}`), order(2*n+1, 1, `{}`)))
		if imports := a.Flow().In.Imports; got != c.want || imports != c.imports {
			t.Fatalf("%d/%d: got %s and %d imports, want %s and %d", c.epoch, c.first, got, imports, c.want, c.imports)
		}
	}
}

// The receiver holds version 2 of object 1 before each case.
func TestOutcomes(t *testing.T) {
	t.Parallel()
	const held, next = `{"v":2}`, `{"title":"<script>", "total":1.10}`
	const suspended = "not-active[{state suspended}]"
	for _, c := range []struct {
		name       string
		epoch      uint64
		items      []item
		want, data string
	}{
		{"newer version", 1, []item{order(1, 7, next)}, "1/2-2", next},
		{"same version", 1, []item{order(1, 2, held)}, "1/2-2 2:unchanged", held},
		{"older version", 1, []item{order(1, 1, next)}, "1/2-2 2:unchanged", held},
		{"older version in a later epoch", 2, []item{order(1, 1, next)}, "2/1-1", next},
		{"absent", 1, []item{order(1, 3, "")}, "1/2-2 2:unchanged:absent", held},
		{"withdrawals", 1, []item{withdrawal(1), withdrawal(1), withdrawal(9)}, "1/2-4", ""},
		{"withdrawn and back", 1, []item{withdrawal(1), order(1, 2, held)}, "1/2-3", held},
		{"withdrawn and older", 1, []item{withdrawal(1), order(1, 1, next)}, "1/2-3 3:unchanged", ""},
		{"one object throughout", 1, []item{order(2, 1, held), order(2, 2, next), withdrawal(2), order(2, 3, held), withdrawal(2)}, "1/2-6", held},
		{"unknown kind", 1, []item{{Item: wire.Item{Kind: "file", ObjectID: "\x00"}}}, "1/2-2 2:unsupported", held},
		{"type of the other direction", 1, []item{order(1, 3, next).with(func(i *item) { i.Type = "invoice" })}, "1/2-2 2:rejected:type-not-allowed", held},
		{"reserved type", 1, []item{order(1, 3, next).with(func(i *item) { i.Type = "secret" })}, "1/2-2 2:rejected:type-not-allowed", held},
		{"not an object", 1, []item{order(1, 3, `[]`), order(1, 4, `{"a":1,"a":2}`)}, "1/2-3 2:rejected:contract-violation 3:rejected:contract-violation", held},
		{"too large", 1, []item{order(1, 3, sized(wire.MaxObject+1, "x"))}, "1/2-2 2:rejected:contract-violation", held},
		{"too much", 1, []item{order(2, 1, sized(wire.MaxObject, "x")), order(3, 1, sized(wire.MaxObject, "x")), order(4, 1, `{}`)}, "payload-too-large[]", held},
		{"other content", 1, []item{order(1, 3, next).with(func(i *item) { i.data = held })}, "statement-invalid[{step 6} {number 2}]", held},
		{"redacted", 1, []item{order(1, 2, next).with(func(i *item) { i.Redacted = true })}, "1/2-2", next},
		{"second commitment", 1, []item{order(1, 2, next)}, suspended, ""},
		{"two commitments in a batch", 1, []item{order(2, 1, held), order(2, 1, next)}, suspended, ""},
		{"second commitment in a later epoch", 2, []item{order(1, 2, next)}, "2/1-1", next},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b := connectors.ForOrders(t)
			receive(t, a, forge(b, 1, 1, order(1, 2, held)))
			a.Store.System(connector.Renew.Operation, a.Heartbeat())
			if got := receive(t, a, forge(b, c.epoch, 3-c.epoch, c.items...)); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}

			if got := string(a.Imports()[urn.ID(origin(1))].Data); strings.ReplaceAll(got, " ", "") != strings.ReplaceAll(c.data, " ", "") {
				t.Errorf("the copy is %s, want %s", got, c.data)
			}

			testkit.Must(a, exchange.Traffic.Call, exchange.TrafficInput{ID: a.ID})
			if all := testkit.Must(a, connector.ListEvidence.Call, connector.PageInput{ID: a.ID}).Items; (len(all) == 1) != (c.want == suspended) {
				t.Errorf("the evidence is %+v", all)
			}
		})
	}
}

// sized returns an object of about n bytes, and of exactly n for a filler of one byte.
func sized(n int, filler string) string {
	return `{"a":"` + strings.Repeat(filler, (n-len(`{"a":""}`))/len(filler)) + `"}`
}

func TestPolicyOfTheReceiver(t *testing.T) {
	a, b := connectors.ForOrders(t)
	own := a.Share("invoice", `{}`)
	deny(t, a, `{"action":"update"}`)
	connectors.SettleTerms(a, connector.TermsInput{Receive: []string{"order"}})
	got := receive(t, a, forge(b, 1, 1,
		order(1, 1, `{}`), order(1, 2, `{}`), order(2, 1, `{}`).with(func(i *item) { i.ObjectID = string(own) }), order(3, 1, `{}`).with(func(i *item) { i.Type = "quote" })))
	if want := "1/1-4 2:rejected:denied-by-rule 3:rejected:loop 4:rejected:type-not-allowed"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	round := b.Flow().Out.Round
	a.Store.System(exchange.Restart.Operation, exchange.RestartInput{Step: exchange.StepOf(a.Flow()), Reason: exchange.RulesChanged})
	a.Settle()
	if b.Flow().Out.Round == round {
		t.Error("the partner does not compare after a change of the rules")
	}
}

// encoding/json matches names in any case. All readers of a stored body must get the items that were verified.
func TestMembersInAnotherCase(t *testing.T) {
	a, b := connectors.ForOrders(t)
	r := forge(b, 1, 1, order(1, 1, `{}`))
	r.Statement, r.Growth = b.Forge(wire.ActionBatch, strings.TrimSuffix(r.Statement.Body, "}")+`,"Items":[]}`)
	receive(t, a, r)
	if got := testkit.Must(a, exchange.Traffic.Call, exchange.TrafficInput{ID: a.ID}).Items; len(got) != 1 {
		t.Errorf("the traffic is %+v", got)
	}
}

func TestRates(t *testing.T) {
	a, b := connectors.ForOrders(t)
	connectors.SettleTerms(a, connector.TermsInput{Limits: connector.Limits{ObjectsPerMinute: 4, BytesPerMinute: 600}})
	next := uint64(1)
	for _, c := range []struct {
		wait        time.Duration
		count, size int
		want        string
	}{
		{0, 3, 10, "1/1-3"},
		{0, 2, 10, "rate-limited[{retry_after 16}]"},
		{0, 1, 10, "1/4-4"},
		{16 * time.Second, 1, 10, "1/5-5"},
		{time.Hour, 5, 200, "1/6-10"},
		{90 * time.Second, 1, 590, "rate-limited[{retry_after 10}]"},
		{11 * time.Second, 1, 590, "1/11-11"},
	} {
		a.Store.Clock.Advance(c.wait)
		var items []item
		for n := range c.count {
			items = append(items, order(int(next)+n, 1, sized(c.size, "x")))
		}

		if got := receive(t, a, forge(b, 1, next, items...)); got != c.want {
			t.Fatalf("%+v: got %s", c, got)
		}

		next = a.Flow().In.Last.Number + 1
	}
}

func TestImportsAreReadOnly(t *testing.T) {
	a, b := connectors.ForOrders(t)
	invoice := a.Share("invoice", `{}`)
	a.Send(invoice)
	copied := b.Imports()[invoice]
	if copied.Type != "supplier_invoice" || copied.OwnerID != b.Row().PrincipalID() {
		t.Errorf("the copy is %+v", copied)
	}
	_ = testkit.Fails(t, fault.ImportedObject, b.Owner, objects.Update.Call, objects.UpdateInput{ID: copied.ID, Data: op.JSON(`{}`)})
	_ = testkit.Fails(t, fault.ImportedObject, b.Owner, objects.Delete.Call, objects.DeleteInput{ID: copied.ID})
	_ = testkit.Fails(t, fault.ImportedObject, b.Owner, tenancy.Project.Call, tenancy.ProjectInput{ID: b.Row().OutgoingScopeID(), ObjectID: copied.ID})
	_ = testkit.Fails(t, fault.NotFound, b.Store.User("stranger"), objects.Get.Call, objects.GetInput{ID: copied.ID})
}

func TestCompareIntervals(t *testing.T) {
	a, b := connectors.ForOrders(t)
	const count = 5 * wire.MaxItems
	for first := 1; first <= count; first += wire.MaxItems {
		var items []item
		for n := range wire.MaxItems {
			items = append(items, order(first+n, 1, `{}`))
		}
		receive(t, a, forge(b, 1, uint64(first), items...))
	}

	receive(t, a, forge(b, 1, count+1, withdrawal(count-1)))
	compare := func(in wire.CompareRequest) (answer wire.CompareAnswer, f *fault.Fault) {
		a.View(func(v *op.View) { answer, f = exchange.Compare(v, a.Row(), &in) })
		return answer, f
	}

	for in, want := range map[wire.CompareRequest][]int{
		{}:                                  {wire.IntervalSize, count - 1 - wire.IntervalSize},
		{Upto: origin(wire.IntervalSize)}:   {wire.IntervalSize},
		{Above: origin(3), Upto: origin(5)}: {2},
		{Above: origin(5), Upto: origin(3)}: {0},
	} {
		answer, f := compare(in)
		if f != nil || len(answer.Intervals) != len(want) || answer.Next != "" {
			t.Fatalf("%+v: %+v, %v", in, answer, f)
		}

		upto := in.Upto
		for n, i := range answer.Intervals {
			listed, f := compare(wire.CompareRequest{Above: i.Above, Upto: i.Upto, Items: true})
			if f != nil || i.Upto != upto || i.Count != want[n] || len(listed.Items) != i.Count || wire.HeldDigest(listed.Items) != i.Digest {
				t.Errorf("%+v: the interval %+v has %d items, %v", in, i, len(listed.Items), f)
			}
			upto = i.Above
		}

		if upto != in.Above {
			t.Errorf("%+v: the intervals end at %q", in, upto)
		}
	}

	if _, f := compare(wire.CompareRequest{Upto: "obj_x"}); f == nil {
		t.Error("a bound that is not an ID is accepted")
	}
}
