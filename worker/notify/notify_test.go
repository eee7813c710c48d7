package notify

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/runner"
)

func TestEachViewerIsNotifiedOnce(t *testing.T) {
	w := newWorld(t)
	carol, editor := w.person("carol"), w.person("editor")
	w.join(carol.id, tenancy.Viewer)
	w.join(editor.id, tenancy.Editor)
	testkit.Do(w.t, w.Admin(), identity.Update.Call, identity.UpdateInput{ID: w.alice.id, DisplayName: op.Put("Alice <A>").Value})
	shared, private := w.note(true), w.note(false)
	w.update(shared)
	r := w.rule(rule.CreateInput{
		EventTypes: []string{"object.updated"}, Channels: withEmail, Title: "{{actor_name}} in {{scope_name}}", Body: "{{link}}",
		Recipients: rule.Recipients{Principals: []urn.ID{w.bob.id}, Roles: []tenancy.Role{tenancy.Viewer}},
	})
	w.update(shared)
	w.update(private)
	w.process()
	for _, p := range []person{w.bob, carol} {
		all := w.inbox(p)
		w.equal(len(all), 1)
		n := all[0]
		w.equal([]any{*n.RuleID, n.Topic, n.ScopeID, n.More, n.Hidden}, []any{r.ID, "general", w.scope, 0, false})
		w.equal(n.Texts, notifications.Texts{Title: "Alice <A> in Team", Body: "https://app.example/notifications/" + string(n.ID), TargetType: "note", TargetID: shared})
	}
	w.equal(len(w.inbox(editor))+len(w.inbox(w.alice)), 0)
	mails := w.mails() // carol has no address
	w.equal(len(mails), 1)
	w.equal([]any{mails[0].OwnerID, mails[0].Reference, int64(mails[0].ExpiresAt - mails[0].CreatedAt)}, []any{w.bob.id, w.inbox(w.bob)[0].ID, (72 * time.Hour).Microseconds()})

	testkit.Do(w.t, w.alice, rule.Update.Call, rule.UpdateInput{ID: r.ID, Title: op.Clear[string]()})
	w.equal(w.inbox(carol)[0].Title, "object.updated")
	w.Verify()
}

func TestFilesAreInTheScopesOfTheirParent(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{EventTypes: []string{"object.created"}, Recipients: rule.Recipients{Principals: []urn.ID{w.bob.id}}})
	var file any
	for _, shared := range []bool{false, true} {
		file = testkit.Call(t, w.alice, op.Call{Op: "file.put", Body: strings.NewReader("x"), BodySize: 1}, map[string]any{"id": w.note(shared), "key": "a"})["id"]
	}
	w.process()
	all := w.inbox(w.bob)
	w.equal(len(all), 1)
	testkit.EqualText(t, all[0].TargetID, file)
}

// interposed calls a function before each command of the task, and commits the command twice.
type interposed struct {
	runner.Store
	before func() error
}

func (s interposed) System() op.Runner { return s }

func (s interposed) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if err := s.before(); err != nil {
		return nil, err
	}
	reply, err := s.Store.System().Run(ctx, call)
	_, again := s.Store.System().Run(ctx, call)
	return reply, errors.Join(err, again)
}

