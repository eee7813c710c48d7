package record_test

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/record"
)

// The tests in this file cover what only kinds with a Header do.

func TestFilters(t *testing.T) {
	w := newRegistryWorld(t, bookmarks.Info)
	a, b, ended := w.create(w.otto, "a"), w.create(w.una, "b"), w.create(w.otto, "a")
	personal := w.call(w.otto.in("none"), "create", object{"name": "a"})["id"].(string)
	w.call(w.otto, "archive", object{"id": ended})
	for _, c := range []struct {
		filter object
		want   []string
	}{
		{nil, []string{a, b, personal}},
		{object{"name": "a"}, []string{a, personal}},
		{object{"name": "a", "scope_id": w.org}, []string{a}},
		{object{"status": record.Archived}, []string{ended}},
		{object{"scope_id": w.other}, nil},
	} {
		w.equal(w.list(w.otto, c.filter), c.want)
	}
}

// A stranger could otherwise make a name ambiguous, or take it.
func TestOfferedScopesAreListedOnlyByID(t *testing.T) {
	w := newRegistryWorld(t, bookmarks.Info)
	id := w.call(w.ida, "create", object{"scope_id": w.other})["id"].(string)
	offer := w.call(w.ida, "org.add_member", object{"id": w.other, "usr_id": w.otto.id, "role": "admin"})["id"]
	w.equal([][]string{w.list(w.otto, nil), w.list(w.otto, object{"scope_id": w.other})}, [][]string{nil, {id}})
	w.call(w.otto, "offer.accept", object{"id": offer})
	w.equal(w.list(w.otto, nil), []string{id})
}

func TestCreateNeedsTheAdminLevel(t *testing.T) {
	w := newRegistryWorld(t, bookmarks.Info)
	w.refused(fault.NotFound, w.ida, "create", object{"scope_id": w.org})
	w.join(w.una, w.org, w.ida, "member")
	w.refused(fault.PermissionDenied, w.ida, "create", object{"scope_id": w.org})
}

func TestLimits(t *testing.T) {
	for scope, limit := range map[bool]int{true: bookmarks.PerScope, false: bookmarks.PerOwner} {
		t.Run(fmt.Sprint("scope=", scope), func(t *testing.T) {
			w, in, last := newRegistryWorld(t, bookmarks.Info), object{}, ""
			if scope {
				in["scope_id"] = w.org
			}
			for range limit {
				last = w.call(w.otto, "create", in)["id"].(string)
			}
			full := w.Published()
			w.refused(fault.LimitExceeded, w.otto, "create", in)
			w.call(w.otto, "update", object{"id": last})
			w.call(w.otto, "archive", object{"id": last})
			w.call(w.otto, "create", in)
			w.refused(fault.PreconditionFailed, w.otto, "rollback.create", w.rollbackTo(last, full))
		})
	}
}

func TestFrozenScope(t *testing.T) {
	w := newRegistryWorld(t, bookmarks.Info)
	scope := w.call(w.otto, "scope.create", object{"name": "team", "parent_id": w.org})["id"]
	id := w.call(w.otto, "create", object{"scope_id": scope})["id"].(string)
	created := w.Published()
	w.call(w.otto, "update", object{"id": id})
	w.call(w.otto, "scope.freeze", object{"id": scope})
	w.refused(fault.ScopeFrozen, w.otto, "create", object{"scope_id": scope})
	w.refused(fault.ScopeFrozen, w.otto, "update", object{"id": id, "name": "b"})
	w.refused(fault.PreconditionFailed, w.otto, "rollback.create", w.rollbackTo(id, created))
	w.call(w.otto, "archive", object{"id": id})
}

// A removed administrator could otherwise change what the scope's readers see, and use up the scope's limit.
func TestOwnerRemovedFromTheScope(t *testing.T) {
	w := newRegistryWorld(t, bookmarks.Info)
	scope := w.call(w.una.in("none"), "scope.create", object{"name": "team"})["id"]
	member := object{"id": scope, "principal_id": w.ida.id}
	offer := w.call(w.una, "scope.add_member", object{"id": scope, "principal_id": w.ida.id, "role": "admin"})["id"]
	w.call(w.ida, "offer.accept", object{"id": offer})
	id := w.call(w.ida, "create", object{"scope_id": scope})["id"].(string)
	created := w.Published()
	w.call(w.una, "scope.remove_member", member)
	w.refused(fault.PermissionDenied, w.ida, "update", object{"id": id, "name": "b"})
	w.call(w.ida, "archive", object{"id": id})
	w.refused(fault.RollbackDenied, w.ida, "rollback.create", w.rollbackTo(id, created))
	w.call(w.root, "rollback.create", w.rollbackTo(id, created))
	w.equal(w.call(w.una, "update", object{"id": id, "name": "b"})["version"], 4)
}

func TestRulesOnTheScopeApplyToTheOwner(t *testing.T) {
	w := newRegistryWorld(t, bookmarks.Info)
	own, other := w.create(w.otto, "a"), w.create(w.una, "b")
	rule := w.call(w.una, "rule.create", object{
		"name": "no updates", "rule_type": "access", "effect": "deny", "scope_id": w.org, "conditions": object{"action": "update"},
	})["id"]
	w.call(w.una, "rule.bind", object{"id": rule, "target_type": "scope", "target_id": w.org})
	for _, id := range []string{other, own} {
		w.refused(fault.PermissionDenied, w.otto, "update", object{"id": id})
	}
}

// The manual promises one short file, and quotes from it.
func TestExampleInTheManual(t *testing.T) {
	t.Parallel()
	file, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}

	if n := bytes.Count(file, []byte("\n")); n >= 150 {
		t.Errorf("the example has %d lines", n)
	}

	page, err := os.ReadFile("../../docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}

	quote := regexp.MustCompile("(?s)\\*\\*A kind of record.*?```go\n(.*?)```").FindSubmatch(page)
	if quote == nil {
		t.Fatal("docs/architecture.md does not show the example")
	}

	for part := range bytes.SplitSeq(quote[1], []byte("\n\n")) {
		if !bytes.Contains(file, part) {
			t.Errorf("the example does not contain\n%s", part)
		}
	}
}
