package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

func TestStatusChangesOnlyByTheRecipient(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{Channels: withEmail})
	w.notify(1)
	sent := outbox.Outcome{Result: outbox.Sent}.Of(w.mails()[0])
	w.System(outbox.Report.Operation, outbox.ReportInput{Outcomes: []outbox.Outcome{sent}})
	n := w.inbox(w.bob)[0]
	w.equal([]any{n.Status, len(w.mails())}, []any{"unread", 0})

	id := notifications.GetInput{ID: n.ID}
	_ = testkit.Fails(w.t, fault.NotFound, w.Admin(), notifications.Get.Call, id)
	_ = testkit.Fails(w.t, fault.NotFound, w.alice, notifications.Read.Call, id)
	read := testkit.Do(w.t, w.bob, notifications.Read.Call, id)
	w.equal([]any{read.Status, testkit.Do(w.t, w.bob, notifications.Read.Call, id).ReadAt}, []any{"read", read.ReadAt})
	dismissed := testkit.Do(w.t, w.bob, notifications.Dismiss.Call, id)
	w.equal([]any{dismissed.ReadAt, testkit.Do(w.t, w.bob, notifications.Dismiss.Call, id).DismissedAt}, []any{read.ReadAt, dismissed.DismissedAt})
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.bob, notifications.Read.Call, id)
	w.equal(w.inbox(w.bob)[0].Status, "dismissed")
}

// Random calls are compared with a map, while read_all and the expiry are only partly applied to the rows.
func TestInboxFollowsAModel(t *testing.T) {
	t.Parallel()
	w, random := worldOver(t, testkit.Bare(t, memdb.New())), rand.New(rand.NewPCG(1, 2))
	topics := []string{"", "a", "b"}
	for i := range 8 {
		w.rule(rule.CreateInput{Topic: topics[1+i%2]})
	}
	model := map[urn.ID]string{}
	check := func() []notifications.Notification {
		all := w.inbox(w.bob)
		for _, n := range all {
			w.equal([]any{n.Status, n.ReadAt == 0 && n.Status == "read"}, []any{cmp.Or(model[n.ID], "unread"), false})
		}
		return all
	}
	for round := range 24 {
		w.notify([]int{random.IntN(3), 40}[oneIf(round%12 == 0)])
		all := check()
		if round%3 == 0 {
			topic, want := topics[random.IntN(3)], 0
			for _, n := range all {
				if n.Status == "unread" && (topic == "" || topic == n.Topic) {
					model[n.ID], want = "read", want+1
				}
			}
			w.equal(testkit.Do(w.t, w.bob, notifications.ReadAll.Call, notifications.ReadAllInput{Topic: topic}).Read, want)
		}
		for _, n := range []notifications.Notification{all[random.IntN(8)], all[random.IntN(len(all))]} {
			model[n.ID] = testkit.Do(w.t, w.bob, notifications.Dismiss.Call, notifications.GetInput{ID: n.ID}).Status
		}
		w.Clock.Advance(8 * 24 * time.Hour)
		if round%5 == 4 {
			w.RunDeadlines("")
		}
	}
	w.Clock.Advance(91 * 24 * time.Hour)
	for len(w.Due()) > 0 {
		w.RunDeadlines("")
		check()
	}
	w.view(func(v *op.View) {
		for _, space := range []key.Space{key.Notification, key.NotificationCount, key.NotificationReadAll, key.NotificationRecent} {
			at := state.ScanPosition{Budget: 10}
			at.Walk(v, space, func(key.Key, []byte, any) { t.Errorf("%s still has a row", space.Name) }, func(f state.Inconsistency) { t.Error(f) })
		}
	})
}

func oneIf(is bool) int {
	if is {
		return 1
	}
	return 0
}

