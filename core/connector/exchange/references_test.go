package exchange_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// ledger is a receiver with customers and invoices, which a test knows by their names. In a text, $name stands for the
// local ID of an object, and #name for its ID at the partner.
type ledger struct {
	*side
	t               *testing.T
	local, original map[string]string
	// next is the number of the partner's next item, and version the last version that it has sent.
	next, version uint64
}

// withLedger runs a test with the cache of queries, and without it.
func withLedger(t *testing.T, test func(t *testing.T, l *ledger)) {
	t.Helper()
	t.Parallel()

	for _, mode := range []string{"cached", "uncached"} {
		t.Run(mode, func(t *testing.T) {
			here, _ := testkit.Sides(t)
			if mode == "uncached" {
				here.Store.Configure(func(c *gateway.Config) { delete(c.Services, op.ServiceOf[objects.Cache]()) })
			}

			l := &ledger{side: here, t: t, local: map[string]string{}, original: map[string]string{}}
			l.connect()
			test(t, l)
		})
	}
}

// connect adds a connector, through which all further copies arrive.
func (l *ledger) connect() {
	l.Connect(connector.TermsInput{Receive: []string{"country", "customer", "invoice"}})
	l.next = 1
}

func (l *ledger) withIDs(text string) string {
	var pairs []string
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(l.local))) { // "c10" before "c1"
		pairs = append(pairs, "$"+name, l.local[name], "#"+name, l.original[name])
	}

	return strings.NewReplacer(pairs...).Replace(text)
}

func (l *ledger) create(name, typ, members string) {
	data := op.JSON(l.withIDs(fmt.Sprintf(`{"name":%q%s}`, name, members)))
	l.local[name] = string(testkit.Must(l.side, objects.Create.Call, objects.CreateInput{Type: typ, Data: data}).ID)
}

// sent returns the item for a copy. members continues its data after the name.
func (l *ledger) sent(name, id, typ, members string) item {
	l.version++

	return order(0, l.version, l.withIDs(fmt.Sprintf(`{"name":%q%s}`, name, members))).with(func(i *item) {
		i.ObjectID = id
		i.Type = typ
	})
}

// deliver receives some items, and learns the names of their copies.
func (l *ledger) deliver(items ...item) {
	l.t.Helper()

	last := l.next + uint64(len(items)) - 1
	got := receive(l.t, l.side, forge(l.Other, 1, l.next, items...))
	if want := fmt.Sprintf("1/%d-%d", l.next, last); got != want {
		l.t.Fatalf("the receipt of a batch is %s, want %s", got, want)
	}

	l.next = last + 1
	l.Store.System(connector.Renew.Operation, l.Heartbeat())

	newest := objects.ListInput{Order: "-created_at", Paging: op.Paging{Limit: op.MaxLimit}}
	for _, o := range testkit.Must(l.side, objects.List.Call, newest).Items {
		if o.Origin != nil {
			l.local[nameIn(o)] = string(o.ID)
			l.original[nameIn(o)] = o.Origin.ObjectID
		}
	}
}

func nameIn(o objects.Object) string {
	var data struct{ Name string }
	_ = json.Unmarshal(o.Data, &data) // the name stays empty

	return data.Name
}

func (l *ledger) run(name, at, input string, out any) {
	l.t.Helper()

	reply, err := l.Owner.Run(l.t.Context(), &op.Call{Op: name, At: at, Input: op.JSON(l.withIDs(input))})
	if err == nil {
		err = json.Unmarshal(reply.Output, out)
	}

	if err != nil {
		l.t.Fatalf("%s with %s fails with %v, want success", name, input, err)
	}
}

// expectList compares the names of the items of a list.
func (l *ledger) expectList(at, input, want string) (page op.Page[objects.Object]) {
	l.t.Helper()
	l.run("object.list", at, input, &page)

	var names []string
	for _, o := range page.Items {
		names = append(names, nameIn(o))
	}

	if got := strings.Join(names, " "); got != want {
		l.t.Errorf("object.list %s at %q returns %q, want %q", input, at, got, want)
	}

	return page
}

