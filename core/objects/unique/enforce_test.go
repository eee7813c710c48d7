package unique_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestEquality(t *testing.T) {
	w := newWorld(t)
	for i, c := range []struct {
		paths, first, second string
		ignoreCase, equal    bool
	}{
		{`"data.a"`, `{"a":1}`, `{"a":1.0}`, false, true},
		{`"data.a"`, `{"a":1}`, `{"a":"1"}`, false, false},
		{`"data.a"`, `{"a":9007199254740993}`, `{"a":9007199254740992}`, false, false},
		{`"data.a"`, `{"a":"\u00e9"}`, `{"a":"e\u0301"}`, false, true},
		{`"data.a"`, `{"a":"2027-03-01T01:00:00+01:00"}`, `{"a":"2027-03-01T00:00:00Z"}`, false, true},
		{`"data.a"`, `{"a":"Ann"}`, `{"a":"ann"}`, false, false},
		{`"data.a"`, `{"a":"ПРИВЕТ"}`, `{"a":"привет"}`, true, true},
		{`"data.a"`, `{"a":""}`, `{"a":""}`, false, true},
		{`"data.a"`, `{"a":false}`, `{"a":false}`, false, true},
		{`"data.a"`, `{"a":null}`, `{"a":null}`, false, false},
		{`"data.a"`, `{}`, `{}`, false, false},
		{`"data.a"`, `{"a":[1]}`, `{"a":[1]}`, false, false},
		{`"data.a"`, `{"a":{"b":1}}`, `{"a":{"b":1}}`, false, false},
		{`"data.a.b"`, `{"a":[{"b":1}]}`, `{"a":[{"b":1}]}`, false, false},
		{"\"data.a.`b c`\"", `{"a":{"b c":1}}`, `{"a":{"b c":1},"d":2}`, false, true},
		{`"data.a","data.b"`, `{"a":"x","b":"y"}`, `{"a":"x","b":"y"}`, false, true},
		{`"data.a","data.b"`, `{"a":"xy","b":""}`, `{"a":"x","b":"y"}`, false, false},
		{`"data.a","data.b"`, `{"a":"x"}`, `{"a":"x"}`, false, false},
	} {
		w.Call(w.root, "unique.create", `{"type":"t%d","name":"n","paths":[%s],"per":"cluster","ignore_case":%t}`, i, c.paths, c.ignoreCase)
		w.Call(w.ann, "object.create", `{"type":"t%d","data":%s}`, i, c.first)
		if _, err := testkit.Try(t, w.bob, op.Call{Op: "object.create"}, `{"type":"t%d","data":%s}`, i, c.second); (err != nil) != c.equal || c.equal && !fault.Is(err, fault.AlreadyExists) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestRefusalNamesOnlyTheConstraint(t *testing.T) {
	w := newWorld(t)
	w.root.constrain("cluster")
	first := w.ann.create("ann@example.org")
	_, err := testkit.Try(t, w.bob, op.Call{Op: "object.create"}, createUser, "ann@example.org")
	text, _ := json.Marshal(err)
	for part, want := range map[string]bool{
		`"constraint"`: true, `"email"`: true, `["data.email"]`: true, "/data/email": true, "another object": true, string(first): false, "example.org": false,
	} {
		if strings.Contains(string(text), part) != want {
			t.Errorf("want %s to be there: %t; %s", part, want, text)
		}
	}
}

func TestRanges(t *testing.T) {
	w := newWorld(t)
	annAtWork, bobAtWork := w.company(w.ann, w.bob)
	bobElsewhere, _ := w.company(w.bob, w.ann)
	w.root.constrain("organization")
	annAtWork.create("x")
	bobAtWork.taken("x")
	bobElsewhere.create("x")
	own := w.ann.create("x")
	w.bob.create("x")
	w.ann.taken("x")

	w.Call(w.ann, "object.transfer", `{"id":%q,"owner_id":%q}`, own, w.bob.id)
	w.bob.set(own, "x")
	w.ann.taken("x") // the first owner still defines the range

	w.root.unconstrain()
	annAtWork.constrain("creator")
	annAtWork.create("y")
	annAtWork.taken("y")
	bobAtWork.create("y")
	for range 2 {
		w.ann.create("y")
		bobElsewhere.create("y")
	}
}

func TestEveryWriteIsChecked(t *testing.T) {
	w := newWorld(t)
	w.root.constrain("organization")
	w.finish()
	a, b := w.ann.create("a"), w.ann.create("b")
	w.Refused(fault.AlreadyExists, w.ann, "object.update", `{"id":%q,"data":{"email":"a"}}`, b)
	w.Refused(fault.AlreadyExists, w.ann, "object.patch", `{"id":%q,"patch":{"email":"a"}}`, b)
	w.Refused(fault.AlreadyExists, w.ann, "object.create_many", `{"items":[`+createUser+`,`+createUser+`]}`, "c", "c")
	item := op.Item{Op: "object.create", Input: fmt.Appendf(nil, createUser, "c")}
	if _, err := w.ann.Run(t.Context(), &op.Call{Items: []op.Item{item, item}}); !fault.Is(err, fault.AlreadyExists) {
		t.Fatalf("batch: %v", err)
	}
	w.ann.create("c")

	w.Call(w.ann, "object.patch", `{"id":%q,"patch":{"name":"Ann"}}`, a)
	w.ann.taken("a")
	before := w.Published()
	w.Call(w.ann, "object.patch", `{"id":%q,"patch":{"email":null}}`, a)
	second := w.ann.create("a")
	w.Refused(fault.AlreadyExists, w.ann, "rollback.create", `{"target":%q,"at":"%d"}`, a, before)
	w.Call(w.ann, "object.delete", `{"id":%q}`, second)
	w.Call(w.ann, "rollback.create", `{"target":%q,"at":"%d"}`, a, before)
	w.Refused(fault.AlreadyExists, w.ann, "object.restore", `{"id":%q}`, second)
	w.Call(w.ann, "object.delete", `{"id":%q}`, a)
	w.Call(w.ann, "object.restore", `{"id":%q}`, second)
	w.ann.taken("a")
	w.verify()
}

func TestAdoption(t *testing.T) {
	w := newWorld(t)
	annAtWork, bobAtWork := w.company(w.ann, w.bob)
	w.root.constrain("organization")
	bobAtWork.create("a")
	a, b := w.ann.create("a"), w.ann.create("b")
	w.Refused(fault.AlreadyExists, w.ann, "org.adopt", `{"id":%q,"object_ids":[%q]}`, annAtWork.org, a)
	for _, id := range []urn.ID{a, b} {
		w.Call(w.ann, "scope.project", `{"id":%q,"object_id":%q}`, annAtWork.org, id)
	}
	if out := w.ann.output("org.adopt", `{"id":%q,"scope_id":%[1]q}`, annAtWork.org); strings.Count(string(out), "another object has these values") != 1 {
		t.Errorf("outcomes: %s", out)
	}
	bobAtWork.taken("b")
	w.ann.create("b")
	w.ann.taken("a")
	w.finish()
	w.root.expect("active")
	w.verify()
}

func TestRollbackOfExchangedValues(t *testing.T) {
	w := newWorld(t)
	w.root.constrain("cluster")
	w.finish()
	a, b, c, d := w.ann.create("a"), w.ann.create("b"), w.ann.create("c"), w.ann.create("d")
	changes := w.ann
	changes.request = "changes"
	changes.set(a, "spare")
	changes.set(b, "a")
	changes.set(a, "b")
	changes.set(c, "e")
	changes.set(d, "c")
	blocker := w.bob.create("d") // d cannot return, so c cannot either

	w.Refused(fault.AlreadyExists, w.ann, "rollback.create", `{"request_id":"changes"}`)
	var dry, out temporal.Outcome
	w.ann.decode(&dry, "rollback.create", `{"request_id":"changes","dry_run":true}`)
	w.ann.decode(&out, "rollback.create", `{"request_id":"changes","partial":true}`)
	if len(dry.WouldRollback) != 3 || len(out.RolledBack) != 3 || len(out.Denied) != 2 || !strings.HasPrefix(out.Reasons[0].Detail, "another object") {
		t.Fatalf("dry run: %+v\nrollback: %+v", dry, out)
	}
	w.verify()
	w.Call(w.bob, "object.delete", `{"id":%q}`, blocker)
	w.Call(w.ann, "rollback.create", `{"request_id":"changes"}`)
	for id, want := range map[urn.ID]string{a: "a", b: "b", c: "c", d: "d"} {
		if got := w.ann.output("object.get", `{"id":%q}`, id); !strings.Contains(string(got), `"email":"`+want+`"`) {
			t.Errorf("want %s: %s", want, got)
		}
	}
	w.verify()
	w.Verify()
}

func TestRacingCreates(t *testing.T) {
	w := newWorld(t)
	w.root.constrain("cluster")
	var created atomic.Int32
	var all sync.WaitGroup
	for range 100 {
		all.Go(func() {
			if _, err := testkit.Try(t, w.ann, op.Call{Op: "object.create"}, createUser, "a"); err == nil {
				created.Add(1)
			} else if !fault.Is(err, fault.AlreadyExists) {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if created.Load() != 1 {
		t.Errorf("%d creates succeeded", created.Load())
	}
}

func TestManagement(t *testing.T) {
	w := newWorld(t)
	owner, member := w.company(w.ann, w.bob)
	stranger := w.user(3)
	stranger.org = owner.org
	const create = `{"type":%q,"name":%q,"paths":[%s],"per":%q}`
	w.Refused(fault.PermissionDenied, w.ann, "unique.create", create, "user", "n", `"data.a"`, "creator")
	w.Refused(fault.PermissionDenied, member, "unique.create", create, "user", "n", `"data.a"`, "creator")
	w.Refused(fault.NotFound, stranger, "unique.create", create, "user", "n", `"data.a"`, "creator")
	w.Refused(fault.PermissionDenied, owner, "unique.create", create, "user", "n", `"data.a"`, "cluster")
	for _, paths := range []string{``, `"id"`, `"data"`, `"email"`, `"data.a b"`, "\"data.a\",\"data.`a`\"", `"data.a","data.b","data.c","data.d","data.e"`} {
		w.Refused(fault.ValidationFailed, owner, "unique.create", create, "user", "n", paths, "creator")
	}
	w.Refused(fault.ValidationFailed, owner, "unique.create", create, "weir.x", "n", `"data.a"`, "creator")
	w.Refused(fault.ValidationFailed, owner, "unique.create", `{"type":"user","name":"n","paths":["data.a"]}`)
	for _, name := range []string{"a", "b", "c", "d"} {
		w.Call(owner, "unique.create", create, "user", name, `"data.a"`, "creator")
	}
	w.Refused(fault.AlreadyExists, owner, "unique.create", create, "user", "a", `"data.b"`, "creator")
	w.Refused(fault.LimitExceeded, owner, "unique.create", create, "user", "e", `"data.a"`, "creator")
	w.root.constrain("cluster")
	w.Refused(fault.PermissionDenied, member, "unique.delete", `{"type":"user","name":"a"}`)
	w.Refused(fault.NotFound, owner, "unique.delete", `{"type":"user","name":"email"}`)
	w.Call(owner, "unique.delete", `{"type":"user","name":"a"}`)
	w.Refused(fault.NotFound, stranger, "unique.list", `{"type":"user"}`)
	for a, want := range map[actor]int{member: 4, w.bob: 1} {
		var page unique.Listed
		a.decode(&page, "unique.list", `{"type":"user"}`)
		if len(page.Items) != want {
			t.Errorf("want %d constraints: %+v", want, page.Items)
		}
	}
	w.finish()
	events := string(owner.output("event.list", `{}`))
	for _, word := range []string{"created", "deleted", "activated"} {
		if !strings.Contains(events, "unique_constraint."+word) {
			t.Errorf("no event %s: %s", word, events)
		}
	}
	if found := w.violations("trace_coverage", "row_integrity"); found != nil {
		t.Error(found)
	}
	w.Verify()
}

func TestBatchCreatesItsOwnRange(t *testing.T) {
	w := newWorld(t)
	w.root.constrain(unique.PerOrganization)
	w.finish()
	org, user := op.Item{Op: "org.create", Input: op.JSON(`{"owns_objects":true}`)}, op.Item{Op: "object.create", Input: fmt.Appendf(nil, createUser, "a")}
	if _, err := w.ann.Run(t.Context(), &op.Call{Items: []op.Item{org, user, user}}); !fault.Is(err, fault.AlreadyExists) {
		t.Errorf("got %v, want a refusal of the duplicate", err)
	}
	for _, a := range []actor{w.ann, w.bob} {
		if _, err := a.Run(t.Context(), &op.Call{Items: []op.Item{org, user}}); err != nil {
			t.Fatal(err)
		}
		a.taken("a")
	}
	w.verify()
}
