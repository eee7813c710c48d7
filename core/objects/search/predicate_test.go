package search

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rename"
)

// factsOf returns a change by bob to an object of alice. old is empty for a creation.
func factsOf(old, data string) (*Facts, bool) {
	property := func(name string) Value {
		return Text(map[string]string{FirstOwnerID: "alice", "created_at": "2027-03-01T12:00:00Z"}[name])
	}

	parsed, f := canon.Parse([]byte(data))
	facts := &Facts{New: Subject{parsed, property}, Me: "bob", Renamed: rename.Fields{{{"state"}, {"phase"}}}}
	if old != "" {
		parsed, _ = canon.Parse([]byte(old))
		facts.Old = Subject{parsed, property}
	}

	return facts, f == nil
}

func TestPredicateOutcomes(t *testing.T) {
	long := strings.Repeat("x", 5000)
	for _, c := range []struct {
		when, old, data string
		want            Outcome
	}{
		{"data.n > 1000", "", `{"n":1.001e3}`, Holds},
		{"data.n > 1000", "", `{"n":1e3}`, DoesNotHold},
		{"data.n > 1000", "", `{}`, DoesNotHold},
		{"NOT data.n <= 1000", "", `{"n":null}`, Holds},
		{"data.n > 1000", "", `{"n":"5000"}`, Undecidable},
		{"NOT data.n > 1000", "", `{"n":"5000"}`, Undecidable},
		{"data.n > 1000", "", `{"n":{"v":5000}}`, Undecidable},
		{"data.n > 1000", "", `{"n":[1,[5000]]}`, Holds},
		{"data.n <= 1000", "", `{"n":[1,"5000"]}`, Undecidable},
		{"data.s != 'draft'", "", `{"s":["draft","paid"]}`, Undecidable},
		{"data.s != 'draft'", "", `{"s":["draft"]}`, DoesNotHold},
		{"data.s != 'draft'", "", `{"s":[]}`, Holds},
		{"data.s NOT IN ('a', 'b')", "", `{"s":["a","b"]}`, DoesNotHold},
		{"NOT (data.k = 1 OR data.n <= 1000)", "", `{"n":[1,5000]}`, Undecidable},
		{"NOT data.s != 'paid'", "", `{"s":["draft","paid"]}`, Holds},
		{"me != old.data.approvers", `{"approvers":["al","bob"]}`, `{}`, DoesNotHold},
		{"data.n > 1000 AND data.k = 1", "", `{"n":"5000"}`, DoesNotHold},
		{"data.n > 1000 OR data.k = 1", "", `{"n":"5000"}`, Undecidable},
		{"data.n > 1000 OR data.k = 1", "", `{"n":"5000","k":1}`, Holds},
		{"data.n < old.data.n", "", `{"n":1}`, DoesNotHold},
		{"data.n < old.data.n", `{"n":2}`, `{"n":[3,1]}`, Holds},
		{"data.n >= old.data.n", `{"n":2}`, `{"n":2.0}`, Holds},
		{"old.first_owner_id IS NULL", "", `{}`, Holds},
		{"me != old.data.approver", `{}`, `{"approver":"bob"}`, Holds},
		{"me = old.data.approvers", `{"approvers":["al","bob"]}`, `{}`, Holds},
		{"me = first_owner_id OR me NOT IN ('bob')", "", `{}`, DoesNotHold},
		{"data.a != old.data.a", `{}`, `{}`, DoesNotHold},
		{"data.a != old.data.a", `{"a":"x"}`, `{"a":["x","y"]}`, Holds},
		{"data.a != old.data.a", `{"a":{"b":1}}`, `{"a":{"b":2}}`, Holds},
		{"data.a != old.data.a", `{"a":{"b":[1]}}`, `{"a":{"b":[1.0]}}`, DoesNotHold},
		{"data.a != old.data.a", `{"a":"` + long + `a"}`, `{"a":"` + long + `b"}`, Holds},
		{"data.a = data.b", "", `{"a":{"x":1},"b":{"x":2}}`, DoesNotHold},
		{"data.a = data.b", "", `{"a":"2027-03-01T13:00:00+01:00","b":"2027-03-01T12:00:00Z"}`, Holds},
		{"data.due < created_at", "", `{"due":"2027-03-01 12:30+01"}`, Holds},
		{"data.due < created_at", "", `{"due":"soon"}`, Undecidable},
		{"old.created_at > '2027-03-01 11:00'", `{}`, `{}`, Holds},
		{"old.data.state = 'paid'", `{"phase":"paid"}`, `{}`, Holds},
		{"data.state = 'paid'", "", `{"state":"new","phase":"paid"}`, Undecidable},
		{"data.state = 'paid'", "", `{"state":"new","phase":"open"}`, DoesNotHold},
		{"data.state != old.data.state", `{"state":"new"}`, `{"phase":"new"}`, DoesNotHold},
	} {
		p, f := ParsePredicate(c.when, "/when", true)
		if f != nil {
			t.Fatalf("ParsePredicate(%q): %v", c.when, f)
		}

		facts, _ := factsOf(c.old, c.data)
		if got := p.Evaluate(facts); got != c.want {
			t.Errorf("%s from %.40s to %.40s: got outcome %d, want %d", c.when, c.old, c.data, got, c.want)
		}
	}
}