// Each leader commits one command, twice. The rule has all channels, so that the commands write as much as they can.
func TestLeadersContinueWithinAnEvent(t *testing.T) {
	t.Parallel()
	w := worldOver(t, testkit.Bare(t, memdb.New()))
	for _, id := range []urn.ID{"staff", "inner"} {
		testkit.Do(w.t, w.Admin(), identity.Create.Call, identity.CreateInput{ID: id, Kind: "group"})
	}
	testkit.Do(w.t, w.Admin(), relation.Add.Call, relation.AddInput{ParentID: "staff", ChildID: "inner"})
	testkit.Do(w.t, w.Admin(), relation.Add.Call, relation.AddInput{ParentID: "staff", ChildID: w.bob.id})
	all := append(w.crowd("direct", 230, ""), w.bob.id)
	w.join("staff", tenancy.Viewer)
	all = slices.Concat(all, w.crowd("nested", 220, "inner"), w.crowd("staffer", 20, "staff"))
	hook := testkit.Do(w.t, w.alice, webhook.Create.Call, webhook.CreateInput{URL: "https://app.example/hooks"})
	w.rule(rule.CreateInput{Channels: []string{rule.InApp, rule.Email, rule.Webhook}, WebhookID: hook.ID})
	w.rule(rule.CreateInput{Recipients: rule.Recipients{Principals: all[:100], Roles: []tenancy.Role{tenancy.Viewer}}})
	w.emit()
	leaders, created := 0, uint64(0)
	for more := true; more; leaders++ {
		w.elect()
		w.reader.store = interposed{w.Gateway, func() error { return nil }}
		more = w.command(leaders == 0)
		created += w.reader.totals.Created.Load()
	}
	w.equal([]any{leaders > 3, created, len(w.inbox(w.bob)), len(w.mails())}, []any{true, 2 * len(all), 2, 1})
	w.view(func(v *op.View) { w.equal(webhook.Messages(v, hook.ID).Waiting, len(all)) })

	testkit.Do(w.t, w.alice, webhook.Archive.Call, webhook.GetInput{ID: hook.ID})
	for w.RunDeadlines("webhook_messages") > 0 {
	}
	w.view(func(v *op.View) { w.equal(webhook.Messages(v, hook.ID).Waiting, 0) })
}

func TestApplyJudgesAgain(t *testing.T) {
	for name, change := range map[string]func(w *world, r rule.Rule){
		"removed": func(w *world, _ rule.Rule) {
			testkit.Do(w.t, w.alice, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: w.scope, PrincipalID: w.bob.id})
		},
		"archived": func(w *world, r rule.Rule) { testkit.Do(w.t, w.alice, rule.Archive.Call, rule.GetInput{ID: r.ID}) },
		"off": func(w *world, _ rule.Rule) {
			w.prefer("*", notifications.Channels{InApp: notifications.Off, Email: notifications.Off})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			r := w.rule(rule.CreateInput{Channels: withEmail})
			w.rule(rule.CreateInput{EventTypes: []string{"custom.other"}})
			w.reader.store = interposed{w.Gateway, func() error { change(w, r); return nil }}
			w.notify(1)
			w.equal([]any{w.reader.totals.Created.Load(), len(w.mails())}, []any{0, 0})
		})
	}
}

func TestChangesOfARuleApplyToLaterEvents(t *testing.T) {
	w := newWorld(t)
	w.emit()
	r := w.rule(rule.CreateInput{EventTypes: []string{"custom.other"}})
	w.rule(rule.CreateInput{EventTypes: []string{"custom.other"}})
	w.emit()
	testkit.Do(w.t, w.alice, rule.Update.Call, rule.UpdateInput{ID: r.ID, EventTypes: []string{"custom.paid"}, Topic: op.Put("first")})
	w.emit()
	testkit.Do(w.t, w.alice, rule.Update.Call, rule.UpdateInput{ID: r.ID, Topic: op.Put("second")})
	w.notify(1)
	active := strconv.FormatUint(w.Published(), 10)
	testkit.Do(w.t, w.alice, rule.Archive.Call, rule.GetInput{ID: r.ID})
	w.emit()
	testkit.Do(w.t, w.alice, temporal.Create.Call, temporal.CreateInput{Target: string(r.ID), Entity: rule.Entity, At: active})
	w.notify(1)
	var topics []string
	for _, n := range w.inbox(w.bob) {
		topics = append(topics, n.Topic)
	}
	w.equal(topics, []string{"second", "second", "first"})
}

