package environments_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/notify"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/webhook"
)

func TestOnlyMembersHaveAccess(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.equal(w.get(w.alice, w.doc)["environment_id"], w.env)
	w.hidden(w.carol, w.doc)
	w.equal(w.column(w.Admin(), "audit.entries", environmentObject{"target_id": w.doc, "action": "create"}, "scope_id"), []string{w.home})

	other := w.inside(w.alice, "other")
	w.Call(w.bob, "object.update", edit(other, "edited"))
	w.Refused(fault.PermissionDenied, w.bob, "object.delete", environmentObject{"id": other})
	w.Call(w.bob, "object.delete", environmentObject{"id": w.doc})
	w.Call(w.bob, "object.restore", environmentObject{"id": w.doc})
	w.join(w.home, dan, "viewer")
	w.get(w.dan, w.doc)
	w.Refused(fault.PermissionDenied, w.dan, "object.update", edit(w.doc, "viewer"))
	w.Refused(fault.PermissionDenied, w.dan, "object.create", note("viewer", "environment_id", w.env))

	w.Call(w.alice, "scope.remove_member", environmentObject{"id": w.home, "principal_id": bob})
	w.hidden(w.bob, w.doc)
	w.Refused(fault.NotFound, w.bob, "object.update", edit(w.doc, "gone"))
	w.Refused(fault.NotFound, w.bob, "object.versions", environmentObject{"id": w.doc})
	w.lists(w.bob, "object.list", environmentObject{"owned_only": true, "include": "tombstoned"})
	w.lists(w.bob, "object.export", environmentObject{})
	w.equal(w.column(w.bob, "access.visible", environmentObject{}, "object_id"), "[]")
	w.equal(w.column(w.alice, "access.who", environmentObject{"id": w.doc}, "principal_id"), []string{alice, dan})
}

func TestOnlyTheMemberPlacesAnObject(t *testing.T) {
	w := newEnvironmentWorld(t)
	for _, header := range []string{"env" + unknown, w.env} {
		created := w.Call(traced{w.bob, op.Trace{EnvironmentID: urn.ID(header)}}, "object.create", note("outside"))
		w.equal(created["environment_id"], nil)
		w.hidden(w.alice, created["id"].(string))
	}
	for name, in := range map[string]environmentObject{"object.create": note("a"), "object.create_many": {"items": []environmentObject{note("a")}}, "object.import": {"items": []environmentObject{note("a")}}} {
		foreign := w.Refused(fault.NotFound, w.carol, name, with(in, "environment_id", w.env))
		w.equal(w.Refused(fault.NotFound, w.carol, name, with(in, "environment_id", "env"+unknown)), foreign)
		w.Call(w.bob, name, with(in, "environment_id", w.env))
	}
	w.lists(w.carol, "object.list", environmentObject{})
	w.equal(w.Call(w.alice, "object.count", environmentObject{"environment_id": w.env})["count"], 4)
}

func TestObjectLeavesOnlyByPromotion(t *testing.T) {
	w := newEnvironmentWorld(t)
	org, _ := w.organization()
	w.Call(w.Admin(), "cluster.configure", environmentObject{"trust_all_users": true})
	id := w.inside(w.alice, "mine")
	for name, in := range map[string]environmentObject{
		"scope.project":   {"id": w.team, "object_id": id},
		"share.create":    {"object_type": "obj", "object_id": id, "relation": "viewer", "expires_in": 3600},
		"tuple.create":    {"subject_type": "usr", "subject_id": dan, "relation": "viewer", "object_type": "obj", "object_id": id},
		"object.transfer": {"id": id, "owner_id": bob},
	} {
		w.Refused(fault.PreconditionFailed, w.alice, name, in)
	}
	w.equal(w.column(w.alice, "org.adopt", environmentObject{"id": org, "object_ids": []string{id}}, "changed"), "[false]")
	w.Call(w.alice, "object.transfer_all", environmentObject{"previous_owner_id": alice, "owner_id": bob})
	got := w.get(w.alice, id)
	w.equal([]any{got["owner_id"], got["org_id"]}, []any{alice, nil})
}

func TestHandoverSkipsObjects(t *testing.T) {
	w := newEnvironmentWorld(t)
	org, trace := w.organization()
	member := traced{w.bob, trace}
	env := w.Call(member, "environment.create", environmentObject{"name": "task"})
	w.Call(member, "scope.add_member", environmentObject{"id": env["scope_id"], "principal_id": alice, "role": "owner"})
	inside, outside := w.id(member, "object.create", note("inside", "environment_id", env["id"])), w.id(member, "object.create", note("outside"))
	membership := w.column(w.bob, "org.members", environmentObject{"id": org}, "id")[1]
	w.Call(w.bob, "membership.self_leave", environmentObject{"id": membership, "objects_to": alice})
	w.equal([]any{w.get(w.alice, inside)["owner_id"], w.get(w.alice, outside)["owner_id"]}, []any{bob, alice})
	w.hidden(w.bob, inside)
}

