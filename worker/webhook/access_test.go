package webhook

import (
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
)

func TestDeletionReachesMembers(t *testing.T) {
	w := newWorld(t)
	users := []op.Runner{w.User("bob"), w.User("carol"), w.User("dave")}
	scope, note := w.share("bob", "carol")
	must(w, users[1], tenancy.Leave.Call, tenancy.ScopeInput{ID: scope})
	var hooks []*hook
	for _, u := range users {
		hooks = append(hooks, w.hook(u, webhook.CreateInput{}))
	}
	must(w, w.alice, objects.Delete.Call, objects.DeleteInput{ID: note})
	m := hooks[0].next().answer(204)
	w.equal(m.Type, "object.deleted")
	for i, h := range hooks {
		h.drained()
		w.equal(len(h.list(webhook.Suppressed)), 0)
		_, err := webhook.Redeliver.Call(w.ctx, h.owner, webhook.RedeliverInput{ID: h.ID, EventID: m.ID})
		w.equal(fault.Is(err, fault.NotFound), i > 0)
	}
}

func TestSuspendedOwner(t *testing.T) {
	w := newWorld(t)
	bob := w.User("bob")
	_, note := w.share("bob")
	h := w.hook(bob, webhook.CreateInput{Ordering: webhook.PerTarget})
	w.update(note)
	h.await(h.next().answer(500), webhook.Waiting, 1)
	must(w, w.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "bob"})
	w.update(note)
	w.Clock.Advance(time.Minute)
	w.await(func() bool {
		p, rows := h.progress()
		return p.Undelivered == 2 && rows == 0
	})
	must(w, w.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: "bob"})
	h.drained()
	w.equal(len(h.list(webhook.Suppressed)), 2)
	must(w, bob, webhook.Replay.Call, webhook.ReplayInput{ID: h.ID, From: h.CreatedAt, Only: "failed"})
	w.equal([]any{h.next().answer(204).Version, h.next().answer(204).Version}, "[2 3]")
	h.drained()
}

func TestRevocationDuringDial(t *testing.T) {
	for _, protocol := range []string{"http/1.1", "h2"} {
		t.Run(protocol, func(t *testing.T) {
			w := newWorld(t)
			bob := w.User("bob")
			scope, note := w.share("bob")
			leave := sync.OnceValue(func() error {
				_, err := tenancy.Leave.Call(w.ctx, bob, tenancy.ScopeInput{ID: scope})
				return err
			})
			w.config.Outbound.Dialer.Control = func(string, string, syscall.RawConn) error { return leave() }
			w.start()
			h := w.hook(bob, webhook.CreateInput{Name: protocol})
			h.always.Store(204)
			w.update(note)
			w.await(func() bool { return len(h.list("")) == 1 })
			w.equal(h.list("")[0].Status, webhook.Suppressed)
			h.drained()
		})
	}
}

func (w *world) key(in apikey.CreateInput) op.Runner {
	in.PrincipalID, in.Name = alice, "restricted"
	return w.As(must(w, w.alice, apikey.Create.Call, in).Token)
}

func TestRestrictedKey(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{Payload: webhook.Full})
	takeOver := webhook.UpdateInput{ID: h.ID, URL: h.URL + "/other"}
	_, err := webhook.Update.Call(w.ctx, w.key(apikey.CreateInput{Scopes: []keyscope.Scope{"webhook.*"}}), takeOver)
	w.equal(fault.Is(err, fault.InsufficientScope), true)

	must(w, w.key(apikey.CreateInput{Scopes: []keyscope.Scope{"webhook.*", "event.list"}}), webhook.Update.Call, takeOver)
	must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: h.ID, Name: op.Put("renamed")})
	w.create(w.alice)
	w.equal(len(h.next().Target), 0)
}

func TestKeyOfOrganization(t *testing.T) {
	w := newWorld(t)
	personal := w.hook(w.alice, webhook.CreateInput{})
	acme := must(w, w.alice, org.Create.Call, org.CreateInput{}).Org.ID
	h := w.hook(w.key(apikey.CreateInput{OrgID: acme}), webhook.CreateInput{})
	w.create(w.alice)
	h.drained()
	h.silent()
	_, err := webhook.Get.Call(w.ctx, h.owner, personal.id())
	w.equal([]any{h.OrgID, fault.Is(err, fault.NotFound)}, []any{acme, true})
}

