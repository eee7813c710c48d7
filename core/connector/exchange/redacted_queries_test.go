package exchange_test

import (
	"fmt"
	"strings"
	"testing"
)

// expectHiddenWarning compares whether a strict list and a strict count warn of fields that the partner has hidden.
func (l *ledger) expectHiddenWarning(members string, want bool, operations ...string) {
	l.t.Helper()

	if operations == nil {
		operations = []string{"object.list", "object.count"}
	}

	for _, name := range operations {
		var out struct{ Warning string }
		l.run(name, "", `{"strict":true,`+members+`}`, &out)

		if strings.Contains(out.Warning, "the partner has hidden fields") != want {
			l.t.Errorf("%s with %s has the warning %q, want one about the partner: %t", name, members, out.Warning, want)
		}
	}
}

func TestQueriesWarnOfRedactedCopies(t *testing.T) {
	withLedger(t, func(_ *testing.T, l *ledger) {
		const allergic = `"type":"customer","filter":"data.allergy = 'nuts'"`

		var complete []item
		for n := range 40 { // enough for an index, which skips the redacted copy
			complete = append(complete, l.sent(fmt.Sprint("c", n), origin(100+n), "customer", `,"allergy":"none"`))
		}

		l.deliver(complete...)
		l.expectHiddenWarning(allergic, false)

		l.deliver(l.sent("ann", origin(1), "customer", "").with(func(i *item) { i.Redacted = true }))
		l.deliver(l.sent("first", origin(11), "invoice", `,"customer":"#ann"`))

		for members, want := range map[string]bool{
			allergic:                            true,
			`"type":"customer","search":"nuts"`: true,

			`"type":"invoice","filter":"data.customer->data.allergy = 'nuts'"`:                           true,
			`"type":"invoice","filter":"data.customer IN (SELECT id FROM customer WHERE data.rank > 1)"`: true,

			`"type":"customer"`:                        false,
			`"type":"customer","filter":"version > 0"`: false,
			`"type":"invoice","search":"first"`:        false,

			`"type":"invoice","filter":"data.customer->version > 0"`:                 false,
			`"type":"invoice","filter":"data.customer IN (SELECT id FROM customer)"`: false,
		} {
			l.expectHiddenWarning(members, want)
		}

		l.expectHiddenWarning(`"type":"customer","order":"data.allergy","limit":1`, true, "object.list")
		l.expectHiddenWarning(`"type":"customer","group_by":"data.allergy"`, true, "object.count")
		l.expectHiddenWarning(`"type":"customer","max":"data.allergy"`, true, "object.count")

		l.deliver(l.sent("ann", origin(1), "customer", `,"allergy":"none"`))
		l.expectHiddenWarning(allergic, false)

		l.deliver(l.sent("bob", origin(2), "customer", "").with(func(i *item) { i.Redacted = true }))
		l.expectHiddenWarning(allergic, true)

		l.deliver(withdrawal(2))
		l.expectHiddenWarning(allergic, false)

		l.deliver(l.sent("eve", origin(3), "customer", "").with(func(i *item) { i.Redacted = true }))
		l.denyRead("eve")
		l.expectHiddenWarning(allergic, false)
	})
}

func TestQueriesWarnOfOutdatedCopies(t *testing.T) {
	withLedger(t, func(t *testing.T, l *ledger) {
		expect := func(want bool) {
			t.Helper()

			var out struct{ Warning string }
			l.run("object.count", "", `{"type":"customer","filter":"data.allergy = 'nuts'"}`, &out)
			if strings.Contains(out.Warning, "origin.outdated") != want || strings.Contains(out.Warning, "origin.redacted") {
				t.Errorf("the warning is %q, want one about outdated copies: %t", out.Warning, want)
			}
		}

		l.deliver(l.sent("ann", origin(1), "customer", `,"allergy":"none"`))
		expect(false)

		absent := l.sent("ann", origin(1), "customer", "").with(func(i *item) { i.data = "" })
		receive(t, l.side, forge(l.Other, 1, l.next, absent))
		l.next++
		expect(true)

		l.deliver(l.sent("ann", origin(1), "customer", `,"allergy":"nuts"`))
		expect(false)
	})
}