func TestListsCoverOneSide(t *testing.T) {
	w := newEnvironmentWorld(t)
	shared, outside := w.sharedIn("doc"), w.id(w.alice, "object.create", note("doc"))
	own := w.inside(w.alice, "doc")
	w.id(w.alice, "object.create", note("doc", "environment_id", w.id(w.alice, "environment.create", environmentObject{"name": "other"})))
	for _, query := range [][]any{nil, {"type", "note"}, {"type", "note", "filter", `data.title = "doc"`}, {"type", "note", "search", "doc"}} {
		plain, named := with(environmentObject{}, query...), with(environmentObject{"environment_id": w.env}, query...)
		for _, name := range []string{"object.list", "object.export"} {
			w.lists(w.alice, name, plain, shared, outside)
			w.lists(w.alice, name, named, shared, own, w.doc)
			w.Refused(fault.NotFound, w.carol, name, named)
		}
		w.equal(w.Call(w.alice, "object.count", plain)["count"], 2)
		w.equal(w.Call(w.alice, "object.count", named)["count"], 3)
	}
	w.equal(len(w.column(w.alice, "access.visible", environmentObject{}, "object_id")), 5)
	w.lists(w.bob, "environment.objects", w.it(), shared, own, w.doc)
	w.lists(w.bob, "environment.objects", w.it("origin", "created"), own, w.doc)
	w.lists(w.bob, "environment.objects", w.it("origin", "projected"), shared)
	w.lists(w.bob, "environment.objects", w.it("type", "memo"))
}

func TestOutsideObjectsAreReadOnly(t *testing.T) {
	w := newEnvironmentWorld(t)
	id := w.sharedIn("outside")
	w.equal(w.Refused(fault.ValidationFailed, w.alice, "scope.project", environmentObject{"id": w.home, "object_id": id, "level": "write"})["pointer"], "/level")
	w.get(w.bob, id)
	w.Refused(fault.PermissionDenied, w.bob, "object.update", edit(id, "changed"))
}

// await returns a sorted column as soon as it meets a condition.
func (w *environmentWorld) await(as op.Runner, name string, in environmentObject, member string, done func([]string) bool) []string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	for {
		seen := w.Published()
		if values := w.column(as, name, in, member); done(values) {
			return slices.Sorted(slices.Values(values))
		}
		if err := w.WaitChange(ctx, seen); err != nil {
			w.t.Fatalf("%s %v: %v", name, in, err)
		}
	}
}

func atLeast(n int) func([]string) bool {
	return func(values []string) bool { return len(values) >= n }
}

func TestEventsNeedTheScope(t *testing.T) {
	w := newEnvironmentWorld(t)
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)
	outside := w.id(w.alice, "object.create", note("outside"))
	w.join(w.team, bob, "editor")
	w.Call(w.alice, "scope.project", environmentObject{"id": w.team, "object_id": outside, "level": "write"})
	updates := func(more ...any) environmentObject {
		return with(environmentObject{"event_types": []string{"object.updated"}}, more...)
	}
	plainHook := w.id(w.alice, "webhook.create", updates("url", receiver.URL))
	namedHook := w.id(w.alice, "webhook.create", updates("url", receiver.URL, "scope_id", w.home))
	me := environmentObject{"principals": []string{alice}}
	w.Call(w.alice, "notification_rule.create", updates("recipients", me))
	log := slog.New(slog.DiscardHandler)
	loopback := outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, Timeout: time.Minute}
	w.Lead(notify.Task(w.Gateway, &notify.Totals{}, log), webhook.Task(webhook.Config{Store: w.Gateway, ReportEvery: time.Millisecond, Log: log, Outbound: loopback}))

	w.Call(w.bob, "object.update", edit(w.doc, "edited"))
	w.Call(w.bob, "object.update", edit(outside, "edited"))
	plain, named := environmentObject{"type": "object.updated"}, environmentObject{"type": "object.updated", "scope_id": w.home}
	w.equal(w.column(w.alice, "event.list", plain, "target_id"), []string{outside})
	w.equal(w.column(w.alice, "event.list", named, "target_id"), []string{w.doc})
	w.equal(w.await(w.alice, "webhook.deliveries", environmentObject{"id": plainHook}, "event_id", atLeast(1)), w.column(w.alice, "event.list", plain, "id"))
	w.equal(w.await(w.alice, "webhook.deliveries", environmentObject{"id": namedHook}, "event_id", atLeast(1)), w.column(w.alice, "event.list", named, "id"))
	w.equal(w.await(w.alice, "notification.list", environmentObject{}, "target_id", atLeast(1)), []string{outside})

	w.Call(w.alice, "notification_rule.create", updates("recipients", me, "scope_id", w.home))
	w.Call(w.bob, "object.update", edit(w.doc, "again"))
	w.equal(w.await(w.alice, "notification.list", environmentObject{}, "target_id", atLeast(2)), []string{w.doc, outside})
}

func TestListsFollowMembershipsByGroups(t *testing.T) {
	w := newEnvironmentWorld(t)
	group := w.id(w.Admin(), "principal.create", environmentObject{"kind": "team"})
	w.Call(w.Admin(), "relationship.add", environmentObject{"parent_id": group, "child_id": carol})
	w.join(w.home, group, "viewer")
	w.join(w.home, carol, "guest")
	w.lists(w.carol, "environment.list", environmentObject{}, w.env)
	w.equal(w.column(w.carol, "access.visible", environmentObject{}, "object_id"), []string{w.doc})

	before := w.now()
	w.Call(w.carol, "scope.leave", environmentObject{"id": w.home})
	w.lists(w.carol, "environment.list", environmentObject{}, w.env)
	w.Call(w.alice, "scope.remove_member", environmentObject{"id": w.home, "principal_id": group})
	w.lists(w.carol, "environment.list", environmentObject{})
	w.equal(w.column(w.carol, "access.visible", environmentObject{}, "object_id"), []string{})
	w.equal(w.column(past{w.Admin(), before}, "access.visible", environmentObject{"principal_id": carol}, "object_id"), []string{w.doc})
}
