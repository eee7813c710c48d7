package environments_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

const week = 7 * 24 * time.Hour

// expiry returns the time from the start of the test to the expiry of the environment.
func (w *environmentWorld) expiry() time.Duration {
	w.t.Helper()
	at, err := time.Parse(time.RFC3339, fmt.Sprint(w.Call(w.alice, "environment.get", w.it())["expires_at"]))
	w.equal(err, nil)
	return at.Sub(testkit.Start).Round(time.Second)
}

func TestCreateWithMembersObjectsAndRules(t *testing.T) {
	w := newEnvironmentWorld(t)
	mine, foreign := w.id(w.alice, "object.create", note("mine")), w.id(w.carol, "object.create", note("foreign"))
	in := environmentObject{"name": "second", "members": []environmentObject{{"principal_id": dan}}, "object_ids": []string{mine, foreign}}
	w.Refused(fault.NotFound, w.alice, "environment.create", in)
	w.lists(w.alice, "environment.list", environmentObject{}, w.env)
	w.hidden(w.dan, mine)

	env := w.Call(w.alice, "environment.create", with(in, "object_ids", []string{mine}))
	w.equal(env["scope_id"], "scp"+env["id"].(string)[3:])
	w.equal(w.Call(w.dan, "scope.get", environmentObject{"id": env["scope_id"]})["name"], "second")
	w.get(w.dan, mine)

	rule := w.deny("update")
	ruled := w.id(w.Admin(), "environment.create", environmentObject{"name": "ruled", "rule_ids": []string{rule}})
	id := w.id(w.Admin(), "object.create", note("a", "environment_id", ruled))
	w.equal(w.Refused(fault.PermissionDenied, w.Admin(), "object.update", edit(id, "b"))["denied_by"], rule)
}

func TestCreateNeedsThePermissionScopesOfItsItems(t *testing.T) {
	w := newEnvironmentWorld(t)
	key := w.As(w.Call(w.alice, "key.create", environmentObject{"id": alice, "name": "narrow", "scopes": []string{"environment.*"}})["token"].(string))
	w.Call(key, "environment.create", environmentObject{"name": "empty"})
	w.Refused(fault.InsufficientScope, key, "environment.create", environmentObject{"name": "a", "members": []environmentObject{{"principal_id": dan}}})
	w.Refused(fault.InsufficientScope, key, "environment.create", environmentObject{"name": "a", "object_ids": []string{w.id(w.alice, "object.create", note("a"))}})
}

func TestInvalidInput(t *testing.T) {
	w := newEnvironmentWorld(t)
	many := func(n int) (ids []string) {
		for i := range n {
			ids = append(ids, fmt.Sprintf("obj_01890a5d0c1e7000a000000000000%03x", i))
		}
		return ids
	}
	for _, c := range []struct {
		verb, pointer string
		in            environmentObject
	}{
		{"create", "/name", environmentObject{}},
		{"create", "/expires_at", environmentObject{"name": "a", "expires_at": "2020-01-01T00:00:00Z"}},
		{"create", "/object_ids", environmentObject{"name": "a", "object_ids": many(101)}},
		{"update", "/expires_at", w.it("expires_at", "2020-01-01T00:00:00Z")},
		{"update", "/status", w.it("status", "asleep")},
		{"snapshot", "/name", w.it()},
		{"promote", "/object_ids", w.it("object_ids", []string{})},
		{"promote", "/object_ids", w.it("object_ids", many(201))},
		{"promote", "/level", w.it("object_ids", []string{w.doc}, "scope_id", w.team, "level", "all")},
	} {
		w.equal(w.Refused(fault.ValidationFailed, w.alice, "environment."+c.verb, c.in)["pointer"], c.pointer)
	}
	king := environmentObject{"name": "a", "members": []environmentObject{{"principal_id": dan, "role": "king"}}}
	w.equal(w.Refused(fault.InvalidRole, w.alice, "environment.create", king)["pointer"], "/members/0/role")
	w.Refused(fault.ValidationFailed, w.alice, "environment.create", environmentObject{"name": "a", "keep": true, "expires_at": "2030-01-01T00:00:00Z"})
	w.Refused(fault.ValidationFailed, w.alice, "environment.restore", w.it())
	w.Refused(fault.ValidationFailed, w.alice, "environment.restore", w.it("snapshot", "a", "at", w.now()))
	w.Refused(fault.ValidationFailed, w.alice, "environment.promote", w.it("object_ids", []string{w.doc}, "stage", "draft"))
	w.lists(w.alice, "environment.list", environmentObject{}, w.env)
}

