package record_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/record"
)

// TestEveryKind runs each case for each declared kind. A new kind needs no line here.
func TestEveryKind(t *testing.T) {
	t.Parallel()
	cases := map[string]func(*registryWorld){
		"stranger": stranger, "other organization": otherOrganization, "removed member": removedMember, "archived owner": archivedOwner,
		"reader": reader, "stale version": staleVersion, "repeated archive": repeatedArchive, "rollback": rollback, "pages": pages,
		"past": past, "events": eventsOfChanges,
	}
	for _, k := range record.Kinds() {
		if k.Ended != "" {
			continue // its records are not created in a scope, and not archived; its own package tests these cases
		}
		for name, run := range cases {
			t.Run(k.Entity+"/"+name, func(t *testing.T) {
				w := newRegistryWorld(t, k)
				run(w)
				w.Verify()
			})
		}
	}
}

func stranger(w *registryWorld) {
	id := w.create(w.otto, "a")
	w.hidden(w.ida, id)
	w.equal(w.get(w.otto, id)["version"], 1)
}

// A call that is restricted to one organization does not reach the caller's own records in another.
func otherOrganization(w *registryWorld) {
	id := w.create(w.otto, "a")
	w.join(w.ida, w.other, w.otto, "admin")
	w.hidden(w.otto.in(w.other), id)
	w.hidden(w.otto.in("none"), id)
	w.equal(w.get(w.otto.in(w.org), id)["version"], 1)
}

func removedMember(w *registryWorld) {
	id := w.create(w.otto, "a")
	w.call(w.una, "membership.admin_remove", object{"id": w.membership})
	w.hidden(w.otto, id)
	w.equal(w.list(w.una, object{"all": true}), []string{id})
	w.call(w.una, "archive", object{"id": id})
}

func archivedOwner(w *registryWorld) {
	id := w.create(w.una, "a")
	w.join(w.una, w.org, w.ida, "owner")
	w.call(w.root, "principal.archive", object{"id": w.una.id})
	w.equal(w.get(w.ida, id)["owner_id"], w.una.id)
	w.call(w.ida, "archive", object{"id": id})
	w.equal(w.get(w.ida, id)["status"], record.Archived)
}

func reader(w *registryWorld) {
	id := w.create(w.otto, "a")
	w.join(w.una, w.org, w.ida, "viewer")
	if w.kind.See&(owned.ScopeReader|owned.ScopeMember) == 0 {
		w.hidden(w.ida, id)
		return
	}
	w.equal(w.get(w.ida, id)["name"], "a")
	w.equal(w.list(w.ida, nil), []string{id})
	w.refused(fault.PermissionDenied, w.ida, "update", object{"id": id, "name": "b"})
	w.refused(fault.PermissionDenied, w.ida, "archive", object{"id": id})
	w.refused(fault.RollbackDenied, w.ida, "rollback.create", w.rollbackTo(id, 1))
	w.equal(w.get(w.otto, id)["version"], 1)
}

func staleVersion(w *registryWorld) {
	id := w.create(w.otto, "a")
	w.equal(w.call(w.otto.ifMatch(1), "update", object{"id": id, "name": "b"})["version"], 2)
	w.refused(fault.VersionConflict, w.otto.ifMatch(1), "update", object{"id": id, "name": "c"})
	entries := len(w.events(id))
	same := w.call(w.otto.ifMatch(2), "update", object{"id": id, "name": "b"})
	w.equal([]any{same["name"], same["version"], len(w.events(id))}, []any{"b", 2, entries})
}

func repeatedArchive(w *registryWorld) {
	id := w.create(w.otto, "a")
	for range 2 {
		out := w.call(w.otto, "archive", object{"id": id})
		stored := w.get(w.otto, id)
		w.equal([]any{stored["status"], stored["version"]}, []any{record.Archived, 2})
		if w.kind.Released == nil {
			w.equal(out, stored)
		}
	}
	code := fault.InvalidTransition
	if w.kind.Released != nil {
		code = w.kind.Released.ArchivedCode
	}
	w.refused(code, w.otto, "update", object{"id": id, "name": "b"})
	w.equal(len(w.list(w.otto, nil)), 0)
}

func rollback(w *registryWorld) {
	absent := w.Published()
	id := w.create(w.otto, "a")
	created, first := w.Published(), w.get(w.otto, id)
	w.call(w.otto, "update", object{"id": id, "name": "b"})
	w.call(w.otto, "archive", object{"id": id})

	w.call(w.otto, "rollback.create", w.rollbackTo(id, created))
	restored := w.get(w.otto, id)
	w.equal(restored["version"], 4)
	for _, changing := range []string{"version", "updated_at", "next_run_at"} { // the leader computes the last one later
		delete(first, changing)
		delete(restored, changing)
	}
	w.equal(restored, first)
	w.equal(w.list(w.otto, nil), []string{id})

	w.call(w.otto, "rollback.create", w.rollbackTo(id, absent))
	gone := w.get(w.otto, id)
	w.equal([]any{gone["status"], gone["version"]}, []any{record.Archived, 5})
}

func pages(w *registryWorld) {
	var want []string
	for i := range 5 {
		want = append(want, w.create([]caller{w.otto, w.una}[i%2], fmt.Sprint("n", i)))
		w.call(w.ida, "create", object{"name": "foreign", "scope_id": w.other})
	}
	w.call(w.otto, "archive", object{"id": want[2]})
	want = slices.Delete(want, 2, 3)
	for _, limit := range []int{1, 2, 4, 50} {
		w.equal(w.list(w.otto, object{"scope_id": w.org, "limit": limit}), want)
		w.equal(w.list(w.una, object{"all": true, "limit": limit}), want)
	}
	w.refused(fault.InvalidCursor, w.otto, "list", object{"cursor": w.org})
}

func past(w *registryWorld) {
	absent := w.Published()
	id := w.create(w.otto, "a")
	created := w.Published()
	w.call(w.otto, "update", object{"id": id, "name": "b"})
	w.equal(w.get(w.otto.at(created), id)["name"], "a")
	w.refused(fault.NotFound, w.otto.at(absent), "get", object{"id": id})
	w.refused(fault.NotFound, w.ida.at(created), "get", object{"id": id})
}

func eventsOfChanges(w *registryWorld) {
	id := w.create(w.otto, "a")
	created := w.Published()
	w.call(w.otto, "update", object{"id": id, "name": "b"})
	w.call(w.otto, "archive", object{"id": id})
	w.call(w.otto, "rollback.create", w.rollbackTo(id, created))
	var want []string
	for word := range strings.FieldsSeq("created updated archived restored") {
		want = append(want, w.kind.Entity+"."+word)
	}
	w.equal(w.events(id), want)
	types := column(w.call(w.otto, "event.types", nil), "name")
	for _, name := range want {
		w.equal(slices.Contains(types, name), true)
	}
}
