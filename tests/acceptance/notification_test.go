//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"iter"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

var recipients = flag.Int("recipients", 1500, "recipients of one event in the tests of notifications")

// audience is a scope with a rule for its viewers. The test follows the streams of the first and the last one.
type audience struct {
	owner       person
	writer      *client.Client
	scope       string
	first, last func() notifications.Update
}

func patientClient(t *testing.T, token string) *client.Client {
	t.Helper()
	c, err := weirclient.New(cluster.Nodes(), token, client.Attempts(100), client.AttemptTimeout(5*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func newAudience(t *testing.T, viewers int) *audience {
	t.Helper()
	a := &audience{owner: newcomer(t, "alice")}
	a.writer, a.scope = patientClient(t, a.owner.token), a.owner.must(t, "POST", "/v1/scopes", object{"name": "news"})["id"].(string)
	a.first = a.follow(t)
	host := newHost(t).acting(a.owner) // its members need not accept
	for left := viewers - 2; left > 0; left -= 100 {
		var create, members []object
		for i := range min(left, 100) {
			id := fmt.Sprint(a.owner.id, "-", left-i)
			create, members = append(create, object{"op": "principal.create", "input": object{"id": id, "kind": "user"}}), append(members, object{"principal_id": id})
		}
		root().must(t, "POST", "/v1/batch", object{"operations": create})
		host.must(t, "POST", "/v1/batch", object{"operations": []object{{"op": "scope.add_members", "input": object{"id": a.scope, "members": members}}}})
	}
	a.last = a.follow(t)
	rule := a.owner.must(t, "POST", "/v1/notification-rules", object{"event_types": []string{"custom.*"}, "scope_id": a.scope, "recipients": object{"roles": []string{"viewer"}}})
	t.Cleanup(func() {
		if _, err := send(context.Background(), 0, a.owner.token, "DELETE", fmt.Sprint("/v1/notification-rules/", rule["id"]), nil, nil); err != nil {
			t.Error(err)
		}
	})
	return a
}

// follow adds a viewer, and returns a function that waits for the next message of its stream.
func (a *audience) follow(t *testing.T) func() notifications.Update {
	t.Helper()
	viewer := newcomer(t, "viewer")
	a.owner.must(t, "POST", "/v1/scopes/"+a.scope+"/members", object{"principal_id": viewer.id})
	viewer.acceptOffers(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute+time.Duration(*recipients)*5*time.Millisecond)
	pull, stop := iter.Pull2(client.Follow(ctx, patientClient(t, viewer.token), notifications.Stream, notifications.StreamInput{}))
	t.Cleanup(func() { cancel(); stop() })
	next := func() notifications.Update {
		t.Helper()
		m, err, open := pull()
		if err != nil || !open {
			t.Fatalf("the stream ended: %v", err)
		}
		return m.Item
	}
	if u := next(); u.Unread != 0 || u.Notification != nil {
		t.Fatalf("the stream begins with %+v", u)
	}
	return next
}

func (a *audience) emit(t *testing.T) events.Event {
	t.Helper()
	e, err := events.Emit.Call(t.Context(), a.writer, events.EmitInput{Type: "custom.news", ScopeID: urn.ID(a.scope)})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func expectNotification(t *testing.T, next func() notifications.Update, e events.Event, unread int) {
	t.Helper()
	if u := next(); u.Notification == nil || u.Notification.EventID != e.ID || u.Notification.More != 0 || u.Unread != unread {
		t.Fatalf("got %d unread and %+v, want %d and the notification of %s", u.Unread, u.Notification, unread, e.ID)
	}
}

// The leader dies when the first recipient has its notification.
func TestNotificationsWhileTheLeaderDies(t *testing.T) {
	if ranInChild(t) {
		return
	}
	a, victim := newAudience(t, *recipients), awaitLeader(t)
	e := a.emit(t)
	expectNotification(t, a.first, e, 1)
	if err := errors.Join(cluster.Kill(victim), cluster.Start(victim), cluster.Ready(t.Context(), victim)); err != nil {
		t.Fatal(err)
	}
	expectNotification(t, a.last, e, 1)
	next := a.emit(t)
	expectNotification(t, a.first, next, 2)
	expectNotification(t, a.last, next, 2)

	created, in := 0, audit.EntriesInput{Filter: audit.Filter{TargetID: notifications.Entity, Since: e.Time}}
	for admin, more := patientClient(t, cluster.Root), true; more; {
		page, err := audit.Entries.Call(t.Context(), admin, in)
		for _, entry := range page.Items {
			var n int
			err = errors.Join(err, op.Unmarshal(canon.Peek(entry.Metadata, "created"), &n))
			created += n
		}
		if err != nil {
			t.Fatal(err)
		}
		in.Cursor, more = string(page.NextCursor), page.HasMore
	}
	if created != 2**recipients {
		t.Errorf("%d notifications of two events for %d recipients", created, *recipients)
	}
	sameHeads(t)
}