func TestPredicateRefusals(t *testing.T) {
	for _, c := range []struct {
		when     string
		ofChange bool
		want     string
	}{
		{"old.data.a = 1", false, "old. is only known in a rule"},
		{"data.a = me", false, "me is only known in a rule"},
		{"data.a IN (SELECT id FROM b)", true, "cannot contain a subquery"},
		{"me IN data.approvers", true, "compare with ="},
		{"old.old.data.a = 1", true, "a path begins with data"},
		{"old.me = 1", true, "a path begins with data"},
		{"old.status = 'paid'", true, "as in old.data.status"},
		{"new.data.status = 'paid'", true, "remove new."},
		{"data.a = paid", true, "put a text in straight quotes"},
		{"", true, "expected a path"},
	} {
		if _, f := ParsePredicate(c.when, "/when", c.ofChange); f == nil || !strings.Contains(f.Error(), c.want) {
			t.Errorf("ParsePredicate(%q) returned %v, want %q", c.when, f, c.want)
		}
	}

	for _, filter := range []string{"data.a = me", "first_owner_id = 'a'", "me = 'a'", "old.data.a = 1"} {
		if new(Query).Where(filter) == nil {
			t.Errorf("the ordinary filter %q was accepted", filter)
		}
	}
}

func TestPredicatePaths(t *testing.T) {
	p, _ := ParsePredicate("old.data.a != data.a OR me = first_owner_id OR old.version > 1", "/when", true)
	if got, want := fmt.Sprint(p.Paths()), "[data.a first_owner_id version]"; got != want {
		t.Errorf("Paths returned %s, want %s", got, want)
	}
}

// FuzzPredicate checks that NOT mirrors each decided outcome, and that a decided filter has the result of a list.
func FuzzPredicate(f *testing.F) {
	f.Add("data.a.b > 1 OR NOT data.c IN ('x', null)", `{"a":[{"b":2},{}]}`)
	f.Add("me != old.data.state AND data.a <= old.created_at", `{"a":["2027",1],"phase":1,"state":[]}`)
	f.Fuzz(func(t *testing.T, when, data string) {
		p, invalid := ParsePredicate(when, "/when", true)
		facts, ok := factsOf(data, data)
		if invalid != nil || !ok || facts.New.Data.Kind != canon.Object {
			return
		}

		got := p.Evaluate(facts)
		not, _ := ParsePredicate("NOT ("+when+")", "/when", true)
		if not != nil && got != Undecidable && not.Evaluate(facts) == got {
			t.Errorf("%q and its negation both have the outcome %d", when, got)
		}

		facts.Renamed = nil
		got = p.Evaluate(facts)
		filter, invalid := ParseCondition(when, "/if")
		if invalid != nil || got == Undecidable || strings.Contains(when, "null") {
			return
		}

		matches := filter.Matches(&Document{Data: []byte(data), Property: facts.New.Property}, func() {})
		if matches != (got == Holds) {
			t.Errorf("%q on %s has the outcome %d, but as a filter the result %t", when, data, got, matches)
		}
	})
}
