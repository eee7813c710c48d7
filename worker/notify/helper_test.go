package notify

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// world is a store with a scope of alice, in which bob is a viewer with a verified address. The test runs the steps of the task.
type world struct {
	*testkit.Solo
	t          testing.TB
	alice, bob person
	scope      urn.ID
	reader     *reader
	// hosted is a host that acts for alice, so its grants are accepted.
	hosted op.Runner
}

type person struct {
	op.Runner
	id urn.ID
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	return worldOver(t, testkit.New(t))
}

func worldOver(tb testing.TB, s *testkit.Solo) *world {
	tb.Helper()
	w := &world{Solo: s, t: tb}
	w.alice, w.bob = w.person("alice"), w.register("bob@example.com")
	w.hosted = s.For(s.Host("application"), w.alice.id)
	w.scope = testkit.Do(w.t, w.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "Team"}).ID
	w.join(w.bob.id, tenancy.Viewer)
	w.elect()
	return w
}

func (w *world) equal(got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Fatalf("got %v, want %v", got, want)
	}
}

func (w *world) view(fn func(v *op.View)) {
	w.t.Helper()
	w.equal(w.Confirmed(w.t.Context(), func(v *op.View) error { fn(v); return nil }), nil)
}

// elect forgets the memory of the task, like a change of the leader.
func (w *world) elect() {
	w.reader = newReader(w.Gateway, &Totals{}, slog.New(slog.DiscardHandler))
}

// process reads the trail to its end.
func (w *world) process() {
	w.t.Helper()
	_, err := w.reader.step(w.t.Context())
	w.equal(err, nil)
}

// command commits one batch of the trail, or one turn. It reports whether the task has more to do.
func (w *world) command(fromTrail bool) (more bool) {
	w.t.Helper()
	var err error
	if fromTrail {
		more, err = w.reader.batch(w.t.Context())
	} else {
		_, err = w.reader.turn(w.t.Context())
	}
	w.equal(err, nil)
	return more || w.reader.turnIsDue()
}

func (w *world) person(id urn.ID) person { return person{w.User(id), id} }

func (w *world) register(address string) person {
	const password = "Correct-Horse-7"
	token := testkit.Do(w.t, w.As(""), auth.Register.Call, auth.RegisterInput{Email: address, Password: password}).Token
	testkit.Do(w.t, w.As(""), auth.Verify.Call, auth.VerifyInput{Token: token})
	as := w.As(testkit.Do(w.t, w.As(""), auth.Login.Call, auth.LoginInput{Identifier: address, Password: password}).AccessToken)
	id := testkit.Do(w.t, as, identity.Me.Call, identity.MeInput{}).ID
	return person{w.As(w.keyOf(id, "")), id}
}

func (w *world) keyOf(id, org urn.ID) string {
	return testkit.Do(w.t, w.Admin(), apikey.Create.Call, apikey.CreateInput{PrincipalID: id, Name: "test", OrgID: org}).Token
}

func (w *world) join(id urn.ID, role tenancy.Role) {
	w.t.Helper()
	testkit.Do(w.t, w.hosted, tenancy.Add.Call, tenancy.AddInput{ID: w.scope, PrincipalID: id, Role: role})
}

// crowd creates principals, and makes them viewers unless group is set. It adds them to that group instead.
func (w *world) crowd(name string, n int, group urn.ID) (ids []urn.ID) {
	w.t.Helper()
	var create, add []op.Item
	for i := range n {
		id := fmt.Sprintf("%s-%d", name, i)
		ids, create = append(ids, urn.ID(id)), append(create, op.Item{Op: "principal.create", Input: fmt.Appendf(nil, `{"id":%q,"kind":"user"}`, id)})
		if group == "" {
			add = append(add, op.Item{Op: "scope.add_member", Input: fmt.Appendf(nil, `{"id":%q,"principal_id":%q}`, w.scope, id)})
		} else {
			create = append(create, op.Item{Op: "relationship.add", Input: fmt.Appendf(nil, `{"parent_id":%q,"child_id":%q}`, group, id)})
		}
	}
	w.batches(w.Admin(), create)
	w.batches(w.hosted, add)
	return ids
}

