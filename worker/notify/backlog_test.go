package notify

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// limit sets the recipients of an owner in an hour, of which a quarter can be used at once.
func (w *world) limit(perHour int64) {
	testkit.Do(w.t, w.Admin(), system.Configure.Call, system.ConfigureInput{TenantLimits: system.TenantLimits{Recipients: perHour}})
}

func (w *world) backlog(as op.Runner, r rule.Rule) *rule.Backlog {
	return testkit.Do(w.t, as, rule.Get.Call, rule.GetInput{ID: r.ID}).Backlog
}

// after lets time pass, and returns the number of notifications that this leader has then created.
func (w *world) after(d time.Duration) uint64 {
	w.Clock.Advance(d)
	w.process()
	return w.reader.totals.Created.Load()
}

// tenant returns a principal with a scope of its own, and a rule for all custom events. The function emits one.
func (w *world) tenant(name urn.ID) (person, rule.Rule, func()) {
	p := w.person(name)
	scope := testkit.Do(w.t, p, tenancy.Create.Call, tenancy.CreateInput{Name: "Own"}).ID
	r := testkit.Do(w.t, p, rule.Create.Call, rule.CreateInput{EventTypes: []string{"custom.*"}, Recipients: rule.Recipients{Principals: []urn.ID{p.id}}})
	return p, r, func() { testkit.Do(w.t, p, events.Emit.Call, events.EmitInput{Type: "custom.own", ScopeID: scope}) }
}

func TestLargeTenantDelaysNoOther(t *testing.T) {
	w := newWorld(t)
	w.crowd("viewer", 19, "")
	for range 10 {
		w.rule(rule.CreateInput{})
	}
	carol, _, emit := w.tenant("carol")
	for range 7 {
		w.emit()
	}
	emit()
	w.command(true)
	w.command(true)
	w.equal([]any{len(w.inbox(carol)), w.reader.totals.Created.Load() <= share+1}, []any{1, true})
	w.equal([]any{w.after(0), len(w.inbox(w.bob))}, []any{10*20*7 + 1, 70})
	w.view(func(v *op.View) { w.equal(len(slices.Collect(backlog.All(v))), 0) })
	w.Verify()
}

func TestBacklogCountsForItsOwner(t *testing.T) {
	w := newWorld(t)
	causes := w.WatchCauses(notifications.CreateWaiting.Name)
	w.elect()
	carol, _, emit := w.tenant("carol")
	w.limit(4)
	for range 3 {
		emit()
	}
	w.process()
	w.after(time.Hour)
	w.equal(slices.Compact(causes()), []urn.ID{carol.id})
}

func TestBacklogsTakeTurns(t *testing.T) {
	w := newWorld(t)
	w.crowd("viewer", 99, "")
	w.rule(rule.CreateInput{})
	carol, _, emit := w.tenant("carol")
	w.limit(3)
	for range 15 {
		w.emit()
	}
	emit()
	emit()
	w.process()
	w.equal([]any{len(w.inbox(w.bob)), len(w.inbox(carol))}, []any{1, 1})
	w.limit(1e6)
	w.command(false)
	w.command(false)
	w.equal([]any{len(w.inbox(w.bob)), len(w.inbox(carol))}, []any{6, 2})
}

func TestNotificationsWaitForTheLimit(t *testing.T) {
	w := newWorld(t)
	admin := w.person("admin")
	w.join(admin.id, tenancy.Admin)
	r := w.rule(rule.CreateInput{})
	w.limit(11)
	var emitted []urn.ID
	for range 8 {
		emitted = append(emitted, w.emit())
	}
	w.equal(w.after(0), 3)
	b := w.backlog(w.alice, r)
	w.equal([]any{b.Events, b.LimitedUntil > 0, w.backlog(admin, r).Events}, []any{5, true, 0})
	w.view(func(v *op.View) { // audit.prune keeps the entries
		first, _ := events.SequenceOf(v, emitted[3])
		w.equal(slices.ContainsFunc(slices.Collect(op.Declared[op.Consumer](v)), func(c op.Consumer) bool { at, reading := c(v); return reading && at == first-1 }), true)
	})

	secret := testkit.Do(w.t, w.alice, secrets.Create.Call, secrets.CreateInput{Name: "db", Value: "v"})
	testkit.Do(w.t, w.alice, secrets.Compromise.Call, secrets.CompromiseInput{Input: secrets.Input{ID: secret.ID}, Version: 1, Reason: "logged"})
	w.process()
	w.equal(len(w.inbox(w.alice)), 1)

	w.elect()
	w.equal([]any{w.after(time.Hour), w.after(time.Hour), w.backlog(w.alice, r)}, []any{3, 5, nil})
	for i, n := range w.inbox(w.bob) {
		w.equal(n.EventID, emitted[len(emitted)-1-i])
	}
	w.Verify()
}

func TestEventLargerThanTheLimitCompletes(t *testing.T) {
	w := newWorld(t)
	w.crowd("viewer", 799, "")
	r := w.rule(rule.CreateInput{})
	w.limit(100)
	w.notify(2)
	w.equal([]any{w.after(time.Minute), w.backlog(w.alice, r).Events}, []any{800, 1})
}