func TestLaterAccessNotifiesOfNothingOld(t *testing.T) {
	w := newWorld(t)
	testkit.Do(w.t, w.bob, rule.Create.Call, rule.CreateInput{EventTypes: []string{"object.*"}, Recipients: rule.Recipients{Principals: []urn.ID{w.bob.id}}})
	note := w.note(false)
	w.process()
	w.Clock.Advance(storeMatched)
	w.process()
	testkit.Do(w.t, w.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: w.scope, ObjectID: note})
	w.elect()
	testkit.Do(w.t, w.alice, objects.Delete.Call, objects.DeleteInput{ID: note})
	w.process()
	all := w.inbox(w.bob)
	w.equal([]any{len(all), all[0].Title}, []any{1, "object.deleted"})
}

func TestScopeFilterRevealsNoShareToAGuest(t *testing.T) {
	w := newWorld(t)
	guest, note := w.person("guest"), w.note(true)
	w.join(guest.id, tenancy.Guest)
	other := testkit.Do(w.t, w.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "Other"}).ID
	testkit.Do(w.t, w.hosted, tenancy.Add.Call, tenancy.AddInput{ID: other, PrincipalID: guest.id})
	testkit.Do(w.t, w.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: other, ObjectID: note})
	for _, to := range []rule.Recipients{{Roles: []tenancy.Role{tenancy.Guest, tenancy.Viewer}}, {Principals: []urn.ID{guest.id, w.bob.id}}} {
		w.rule(rule.CreateInput{EventTypes: []string{"object.updated"}, Recipients: to})
	}
	w.update(note)
	w.process()
	_, err := tenancy.IsProjected.Call(t.Context(), guest, tenancy.ShareInput{ID: w.scope, ObjectID: note})
	w.equal([]any{err != nil, len(w.inbox(guest)), len(w.inbox(w.bob))}, []any{true, 0, 2})
}

func TestNotificationIsHiddenAfterAccessEnds(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{Channels: withEmail})
	w.notify(1)
	mail := w.mails()[0]
	w.equal(w.leaves(mail), true)
	testkit.Do(w.t, w.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: w.bob.id})
	w.equal(w.leaves(mail), false)
	testkit.Do(w.t, w.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: w.bob.id})
	w.equal(w.leaves(mail), true)
	testkit.Do(w.t, w.alice, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: w.scope, PrincipalID: w.bob.id})
	w.notify(1)
	all := w.inbox(w.bob)
	w.equal([]any{len(all), all[0].Hidden, all[0].Texts, w.leaves(mail), len(w.mails())}, []any{1, true, notifications.Texts{}, false, 1})
}

func TestEventsFoldAfterSixtyInAnyHour(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{Channels: withEmail, Title: "{{more}} more", Recipients: rule.Recipients{Principals: []urn.ID{w.bob.id}, Roles: []tenancy.Role{tenancy.Viewer}}})
	w.notify(1)
	w.Clock.Advance(59 * time.Minute)
	w.notify(99)
	all := w.inbox(w.bob)
	w.equal([]any{len(all), all[0].More, all[0].Title, all[1].More, len(w.mails())}, []any{60, 40, "40 more", 0, 60})
	w.Clock.Advance(time.Minute)
	w.notify(3)
	all = w.inbox(w.bob)
	w.equal([]any{len(all), all[0].More, all[1].More}, []any{61, 2, 40})
}

func TestTaskWritesLittleWithoutNotifications(t *testing.T) {
	w := newWorld(t)
	entries := func(step func()) int {
		before := w.Length()
		step()
		return w.Length() - before
	}
	w.emit()
	w.equal([]any{entries(w.process), w.reader.read}, []any{0, notifications.Position{}})
	w.rule(rule.CreateInput{})
	w.note(true)
	w.equal(entries(w.process), 0)
	for _, want := range []int{1, 0, 0} {
		w.Clock.Advance(storeAnyway)
		w.equal(entries(w.process), want)
	}
}