func TestLimitOfACreator(t *testing.T) {
	t.Parallel()
	w, in := environmentWorldIn(t, testkit.Bare(t, memdb.New())), environmentObject{"name": "a"}
	for range 999 {
		w.Call(w.alice, "environment.create", in)
	}
	w.Refused(fault.LimitExceeded, w.alice, "environment.create", in)
	w.Call(w.bob, "environment.create", in)
	w.Call(w.alice, "environment.discard", w.it())
	w.Call(w.alice, "environment.create", in)
	w.Refused(fault.PreconditionFailed, w.alice, "rollback.create", w.undo("env_discard"))
}

func TestLevelsOfOperations(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.join(w.home, dan, "viewer")
	for verb, more := range map[string][]any{
		"get": nil, "objects": nil, "snapshot": {"name", "a"},
		"update": {"name", "a"}, "discard": nil, "restore": {"at", w.now()}, "promote": {"object_ids", []string{w.doc}},
	} {
		name := "environment." + verb
		w.equal(w.Refused(fault.NotFound, w.carol, name, w.it(more...)), w.Refused(fault.NotFound, w.carol, name, with(environmentObject{"id": "env" + unknown}, more...)))
		switch verb {
		case "get", "objects":
			w.Call(w.dan, name, w.it())
		case "snapshot":
			w.Refused(fault.PermissionDenied, w.dan, name, w.it(more...))
			w.Call(w.bob, name, w.it(more...))
		default:
			w.Refused(fault.PermissionDenied, w.bob, name, w.it(more...))
		}
	}
	w.lists(w.carol, "environment.list", environmentObject{})
	w.lists(w.dan, "environment.list", environmentObject{}, w.env)
}

func TestGuestSeesTheEnvironmentWithoutItsObjects(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.join(w.home, carol, "guest")
	w.Call(w.carol, "environment.get", w.it())
	w.lists(w.carol, "environment.list", environmentObject{}, w.env)
	w.lists(w.carol, "environment.objects", w.it())
	w.hidden(w.carol, w.doc)
	w.Refused(fault.PermissionDenied, w.carol, "environment.snapshot", w.it("name", "a"))
	w.Refused(fault.PermissionDenied, w.carol, "environment.discard", w.it())
}

func TestRoleGivesNoAccessToTheOrganization(t *testing.T) {
	w := newEnvironmentWorld(t)
	org, trace := w.organization()
	plan := w.id(traced{w.alice, trace}, "object.create", note("plan"))
	w.Call(w.alice, "scope.project", environmentObject{"id": org, "object_id": plan})
	w.Call(w.carol, "offer.accept", environmentObject{"id": w.id(w.alice, "org.add_member", environmentObject{"id": org, "usr_id": carol, "role": "guest"})})
	w.Refused(fault.PermissionDenied, traced{w.carol, trace}, "environment.create", environmentObject{"name": "guest"})

	env := w.Call(traced{w.bob, trace}, "environment.create", environmentObject{"name": "task"})
	w.equal(env["org_id"], org)
	w.equal(w.Call(w.bob, "scope.get", environmentObject{"id": env["scope_id"]})["parent_id"], org)
	w.Call(w.bob, "scope.add_member", environmentObject{"id": env["scope_id"], "principal_id": carol, "role": "admin"})
	draft := w.Call(w.bob, "object.create", note("draft", "environment_id", env["id"]))
	w.equal(draft["org_id"], org)
	w.get(w.bob, plan)
	w.hidden(w.carol, plan)
	w.lists(w.carol, "object.list", environmentObject{})
	w.lists(w.carol, "object.list", environmentObject{"environment_id": env["id"]}, draft["id"].(string))
	if _, err := w.run(w.bob, "scope.create", environmentObject{"name": "child", "parent_id": env["scope_id"]}); err == nil {
		t.Error("an environment has a child scope")
	}
}