func (w *world) batches(as op.Runner, items []op.Item) {
	w.t.Helper()
	for part := range slices.Chunk(items, 100) {
		_, err := as.Run(w.t.Context(), &op.Call{Op: op.Batch, Items: part})
		w.equal(err, nil)
	}
}

// rule creates a rule of alice, by default for the custom events of the scope and its viewers.
func (w *world) rule(in rule.CreateInput) rule.Rule {
	w.t.Helper()
	in.ScopeID = w.scope
	if in.EventTypes == nil {
		in.EventTypes = []string{"custom.*"}
	}
	if in.Recipients.Principals == nil && in.Recipients.Roles == nil {
		in.Recipients.Roles = []tenancy.Role{tenancy.Viewer}
	}
	return testkit.Do(w.t, w.alice, rule.Create.Call, in)
}

var withEmail = []string{rule.InApp, rule.Email}

func (w *world) emit() urn.ID {
	w.t.Helper()
	return testkit.Do(w.t, w.alice, events.Emit.Call, events.EmitInput{Type: "custom.paid", ScopeID: w.scope}).ID
}

// notify emits events and processes them.
func (w *world) notify(n int) {
	w.t.Helper()
	for range n {
		w.emit()
	}
	w.process()
}

func (w *world) note(shared bool) urn.ID {
	id := testkit.Do(w.t, w.alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	if shared {
		testkit.Do(w.t, w.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: w.scope, ObjectID: id})
	}
	return id
}

func (w *world) update(id urn.ID) {
	testkit.Do(w.t, w.alice, objects.Update.Call, objects.UpdateInput{ID: id, Data: fmt.Appendf(nil, `{"n":%d}`, w.Published())})
}

// list returns all pages of an inbox, and its unread count.
func (w *world) list(as op.Runner, in notifications.ListInput) (all []notifications.Notification, unread int) {
	w.t.Helper()
	in.Limit = op.MaxLimit
	for {
		page := testkit.Do(w.t, as, notifications.List.Call, in)
		all, in.Cursor = append(all, page.Items...), string(page.NextCursor)
		if !page.HasMore {
			return all, page.Unread
		}
	}
}

// inbox returns the notifications of a caller, after checking that the unread count equals both lists.
func (w *world) inbox(as op.Runner) []notifications.Notification {
	w.t.Helper()
	all, count := w.list(as, notifications.ListInput{})
	unread, _ := w.list(as, notifications.ListInput{Status: notifications.StatusUnread})
	w.equal(count, len(unread))
	w.equal(count, len(slices.DeleteFunc(slices.Clone(all), func(n notifications.Notification) bool { return n.Status != notifications.StatusUnread })))
	return all
}

// mails returns the waiting e-mails of notifications.
func (w *world) mails() (rows []*outbox.Row) {
	w.view(func(v *op.View) {
		outbox.Each(v, outbox.Mail, outbox.Mail, outbox.Waiting, func(r *outbox.Row) bool {
			if urn.IsValid(urn.ID(r.Reference), urn.PrefixNotification) {
				rows = append(rows, r)
			}
			return true
		})
	})
	return rows
}

// leaves reports whether an e-mail would be sent now.
func (w *world) leaves(r *outbox.Row) (ok bool) {
	w.view(func(v *op.View) { _, ok = notifications.MailOf(v, r.OwnerID, urn.ID(r.Reference)) })
	return ok
}

func (w *world) prefer(topic string, c notifications.Channels) {
	w.t.Helper()
	testkit.Do(w.t, w.bob, notifications.SetPreferences.Call, notifications.SetPreferencesInput{Topics: map[string]notifications.Channels{topic: c}})
}