func TestActorSilencesNoRuleForOthers(t *testing.T) {
	w := newWorld(t)
	editor := w.person("editor")
	w.join(editor.id, tenancy.Editor)
	w.rule(rule.CreateInput{})
	carol, unrelated, emit := w.tenant("carol")
	w.limit(3)
	for range 20 {
		testkit.Do(w.t, editor, events.Emit.Call, events.EmitInput{Type: "custom.noise", ScopeID: w.scope})
	}
	wanted := w.emit()
	emit()
	w.process()
	w.equal([]any{len(w.inbox(carol)), w.backlog(carol, unrelated)}, []any{1, nil})
	w.after(15 * time.Minute)
	w.equal(w.inbox(w.bob)[0].EventID, wanted)
}

func TestBacklogIsBounded(t *testing.T) {
	w := newWorld(t)
	r := w.rule(rule.CreateInput{})
	w.limit(3)
	w.notify(2)
	d := notifications.Deferred{Queue: backlog.QueueID{Owner: w.alice.id, Actor: w.alice.id}, EventID: w.emit(), Sequence: 1}
	for range backlog.MaxPerActor / 500 {
		at := w.reader.stored
		testkit.Do(w.t, w.Gateway.System(), notifications.CreateMany.Call, notifications.CreateManyInput{From: at, To: at, Deferred: slices.Repeat([]notifications.Deferred{d}, 500)})
	}
	w.process()
	b := w.backlog(w.alice, r)
	w.equal([]any{b.Events, b.Dropped}, []any{backlog.MaxPerActor, 2})
}

func TestBacklogCountsAsWritesOfASelfRegisteredOwner(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{})
	testkit.Do(w.t, w.bob, rule.Create.Call, rule.CreateInput{EventTypes: []string{"custom.*"}, Recipients: rule.Recipients{Principals: []urn.ID{w.bob.id}}})
	testkit.Do(w.t, w.Admin(), system.Configure.Call, system.ConfigureInput{TenantLimits: system.TenantLimits{WriteBytes: 40 << 10, Recipients: 3}})
	w.notify(1)
	at := w.reader.stored
	for owner, limited := range map[urn.ID]bool{w.bob.id: true, w.alice.id: false, "": false} {
		d := notifications.Deferred{Queue: backlog.QueueID{Owner: owner}, EventID: w.emit(), Sequence: 1}
		out := testkit.Do(w.t, w.Gateway.System(), notifications.CreateMany.Call, notifications.CreateManyInput{From: at, To: at, Deferred: slices.Repeat([]notifications.Deferred{d}, 100)})
		w.equal([]any{owner, out.Dropped >= 60}, []any{owner, limited})
	}
}

func TestBacklogEndsWithoutNotifications(t *testing.T) {
	for name, end := range map[string]func(w *world, r rule.Rule){
		"paused":   func(w *world, r rule.Rule) { testkit.Do(w.t, w.Admin(), rule.Pause.Call, rule.GetInput{ID: r.ID}) },
		"archived": func(w *world, r rule.Rule) { testkit.Do(w.t, w.alice, rule.Archive.Call, rule.GetInput{ID: r.ID}) },
		"skipped": func(w *world, _ rule.Rule) {
			testkit.Do(w.t, w.Admin(), system.Pause.Call, system.PauseInput{})
			testkit.Do(w.t, w.Admin(), system.Resume.Call, system.PauseInput{Pending: "skip"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			r := w.rule(rule.CreateInput{})
			w.limit(3)
			w.notify(3)
			end(w, r)
			w.equal(w.after(recheckAfter), 1)
			w.view(func(v *op.View) { w.equal(len(slices.Collect(backlog.All(v))), 0) })
		})
	}
}

// The level is raised while the position is within the first of two rules, and the limit has no room for the second.
func TestPositionOfAnEarlierLevelStaysValid(t *testing.T) {
	t.Parallel()
	w := worldOver(t, testkit.At(t, feature.NotificationBacklog.Level()-1))
	w.crowd("viewer", 509, "")
	w.rule(rule.CreateInput{})
	w.rule(rule.CreateInput{})
	w.emit()
	w.command(true)
	w.equal(w.reader.stored.Recipient != "", true)
	testkit.Do(w.t, w.Admin(), system.RaiseLevel.Call, system.RaiseLevelInput{Level: feature.NotificationBacklog.Level()})
	w.limit(3)
	w.elect()
	w.equal([]any{w.after(0), len(w.inbox(w.bob))}, []any{2*510 - notifications.MaxCreate, 2})
}

// The accounts of one event need several commands.
func TestManyOwnersOfOneEvent(t *testing.T) {
	w := newWorld(t)
	w.crowd("viewer", 59, "")
	for _, id := range []urn.ID{"a", "b", "c", "d", "e", "f"} {
		admin := w.person("admin-" + id)
		w.join(admin.id, tenancy.Admin)
		testkit.Do(w.t, admin, rule.Create.Call, rule.CreateInput{EventTypes: []string{"custom.*"}, ScopeID: w.scope, Recipients: rule.Recipients{Roles: []tenancy.Role{tenancy.Viewer}}})
	}
	w.emit()
	created := uint64(0)
	for more := true; more; {
		w.elect()
		more, _ = w.reader.batch(t.Context())
		created += w.reader.totals.Created.Load()
	}
	w.equal([]any{created, len(w.inbox(w.bob))}, []any{6 * 60, 6})
}