// expectFilter compares the objects of a type that a list and a count select.
func (l *ledger) expectFilter(at, typ, filter, want string) {
	l.t.Helper()

	input := fmt.Sprintf(`{"type":%q,"filter":%q}`, typ, filter)
	l.expectList(at, input, want)

	var counted objects.Counted
	l.run("object.count", at, input, &counted)
	if n := len(strings.Fields(want)); counted.Count != uint64(n) || !counted.Complete {
		l.t.Errorf("object.count %s at %q returns %+v, want %d", input, at, counted, n)
	}
}

// expectExpanded compares the references that a get follows, written as from>to.
func (l *ledger) expectExpanded(at, name, expand, want string) {
	l.t.Helper()

	var o objects.Object
	l.run("object.get", at, fmt.Sprintf(`{"id":"$%s","expand":%q}`, name, expand), &o)

	var got []string
	for _, from := range append(slices.Collect(maps.Values(*o.Included)), o) {
		if from.ID != o.ID {
			got = append(got, nameIn(from))
		}

		if from.Origin == nil || from.Origin.References == nil {
			continue
		}

		for id, local := range *from.Origin.References {
			target := (*o.Included)[local]
			if target.Origin == nil || target.Origin.ObjectID != id || !strings.Contains(string(from.Data), id) {
				l.t.Errorf("%s maps %s to %+v, want the copy of an ID in its data", nameIn(from), id, target)
			}

			got = append(got, nameIn(from)+">"+nameIn(target))
		}
	}

	slices.Sort(got)
	if text := strings.Join(got, " "); text != want {
		l.t.Errorf("expand=%s of %s at %q yields %q, want %q", expand, name, at, text, want)
	}
}

// expectReferrers compares the numbers of the customers' invoices, in the order of these numbers.
func (l *ledger) expectReferrers(at, want string) {
	l.t.Helper()

	const entry = "invoice:data.customer"

	var page op.Page[objects.Object]
	input := `{"type":"customer","referrers":"` + entry + `","order":"-referrers(` + entry + `),data.name"}`
	l.run("object.list", at, input, &page)

	var got []string
	for _, o := range page.Items {
		got = append(got, fmt.Sprintf("%s=%d", nameIn(o), (*o.Referrers)[entry].Count))
	}

	if text := strings.Join(got, " "); text != want {
		l.t.Errorf("the referrers at %q are %q, want %q", at, text, want)
	}
}

// fill adds copies and local objects that refer to each other. The invoice "hostile" names a local object, and "guess"
// the local ID of a copy.
func (l *ledger) fill() {
	l.create("own", "customer", `,"rank":1`)
	l.deliver(l.sent("de", origin(1), "country", ""))
	l.deliver(
		l.sent("ann", origin(2), "customer", `,"country":"#de","rank":2`),
		l.sent("bob", origin(3), "customer", `,"rank":3,"self":"`+origin(3)+`"`),
	)
	l.deliver(
		l.sent("first", origin(11), "invoice", `,"customer":"#ann"`),
		l.sent("both", origin(12), "invoice", `,"customer":["#ann","#bob",7]`),
		l.sent("hostile", origin(13), "invoice", `,"customer":"$own"`),
		l.sent("guess", origin(14), "invoice", `,"customer":"$bob"`),
	)
	l.create("mine", "invoice", `,"customer":"$own"`)
	l.create("mixed", "invoice", `,"customer":"$ann"`)
	l.create("stray", "invoice", `,"customer":"#bob"`)
	l.create("memo", "memo", `,"invoice":["$first","$hostile"],"customer":"$ann"`)
}