func TestNotificationsAreKeptNinetyDays(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{})
	w.notify(1)
	w.Clock.Advance(2 * 24 * time.Hour)
	w.notify(1)
	for _, step := range []struct{ days, left int }{{87, 2}, {2, 1}, {2, 0}} {
		w.Clock.Advance(time.Duration(step.days) * 24 * time.Hour)
		w.RunDeadlines("")
		w.equal(len(w.inbox(w.bob)), step.left)
	}
}

func TestPreferencesDecideByTopicAndChannel(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{Topic: "billing", Channels: withEmail})
	const off, daily = notifications.Off, notifications.Daily
	for _, step := range []struct {
		topic                string
		channels             notifications.Channels
		inbox, mails, digest int
	}{
		{"billing", notifications.Channels{Email: off}, 1, 0, 0},
		{"billing", notifications.Channels{}, 2, 1, 0},
		{"billing", notifications.Channels{Email: off}, 3, 1, 0},
		{"other", notifications.Channels{Email: off}, 4, 2, 0},
		{"*", notifications.Channels{InApp: off}, 0, 3, 0},
		{"billing", notifications.Channels{InApp: off, Email: daily}, 0, 3, 1},
		{"*", notifications.Channels{Email: daily}, 5, 3, 2},
	} {
		w.prefer(step.topic, step.channels)
		w.notify(1)
		w.view(func(v *op.View) {
			items, further := notifications.Digest(v, w.bob.id, 0, notifications.NumberAt(v), 1)
			w.equal([]any{step, len(w.inbox(w.bob)), len(w.mails()), len(items) + further}, []any{step, step.inbox, step.mails, step.digest})
		})
	}
	w.prefer("billing", notifications.Channels{Email: off})
	w.equal(w.leaves(w.mails()[0]), false)
}

func TestLinkInMailWorksWithoutTheInbox(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{Channels: []string{rule.Email}})
	w.notify(1)
	linked := notifications.GetInput{ID: urn.ID(w.mails()[0].Reference)}
	w.equal(testkit.Do(w.t, w.bob, notifications.Get.Call, linked).Title, "custom.paid")
	w.equal(testkit.Do(w.t, w.bob, notifications.Read.Call, linked).Status, notifications.StatusRead)
	w.equal(len(w.inbox(w.bob)), 0)
	_ = testkit.Fails(w.t, fault.NotFound, w.alice, notifications.Get.Call, linked)
}

func TestQuietHoursDelayMail(t *testing.T) {
	for _, c := range []struct{ name, now, start, end, want string }{
		{"over midnight", "2026-01-10T22:30:00Z", "22:00", "07:00", "2026-01-11T06:00:00Z"},
		{"at the start", "2026-01-10T11:00:00Z", "12:00", "13:30", "2026-01-10T12:30:00Z"},
		{"at the end", "2026-01-11T06:00:00Z", "22:00", "07:00", ""},
		{"outside", "2026-01-10T12:00:00Z", "22:00", "07:00", ""},
		{"in a short night", "2026-03-28T23:00:00Z", "22:00", "07:00", "2026-03-29T05:00:00Z"},
		{"before a skipped start", "2026-03-29T00:00:00Z", "02:30", "03:00", ""},
		{"in a repeated hour", "2026-10-25T01:15:00Z", "22:00", "02:30", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			now, _ := state.ParseTime(c.now)
			w.Clock.Advance(time.UnixMicro(int64(now)).Sub(w.Now()))
			w.rule(rule.CreateInput{Channels: withEmail})
			quiet := &notifications.QuietHours{Start: c.start, End: c.end}
			testkit.Do(w.t, w.bob, notifications.SetPreferences.Call, notifications.SetPreferencesInput{Timezone: "Europe/Berlin", QuietHours: quiet})
			w.notify(1)
			row := w.mails()[0]
			want, _ := state.ParseTime(c.want)
			w.equal([]any{row.DueAt, len(w.inbox(w.bob))}, []any{cmp.Or(want, row.CreatedAt), 1})
		})
	}
}