func TestStates(t *testing.T) {
	w := newEnvironmentWorld(t)
	frozen := func() {
		t.Helper()
		w.get(w.bob, w.doc)
		w.Refused(fault.PermissionDenied, w.bob, "object.update", edit(w.doc, "late"))
		w.Refused(fault.ScopeFrozen, w.bob, "object.create", note("late", "environment_id", w.env))
		w.Refused(fault.ScopeFrozen, w.alice, "environment.snapshot", w.it("name", "late"))
		w.Refused(fault.ScopeFrozen, w.alice, "environment.restore", w.it("at", w.now()))
		w.equal(w.Call(w.alice, "environment.update", w.it("name", w.now()))["status"], w.status())
	}
	change := func(to string, denied ...string) {
		t.Helper()
		w.equal(w.Call(w.alice, "environment.update", w.it("status", to))["status"], to)
		for _, status := range denied {
			w.Refused(fault.InvalidTransition, w.alice, "environment.update", w.it("status", status))
		}
	}
	first, second := w.inside(w.bob, "first"), w.inside(w.bob, "second")
	change("suspended", "completed", "promoted", "discarded")
	frozen()
	w.Call(w.alice, "environment.promote", w.it("object_ids", []string{first}))
	w.equal(w.status(), "suspended")
	change("active", "promoted", "discarded")
	w.Call(w.bob, "object.update", edit(w.doc, "again"))
	change("completed", "active", "suspended", "promoted")
	frozen()
	w.Call(w.alice, "environment.promote", w.it("object_ids", []string{second}))
	w.equal(w.status(), "promoted")
	frozen()
	w.Call(w.bob, "scope.leave", environmentObject{"id": w.home})
	w.equal(w.Call(w.alice, "environment.discard", w.it("reason", "done"))["end_reason"], "discarded")
	w.Call(w.alice, "environment.discard", w.it())
	w.Refused(fault.InvalidTransition, w.alice, "environment.update", w.it("status", "active"))
	w.lists(w.alice, "environment.list", environmentObject{"status": "discarded"}, w.env)
	w.lists(w.alice, "environment.list", environmentObject{"status": "active"})
	for _, action := range []string{"env_spawn", "env_suspend", "env_resume", "env_complete", "env_discard"} {
		w.equal(w.entries(action, "target_id"), []string{w.env})
	}
	types := w.column(w.alice, "event.list", environmentObject{"type": "environment.*"}, "type")
	w.equal(slices.Compact(types), "[environment.created environment.updated environment.discarded]")
}

func TestScopeOperationsNameTheirReplacement(t *testing.T) {
	w := newEnvironmentWorld(t)
	for verb, in := range map[string]environmentObject{"update": {"name": "a"}, "freeze": {}, "unfreeze": {}, "archive": {}} {
		_, err := w.run(w.alice, "scope."+verb, with(in, "id", w.home))
		if f, ok := fault.Of(err); !ok || f.Status() != 409 || !strings.Contains(f.Detail, "environment.") {
			t.Errorf("scope.%s: %v", verb, err)
		}
	}
}

func TestExpiry(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.equal(w.expiry(), week)
	kept := w.Call(w.alice, "environment.create", environmentObject{"name": "kept", "keep": true})
	w.equal(kept["expires_at"], nil)
	later := w.id(w.alice, "environment.create", environmentObject{"name": "later"})
	w.Call(w.alice, "environment.update", environmentObject{"id": later, "keep": true})

	w.Clock.Advance(week - time.Minute)
	w.RunDeadlines("")
	w.equal(w.status(), "active")
	w.Clock.Advance(2 * time.Minute)
	w.RunDeadlines("")
	w.equal(w.Call(w.alice, "environment.get", w.it())["end_reason"], "expired")
	w.equal(w.entries("env_discard", "target_id"), []string{w.env})
	w.hidden(w.alice, w.doc)

	w.Call(w.alice, "rollback.create", w.undo("env_discard"))
	w.equal(w.status(), "active")
	w.equal(w.expiry(), 2*week+time.Minute)
	w.get(w.bob, w.doc)
	w.Clock.Advance(week + time.Minute)
	w.RunDeadlines("")
	w.equal(w.status(), "discarded")
}

func TestDiscardAndItsRollback(t *testing.T) {
	w := newEnvironmentWorld(t)
	outside := w.sharedIn("outside")
	w.Call(w.bob, "object.update", edit(w.doc, "second"))
	before := w.now()
	w.Call(w.alice, "environment.discard", w.it())
	w.hidden(w.alice, w.doc)
	w.hidden(w.bob, w.doc)
	w.hidden(w.bob, outside)
	w.equal(w.get(w.alice, outside)["version"], 1)
	w.Refused(fault.NotFound, w.bob, "environment.get", w.it())
	w.equal(w.column(w.bob, "access.visible", environmentObject{}, "object_id"), "[]")
	w.equal(w.Call(past{w.alice, before}, "environment.get", w.it())["status"], "active")

	w.Call(w.alice, "rollback.create", w.undo("env_discard"))
	w.equal(w.column(w.bob, "object.versions", environmentObject{"id": w.doc}, "object_id"), []string{w.doc, w.doc})
	w.lists(w.bob, "object.list", environmentObject{"environment_id": w.env}, w.doc, outside)
}