func TestFiltersFollowReferencesBetweenCopies(t *testing.T) {
	withLedger(t, func(_ *testing.T, l *ledger) {
		l.fill()

		for _, c := range [][3]string{
			{"invoice", "data.customer->data.name = 'ann'", "first both mixed"},
			{"invoice", "data.customer->data.name = 'bob'", "both"},
			{"invoice", "data.customer->data.name = 'own'", "mine"},
			{"invoice", "data.customer->data.country->data.name = 'de'", "first both mixed"},
			{"invoice", "data.customer->id = '$bob'", "both"},
			{"invoice", "data.customer->data.country = '#de'", "first both mixed"},
			{"invoice", "data.customer->data.country = '$de'", "first both mixed"},
			{"memo", "data.invoice->data.customer->data.name = 'ann'", "memo"},
			{"memo", "data.invoice->data.customer->data.name = 'own'", ""},

			{"invoice", "data.customer IN (SELECT id FROM customer)", "first both mine mixed"},
			{"invoice", "data.customer NOT IN (SELECT id FROM customer)", "hostile guess stray"},
			{"invoice", "data.customer IN (SELECT id FROM customer WHERE data.rank = 3)", "both"},
			{"invoice", "data.customer IN (SELECT id FROM customer WHERE data.country = '$de')", "first both mixed"},
			{"invoice", "data.customer IN (SELECT data.customer->id FROM memo)", "first both mixed"},
			{"customer", "id IN (SELECT data.customer FROM invoice WHERE data.name = 'both')", "ann bob"},
			{"customer", "id IN (SELECT data.customer FROM invoice WHERE data.name IN ('hostile', 'guess'))", ""},
			{"customer", "id NOT IN (SELECT data.customer FROM invoice WHERE data.name = 'first')", "own bob"},
			{"customer", "id IN (SELECT data.invoice->data.customer FROM memo)", "ann"},
			{"memo", "data.invoice->data.customer IN (SELECT id FROM customer WHERE data.rank = 2)", "memo"},
			{"memo", "data.invoice->data.customer IN (SELECT id FROM customer WHERE data.rank = 1)", ""},
			{"customer", "data.self = id", "bob"},
			{"invoice", "data.customer->id = data.customer", "first both mine mixed"},

			// Texts compare as they were sent, and the local ID of a copy also finds the references to it.
			{"invoice", "data.customer = '#ann'", "first both"},
			{"invoice", "data.customer = '$ann'", "first both mixed"},
			{"invoice", "data.customer != '$ann'", "hostile guess mine stray"},
			{"invoice", "data.customer IN ('$bob', '$own')", "both hostile guess mine"},
			{"invoice", "data.customer IN (SELECT data.customer FROM memo)", "first both mixed"},
			{"memo", "data.customer IN (SELECT data.customer FROM invoice WHERE data.name = 'first')", "memo"},
			{"invoice", "data.customer IN (SELECT data.self FROM customer)", "both stray"},
			{"invoice", "data.customer IN (SELECT data.customer FROM invoice WHERE data.name = 'guess')", "guess"},
		} {
			l.expectFilter("", c[0], c[1], c[2])
		}
	})
}

func TestOrdersGroupsAndRelatedObjectsFollowCopies(t *testing.T) {
	withLedger(t, func(t *testing.T, l *ledger) {
		l.fill()

		page := l.expectList("", `{"type":"invoice","order":"data.customer->data.rank","limit":3}`, "mine first mixed")
		if page.Warning != "" {
			t.Errorf("an order with a step has the warning %q, want none", page.Warning)
		}

		var counted objects.Counted
		const rank = "data.customer->data.rank"
		l.run("object.count", "", `{"type":"invoice","group_by":"data.customer->data.name","sum":"`+rank+`"}`, &counted)
		if got := (*counted.Groups)[1]; string(got.Value) != `"ann"` || got.Count != 3 {
			t.Errorf("the group after null is %s with %d invoices, want ann with 3", got.Value, got.Count)
		}

		l.expectReferrers("", "ann=3 bob=1 own=1")
		l.expectExpanded("", "both", "data.customer", "ann bob both>ann both>bob")
		l.expectExpanded("", "first", "data.customer,data.customer->data.country", "ann ann>de de first>ann")
		l.expectExpanded("", "memo", "data.invoice->data.customer", "ann first first>ann hostile")
		l.expectExpanded("", "mixed", "data.customer", "ann")
		l.expectExpanded("", "hostile", "data.customer", "")
		l.expectExpanded("", "guess", "data.customer", "")

		// The local object is included for another item, but the hostile copy does not get it.
		input := `{"filter":"data.name IN ('first', 'hostile', 'mine')","expand":"data.customer"}`
		page = l.expectList("", input, "first hostile mine")
		for i, want := range []string{"ann", "", "own"} {
			var data struct{ Customer urn.ID }
			_ = json.Unmarshal(page.Items[i].Data, &data) // the comparison shows a failure
			if got := nameIn((*page.Included)[page.Items[i].Target(data.Customer)]); got != want {
				t.Errorf("the target of %s is %q, want %q", nameIn(page.Items[i]), got, want)
			}
		}
	})
}