func TestPruningKeepsUnprocessedEntries(t *testing.T) {
	w := newWorld(t)
	oldest := func() (lowest uint64) {
		w.view(func(v *op.View) {
			for c := range op.Declared[op.Consumer](v) {
				if sequence, reading := c(v); reading {
					lowest = audit.Size(v) - sequence
				}
			}
		})
		return lowest
	}
	r := w.rule(rule.CreateInput{})
	w.emit()
	w.equal(oldest(), 2)
	w.process()
	w.equal(oldest(), 1)
	testkit.Do(w.t, w.alice, rule.Archive.Call, rule.GetInput{ID: r.ID})
	w.equal(oldest(), 0)
}

func TestRestoredClusterContinuesAtItsPosition(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{})
	w.notify(1)
	w.emit()
	w.System(audit.Begin.Operation, audit.BeginInput{Incarnation: 2, Backup: "b", Digest: strings.Repeat("0", 64), Revision: 1})
	for want := range 2 {
		w.elect()
		w.notify(1)
		w.equal(len(w.inbox(w.bob)), 3+want)
	}
}

func TestResumeSkipsPendingEventsAndMail(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{Channels: withEmail})
	testkit.Do(w.t, w.Admin(), system.Pause.Call, system.PauseInput{})
	w.notify(1)
	w.equal([]any{len(w.inbox(w.bob)), len(w.mails())}, []any{1, 1})
	w.emit()
	testkit.Do(w.t, w.Admin(), system.Resume.Call, system.PauseInput{Pending: "skip"})
	w.notify(1)
	w.equal([]any{len(w.inbox(w.bob)), len(w.mails())}, []any{2, 1})
}

// The declaration would apply to all tests, so this one adds it to the cache of the task. Apply needs no declaration.
func TestBuiltInNeedsNoRule(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{EventTypes: []string{"custom.other"}})
	stranger := w.person("stranger")
	w.emit()
	w.view(func(v *op.View) {
		from, _ := notifications.PositionOf(v)
		s := newSelection(v, newRuleCache(), from, w.reader.log)
		s.rules.builtIns = []*notifications.BuiltIn{{
			Name: "paid", EventType: "custom.paid", Topic: "billing",
			Recipients: func(*op.View, *events.Event) []urn.ID { return []urn.ID{w.bob.id, stranger.id, w.bob.id} },
		}}
		s.fill()
		testkit.Do(w.t, w.Gateway.System(), notifications.CreateMany.Call, notifications.CreateManyInput{From: from, To: s.position, Matches: s.matches})
	})
	all := w.inbox(w.bob)
	w.equal([]any{len(all), all[0].RuleID, all[0].Topic, all[0].Title}, []any{1, nil, "billing", "custom.paid"})
	w.equal([]any{len(w.mails()), len(w.inbox(stranger))}, []any{1, 0})
}

// One audit entry lists the events of several jobs, and only their owner sees them.
func TestEventsOfOneEntryAreNotifiedSeparately(t *testing.T) {
	w := newWorld(t)
	for _, p := range []person{w.alice, w.bob} {
		testkit.Do(w.t, p, rule.Create.Call, rule.CreateInput{EventTypes: []string{"job.*"}, Recipients: rule.Recipients{Principals: []urn.ID{p.id}}})
	}
	_, err := w.alice.Run(t.Context(), &op.Call{Op: "job.enqueue_many", Input: op.JSON(`{"items":[{"queue":"q","name":"a"},{"queue":"q","name":"b"}]}`)})
	w.equal(err, nil)
	w.process()
	all := w.inbox(w.alice)
	w.equal([]any{len(all), len(w.inbox(w.bob))}, []any{2, 0})
	w.equal([]any{all[0].Title, all[0].TargetID == all[1].TargetID}, []any{"job.created", false})
}

func TestSlowSelectionEndsAfterOneCandidate(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{})
	w.emit()
	w.emit()
	w.view(func(v *op.View) {
		from, _ := notifications.PositionOf(v)
		s := newSelection(v, newRuleCache(), from, w.reader.log)
		s.began, s.limit = s.began.Add(-maxDuration), maxDuration
		w.equal([]any{s.fill(), s.candidates}, []any{true, 1})
	})
}