func TestTemporaryCredentials(t *testing.T) {
	w := newWorld(t)
	hooks := []*hook{
		w.hook(w.key(apikey.CreateInput{ExpiresAt: timeOf(w.Now().Add(time.Hour))}), webhook.CreateInput{}),
		w.hook(w.For(w.Host("host"), alice), webhook.CreateInput{}),
	}
	w.Clock.Advance(time.Hour)
	must(w, w.Admin(), identity.Forbid.Call, identity.ForbidInput{ID: "host", Permission: op.ActAsHost})
	w.create(w.alice)
	for _, h := range hooks {
		h.owner = w.alice
		w.await(func() bool { return len(h.list(webhook.Suppressed)) == 1 })
		w.equal([]any{h.get().Status, h.get().Reason, len(h.events("webhook.disabled"))}, "[disabled credential-ended 1]")
	}
}

func TestExpiryIsReportedWithoutEvents(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.key(apikey.CreateInput{ExpiresAt: timeOf(w.Now().Add(time.Hour))}), webhook.CreateInput{})
	h.drained()
	h.owner = w.alice
	w.Clock.Advance(time.Hour)
	w.await(func() bool { return len(h.events("webhook.disabled")) == 1 })
	w.start()
	w.equal(must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: h.ID, URL: h.URL}).Status, webhook.Active)
	h.drained()
	w.equal(len(h.events("webhook.disabled")), 1)
	w.Verify()
}

func TestSuspensionIsReportedWithoutEvents(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.User("bob"), webhook.CreateInput{})
	h.drained()
	must(w, w.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "bob"})
	w.await(h.lapsed)
	shown := must(w, w.Admin(), webhook.List.Call, webhook.ListInput{All: true}).Items[0]
	w.equal([]string{shown.Status, shown.Reason}, "[disabled credential-ended]")
	must(w, w.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: "bob"})
	w.await(func() bool { return !h.lapsed() })
	w.equal([]any{h.get().Status, len(h.events("webhook.disabled"))}, "[active 1]")
	w.Verify()
}

func TestRemovalFromOrganizationIsReported(t *testing.T) {
	w := newWorld(t)
	const bobID = "usr_01890a5d0c1e7000a0000000000000bb"
	bob := w.User(bobID)
	acme := must(w, w.alice, org.Create.Call, org.CreateInput{}).Org.ID
	must(w, w.Admin(), tenancy.Add.Call, tenancy.AddInput{ID: acme, PrincipalID: bobID})
	h := w.hook(bob, webhook.CreateInput{ScopeID: acme})
	h.silent()
	must(w, bob, tenancy.Leave.Call, tenancy.ScopeInput{ID: acme})
	w.await(h.lapsed)
	h.owner = w.alice
	w.equal([]any{h.get().Status, h.get().Reason, len(h.events("webhook.disabled"))}, "[disabled access-ended 1]")
}

func (h *hook) lapsed() bool {
	p, _ := h.progress()
	return p.Lapsed
}

func TestAdministratorOfScope(t *testing.T) {
	w := newWorld(t)
	bob := w.User("bob")
	scope, note := w.share("bob")
	h := w.hook(bob, webhook.CreateInput{ScopeID: scope})
	w.create(bob) // outside of the scope
	w.update(note)
	m := h.next().answer(500)
	h.owner = w.alice
	w.equal([]any{m.TargetID, h.await(m, webhook.Waiting, 1).Attempts[0].Answer}, []any{note, ""})
	w.equal(len(must(w, w.alice, webhook.List.Call, webhook.ListInput{ScopeID: scope}).Items), 1)
	must(w, w.alice, webhook.Pause.Call, h.id())
	_, err := webhook.Resume.Call(w.ctx, w.alice, webhook.ResumeInput{ID: h.ID})
	w.equal(fault.Is(err, fault.PermissionDenied), true)
	must(w, w.alice, tenancy.Archive.Call, tenancy.ScopeInput{ID: scope})
	h.owner = bob
	w.equal(h.get().Status, webhook.Archived)
}

func TestFullPayloadIsRecordedRead(t *testing.T) {
	w := newWorld(t)
	must(w, w.Admin(), reads.SetPolicy.Call, reads.SetPolicyInput{Mode: reads.Strict})
	thin, full := w.hook(w.alice, webhook.CreateInput{}), w.hook(w.alice, webhook.CreateInput{Payload: webhook.Full})
	note := w.create(w.alice)
	thin.next()
	full.next()
	recorded := must(w, w.Admin(), audit.ReadsQuery.Call, audit.ReadsInput{TargetID: note, ActorID: alice})
	w.equal(len(recorded.Items), 1)
}