func TestCopiesResolveOnlyWithinTheirConnector(t *testing.T) {
	withLedger(t, func(_ *testing.T, l *ledger) {
		l.create("own", "customer", "")
		l.deliver(l.sent("ann", origin(1), "customer", ""), l.sent("bob", origin(2), "customer", ""))
		l.deliver(l.sent("first", origin(11), "invoice", `,"customer":"#ann"`))

		// The second partner uses an ID of the first one, and a local object's ID.
		l.connect()
		l.deliver(l.sent("eve", origin(1), "customer", ""), l.sent("twin", l.local["own"], "customer", ""))
		l.deliver(
			l.sent("second", origin(11), "invoice", `,"customer":"#eve"`),
			l.sent("foreign", origin(12), "invoice", `,"customer":["#bob","$ann"]`),
			l.sent("third", origin(13), "invoice", `,"customer":"$own"`),
		)

		invoices := map[string]string{"ann": "first", "bob": "", "eve": "second", "twin": "third", "own": ""}
		for name, want := range invoices {
			l.expectFilter("", "invoice", "data.customer->data.name = '"+name+"'", want)
			l.expectFilter("", "invoice", "data.customer IN (SELECT id FROM customer WHERE id = '$"+name+"')", want)
		}

		l.expectFilter("", "invoice", "data.customer = '$eve'", "second")
		l.expectFilter("", "customer", "id IN (SELECT data.customer FROM invoice)", "ann eve twin")
		l.expectReferrers("", "ann=1 eve=1 twin=1 bob=0 own=0")
		l.expectExpanded("", "foreign", "data.customer", "")
		l.expectExpanded("", "third", "data.customer", "third>twin twin")
	})
}

func TestReferencesFollowLateAndWithdrawnCopies(t *testing.T) {
	withLedger(t, func(_ *testing.T, l *ledger) {
		expect := func(at string, hasTarget bool) {
			l.t.Helper()

			var invoices, customers, expanded, referrers string
			if hasTarget {
				invoices = "first"
				customers = "ann"
				expanded = "ann first>ann"
				referrers = "ann=1"
			}

			l.expectFilter(at, "invoice", "data.customer->data.name = 'ann'", invoices)
			l.expectFilter(at, "invoice", "data.customer IN (SELECT id FROM customer)", invoices)
			l.expectFilter(at, "invoice", "data.customer = '$ann'", invoices)
			l.expectFilter(at, "invoice", "data.customer = '"+origin(1)+"'", "first")
			l.expectFilter(at, "customer", "id IN (SELECT data.customer FROM invoice)", customers)
			l.expectExpanded(at, "first", "data.customer", expanded)
			l.expectReferrers(at, referrers)
		}
		revision := func() string { return strconv.FormatUint(l.Store.Published(), 10) }

		l.deliver(l.sent("first", origin(11), "invoice", `,"customer":"`+origin(1)+`"`))
		before := revision()
		expect("", false)

		l.deliver(l.sent("ann", origin(1), "customer", ""))
		during := revision()
		expect("", true)

		l.create("later", "memo", "")
		expect(before, false)
		expect(during, true)

		l.deliver(withdrawal(1))
		expect("", false)
		expect(during, false) // a withdrawal also ends the access to the past

		l.deliver(l.sent("ann", origin(1), "customer", ""))
		expect("", true)
	})
}