// follow opens the stream of bob, and returns a function that waits for the next item.
func (w *world) follow(cursor op.Cursor) func() (string, op.Cursor) {
	input, _ := op.Marshal(notifications.StreamInput{Cursor: cursor})
	reply, err := w.bob.Run(w.t.Context(), &op.Call{Op: notifications.Stream.Name, Input: input})
	w.equal(err, nil)
	w.t.Cleanup(func() { w.equal(reply.Feed.Close(), nil) })
	var waiting []op.Message
	return func() (string, op.Cursor) {
		for ; len(waiting) == 0; waiting = slices.DeleteFunc(waiting, func(m op.Message) bool { return m.Kind != op.MessageItem }) {
			waiting, err = reply.Feed.Next(w.t.Context())
			w.equal(err, nil)
		}
		var u notifications.Update
		m := waiting[0]
		w.equal(json.Unmarshal(m.Data, &u), nil)
		waiting = waiting[1:]
		if u.Notification == nil {
			return fmt.Sprint(u.Unread), m.Cursor
		}
		return fmt.Sprint(u.Unread, " ", u.Notification.EventID), m.Cursor
	}
}

func TestStreamSendsNotificationsAndCounts(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{})
	w.notify(1)
	expect := func(next func() (string, op.Cursor), want ...any) op.Cursor {
		t.Helper()
		got, cursor := next()
		w.equal(got, fmt.Sprint(want...))
		return cursor
	}
	live := w.follow("")
	expect(live, 1)
	second, third := w.emit(), w.emit()
	w.process()
	cursor := expect(live, "3 ", second)
	expect(live, "3 ", third)
	testkit.Do(w.t, w.bob, notifications.ReadAll.Call, notifications.ReadAllInput{})
	expect(live, 0)
	expect(w.follow(cursor), "0 ", third)
}

type impersonating struct {
	op.Runner
	id urn.ID
}

func (i impersonating) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Impersonation = i.id
	return i.Runner.Run(ctx, &c)
}

func TestImpersonationReachesNoNotification(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{})
	w.prefer("billing", notifications.Channels{Email: notifications.Off})
	w.notify(1)
	support := w.person("support")
	for _, p := range op.Permissions() {
		testkit.Do(w.t, w.Admin(), identity.Permit.Call, identity.PermitInput{ID: support.id, Permission: p})
	}
	started := testkit.Do(w.t, support, impersonation.Start.Call, impersonation.StartInput{UserID: w.bob.id, Reason: "ticket about billing", Mode: "write"})
	as := impersonating{support, started.ID}
	w.equal(testkit.Do(w.t, as, identity.Me.Call, identity.MeInput{}).ID, w.bob.id)
	w.equal([]any{len(w.inbox(as)), testkit.Do(w.t, as, notifications.GetPreferences.Call, op.Nothing{}).Topics}, []any{0, map[string]any{}})
	_ = testkit.Fails(w.t, fault.NotFound, as, notifications.Read.Call, notifications.GetInput{ID: w.inbox(w.bob)[0].ID})
	testkit.Do(w.t, as, notifications.SetPreferences.Call, notifications.SetPreferencesInput{})
	w.equal(len(testkit.Do(w.t, w.bob, notifications.GetPreferences.Call, op.Nothing{}).Topics), 1)
	changes := events.ListInput{Filter: events.Filter{Type: "notification_preferences.*"}}
	w.equal([]any{len(testkit.Do(w.t, w.bob, events.List.Call, changes).Items), len(testkit.Do(w.t, as, events.List.Call, changes).Items)}, []any{1, 0})
	history := temporal.HistoryInput{ID: string(w.bob.id), Entity: notifications.EntityPreferences}
	testkit.Do(w.t, w.bob, temporal.History.Call, history)
	_, err := temporal.History.Call(t.Context(), as, history)
	w.equal(err != nil, true)
}