func TestHiddenReferencesOfCopiesLeadNowhere(t *testing.T) {
	withLedger(t, func(t *testing.T, l *ledger) {
		l.fill()

		replacement := l.withIDs(`{"customer":{"strategy":"replace","replacement":"#bob"}}`)
		testkit.Hide(t, l.Store.Admin(), testkit.OrgOwner, replacement)

		l.expectFilter("", "invoice", "data.customer->data.rank > 1", "")
		l.expectFilter("", "invoice", "data.customer IN ('$ann', '$bob') AND data.name != 'mixed'", "")
		l.expectFilter("", "customer", "id IN (SELECT data.customer FROM invoice WHERE data.name = 'both')", "")
		l.expectExpanded("", "first", "data.customer", "")
	})
}

// denyRead keeps all principals from reading an object.
func (l *ledger) denyRead(name string) {
	const rule = `{"name":"deny","rule_type":"access","effect":"deny","conditions":{"action":"read"}}`

	admin := l.Store.Admin()
	id := l.Store.Call(admin, "rule.create", rule)["id"]
	l.Store.Call(admin, "rule.bind", `{"id":%q,"target_type":"object","target_id":%q}`, id, l.local[name])
}

func TestUnreadableCopiesAreMissingTargets(t *testing.T) {
	withLedger(t, func(_ *testing.T, l *ledger) {
		l.fill()
		l.denyRead("ann")

		l.expectFilter("", "invoice", "data.customer->data.name = 'ann'", "")
		l.expectFilter("", "invoice", "data.customer = '$ann'", "mixed")
		l.expectFilter("", "invoice", "data.customer IN (SELECT data.customer FROM memo)", "mixed")
		l.expectFilter("", "memo", "data.customer IN (SELECT data.customer FROM invoice WHERE id = '$first')", "")
		l.expectExpanded("", "both", "data.customer", "bob both>bob")
	})
}

func TestRenderedColumnsFollowCopies(t *testing.T) {
	withLedger(t, func(t *testing.T, l *ledger) {
		l.fill()

		const columns = "data.name,data.customer->data.name,data.customer->data.country->data.name"

		var page op.Page[portable.FilePart]
		input := `{"type":"invoice","filter":"data.name != 'both'","format":"csv","columns":"` + columns + `"}`
		l.run("object.render", "", input, &page)

		got := strings.Join(strings.Fields(page.Items[0].Text)[1:], " ")
		if want := "first,ann,de hostile,, guess,, mine,own, mixed,ann,de stray,,"; got != want {
			t.Errorf("the rows are %q, want %q", got, want)
		}
	})
}

// With many copies, conditions use indexes, and steps use the tables of their targets.
func TestManyCopiesReferToEachOther(t *testing.T) {
	withLedger(t, func(_ *testing.T, l *ledger) {
		const customers, batch = 200, 50

		l.create("own", "country", "")
		l.deliver(l.sent("de", origin(1), "country", ""))

		for first := 0; first < customers; first += batch {
			var items []item
			for n := first; n < first+batch; n++ {
				country := map[int]string{190: "#de", 191: "$own"}[n]
				items = append(items,
					l.sent(fmt.Sprint("c", n), origin(1000+n), "customer", `,"country":"`+country+`"`),
					l.sent(fmt.Sprint("i", n), origin(2000+n), "invoice", `,"customer":"`+origin(1000+n)+`"`))
			}

			l.deliver(items...)
		}

		l.expectFilter("", "customer", "data.country = '$de'", "c190") // loads the table of the targets
		l.expectFilter("", "invoice", "data.customer->data.country->type = 'country'", "i190")
		l.expectFilter("", "invoice", "data.customer IN ('$c7', '$c150', '#c9')", "i7 i9 i150")
		l.expectFilter("", "invoice", "data.customer IN (SELECT id FROM customer WHERE data.name = 'c42')", "i42")
		l.expectList("", `{"type":"invoice","filter":"data.customer = '$c7'","order":"data.customer"}`, "i7")
	})
}
